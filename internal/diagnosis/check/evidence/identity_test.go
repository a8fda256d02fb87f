package evidence

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

func TestIncompleteMetaProperties(t *testing.T) {
	const complete, noClusterID = "version=0\nbroker.id=1\ncluster.id=c\n", "version=0\nbroker.id=1\n"
	for _, c := range []struct {
		name, content string
		release       kafkaversion.Version
		// otherTopic is on the other disk, and marker is the content of its clean-shutdown marker.
		otherTopic, marker string
		faults, unverified int
	}{
		{name: "empty", release: kafkaversion.Version{3, 6, 2}, otherTopic: "b", faults: 1},
		{name: "cut short", content: noClusterID, release: kafkaversion.Version{3, 6, 2}, otherTopic: "b", faults: 1},
		{name: "complete", content: complete, release: kafkaversion.Version{3, 6, 2}, otherTopic: "b"},
		{name: "a later release", release: kafkaversion.Version{3, 7}, otherTopic: "b"},
		{name: "an unknown release", otherTopic: "b", unverified: 1},
		{name: "the marker shows a later release", otherTopic: "b", marker: `{"version":0,"brokerEpoch":1}`},
		{name: "the other disk is another broker's", release: kafkaversion.Version{3, 6, 2}, otherTopic: "a"},
	} {
		root := t.TempDir()
		own := sketchedDisk{node: 1, loaded: "a"}.write(t, filepath.Join(root, "d1")).Path
		other := sketchedDisk{node: 1, loaded: c.otherTopic}.write(t, filepath.Join(root, "d2")).Path
		for path, content := range map[string]string{filepath.Join(own, "meta.properties"): c.content, filepath.Join(other, ".kafka_cleanshutdown"): c.marker} {
			if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		dirs := []*logdir.Dir{logdir.Disk.ListLogDir(own), logdir.Disk.ListLogDir(other)}
		check := &startupCheck{Dir: NewDir(dirs[0], Setup{Dirs: dirs, Version: c.release})}
		if check.reportIncompleteMetaProperties(); len(check.Faults) != c.faults || len(check.Unverified) != c.unverified {
			t.Errorf("%s: %+v", c.name, check.Fit)
		}
	}
}
