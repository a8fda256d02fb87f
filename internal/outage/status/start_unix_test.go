//go:build unix

package status_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/status"
)

// No second broker starts on a locked log dir, and that is no alarm.
func TestLocked(t *testing.T) {
	s := newScene(t)
	s.Remove("data/.kafka_cleanshutdown")
	_, release := locktest.Hold(t, s.At("data"))
	defer release()
	if r := s.status(facts.Options{}); r.Start != facts.No || !r.Screen(status.Verbatim, status.WithoutCommands).OnlyRunning || r.Failing() {
		t.Errorf("%s (%s), %s", r.Start, r.Reason, r.State)
	}
}

// A running broker moves partitions between its disks itself, and writes the checkpoints later.
func TestNoLogStartIsLeftBehindOnARunningBroker(t *testing.T) {
	s := newScene(t)
	s.Incident("jbod", "d1", "d2")
	s.Rename("d2/erased-0", "d1/erased-0")
	_, release := locktest.Hold(t, s.At("d1"))
	defer release()
	if s.findsLogStartLeftBehind() {
		t.Error("it is reported")
	}
}

func TestNamedUser(t *testing.T) {
	s := newScene(t)
	for spec, want := range map[string]facts.When{"54321:54321": facts.No, "54321": facts.No, "root": facts.Yes} {
		var err error
		s.User, err = evidence.ParseUser(spec)
		s.Must(err)
		if r := s.status(facts.Options{}); r.Start != want {
			t.Errorf("%s: %s (%s)", spec, r.Start, r.Reason)
		}
	}
	for _, spec := range []string{"", "-1", "1:", "no such user", "1:2:3"} {
		if u, err := evidence.ParseUser(spec); err == nil {
			t.Errorf("%q is %+v", spec, u)
		}
	}
}

// A file that the broker can't write only makes startup fail if startup needs it.
func TestUnwritableFileThatStartupDoesNotNeed(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can give files away")
	}
	const (
		dir      = "data/orders-0"
		rolled   = dir + "/00000000000000000000.timeindex"
		metadata = "data/" + evidence.MetadataDir + "/00000000000000000000.timeindex"
		active   = dir + "/00000000000000000002.timeindex"
	)
	kraft := func(*scene) {}
	crashed := func(s *scene) { s.Remove("data/.kafka_cleanshutdown") }
	rolledMetadata := func(s *scene) {
		for _, name := range []string{"0.log", "0.index", "0.timeindex", "1.log", "1.index", "1.timeindex"} {
			s.Write(filepath.Dir(metadata)+"/0000000000000000000"+name, "")
		}
	}
	zooKeeper38 := func(s *scene) { s.OfZooKeeper(); s.Version = kafkaversion.Version{3, 8} }
	for name, c := range map[string]struct {
		prepare func(*scene)
		path    string
		mode    fs.FileMode
		want    facts.When
	}{
		"a rolled .timeindex":        {kraft, rolled, 0o444, facts.Later},
		"the same after a crash":     {crashed, rolled, 0o444, facts.No},
		"an unreadable one":          {kraft, rolled, 0, facts.No},
		"the active .timeindex":      {kraft, active, 0o444, facts.No},
		"one in the metadata log":    {rolledMetadata, metadata, 0o444, facts.No},
		"a directory with KRaft":     {kraft, dir, 0o555, facts.No},
		"a directory with ZooKeeper": {(*scene).OfZooKeeper, dir, 0o555, facts.Later},
		"the same before Kafka 3.9":  {zooKeeper38, dir, 0o555, facts.No},
	} {
		s := newScene(t)
		c.prepare(s)
		s.Must(filepath.WalkDir(s.At("data"), func(path string, _ fs.DirEntry, err error) error {
			return errors.Join(err, os.Chown(path, 1000, 1000))
		}))
		s.Must(os.Chmod(s.At(c.path), c.mode))
		if r := s.status(facts.Options{}); r.Start != c.want || firstReason(r) != finding.OwnerMismatch {
			t.Errorf("%s: %s (%s), want %s", name, r.Start, r.Reason, c.want)
		}
	}
}

// The broker's user is inferred from the owners, and doubt is never a yes.
func TestInferredUser(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can give files away")
	}
	for name, c := range map[string]struct {
		dir, files int
		mode       fs.FileMode
		ofRoot     string
		want       facts.When
	}{
		"as the broker leaves it":   {1000, 1000, 0o755, "", facts.Yes},
		"volume shared by a group":  {0, 1000, 0o775, "", facts.Yes},
		"volume open to all":        {2000, 1000, 0o777, "", facts.Yes},
		"meta.properties of root":   {1000, 1000, 0o755, "meta.properties", facts.Yes},
		"lock of root":              {1000, 1000, 0o755, ".lock", facts.No},
		"partition of root":         {0, 1000, 0o777, "orders-0", facts.No},
		"mount point of root":       {0, 1000, 0o755, "", facts.No},
		"the image changed to 1000": {1000, 0, 0o755, "", facts.Later},
	} {
		s := newScene(t)
		s.Write("data/.lock", "")
		s.Must(os.Chmod(s.At(scenes.Snapshot), 0o400))
		s.Must(filepath.WalkDir(s.At("data"), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.Name() == c.ofRoot {
				return err
			}
			return os.Chown(path, c.files, c.files)
		}))
		s.Must(os.Chown(s.At("data"), c.dir, 3000))
		s.Must(os.Chmod(s.At("data"), c.mode))
		r := s.status(facts.Options{})
		if denied := c.want != facts.Yes; r.Start != c.want || r.Failing() != denied || denied && firstReason(r) != finding.OwnerMismatch || r.Dirs[0].Evidence.Owner().UID != 1000 {
			t.Errorf("%s: %s (%s), owner %+v", name, r.Start, r.Reason, r.Dirs[0].Evidence.Owner())
		}
	}
}

// The second log dir of a ZooKeeper broker belongs to root. While it is empty, its disk may only be unmounted, so that question
// comes before chown. Once a repair has marked it as used, the owner still stands in the way of startup.
func TestAccessToANewDiskIsCheckedAfterItsMount(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can give files away")
	}
	c := drawn.Changed(t, "a", drawn.Stopped, drawn.Disk("new"), drawn.Config("broker.id=0 zookeeper.connect=a:1", "0", "new"))
	c.Options.ConfigDirs = true
	c.Must(filepath.WalkDir(c.Dirs[0], func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Chown(path, 1000, 1000))
	}))
	waitsBecause := func(reason string) {
		t.Helper()
		r, err := status.Read(t.Context(), c.Open(), unasked, facts.Options{})
		c.Must(err)
		if r.Start == facts.Yes || !strings.Contains(r.Reason, reason) {
			t.Errorf("got %s (%s), want the reason %q", r.Start, r.Reason, reason)
		}
	}
	waitsBecause("isn't mounted")
	c.Apply(drawn.On("new", drawn.Write(drawn.RecoveryPoints, "0\n0\n")))
	waitsBecause("user 1000 can't write")
}
