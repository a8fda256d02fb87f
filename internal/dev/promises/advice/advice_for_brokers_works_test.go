package advice

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/advicetest"
	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// brokerScene adds the methods that run commands.
type brokerScene struct{ *scenes.Scene }

func named(name string) func(*brokerScene) {
	return func(s *brokerScene) { scenes.Named(name)(s.Scene) }
}

func (s *brokerScene) withoutAReplica() {
	s.Captured("kraft", "a/clean", "n1", "n2", "n3")
	s.Remove("n1/three-0")
	for _, checkpoint := range s.Glob("n1/*-offset-checkpoint") {
		s.Remove(checkpoint)
	}
}

func (s *brokerScene) withAnEmptiedLog() {
	s.Captured("kraft", "a/clean", "n1", "n2")
	s.Write("n1/three-0"+scenes.FirstLog, "")
}

func (s *brokerScene) withALateCleanerOffset() {
	s.OfZooKeeper()
	s.Must(os.CopyFS(s.At("other"), os.DirFS(s.At("data"))))
	s.EditMeta("other", "broker.id=1", "broker.id=2")
	s.Given = []string{"data", "other"}
	for _, checkpoint := range s.Glob("data/*-offset-checkpoint") { // they would show where the log ends
		s.Remove(checkpoint)
	}
	s.Write("data/cleaner-offset-checkpoint", "0\n1\norders 0 1000\n")
}

// DeleteRecords has moved the log start of erased-0 to 50, inside the remote segment that begins at 31.
func (s *brokerScene) withAnOldLogStart() {
	s.Must(fixture.AllIncidentsTo(s.Root, "two-disks"))
	s.Given = []string{"2-follower/b2/d1", "2-follower/b2/d2"}
	s.changeLogStart("erased 0 50\n", "erased 0 0\n")
}

func (s *brokerScene) changeLogStart(oldLine, newLine string) {
	const checkpoint = "2-follower/b2/d1/log-start-offset-checkpoint"
	s.Write(checkpoint, strings.Replace(s.Read(checkpoint), oldLine, newLine, 1))
}

func (s *brokerScene) withAHugeRecord() {
	const aboveLimit = 101 << 20
	s.Write("data/orders-0"+scenes.FirstLog, string(batchtest.NewSegment(0, batchtest.Bomb(batchtest.Zstd, 0, aboveLimit)).Data))
}

func (s *brokerScene) withDivergedMetadata() {
	s.Captured("kraft", "a/clean", "n1", "n2")
	s.Write("n2/"+evidence.MetadataDir+scenes.FirstLog, s.Read("n1/"+evidence.MetadataDir+scenes.FirstLog))
	s.AppendNoOps("n1", 1_900_000_060_000, 2, 3, 1)
	s.AppendNoOps("n2", 1_900_000_000_000, 2)
}

func (s *brokerScene) withMissedTombstones() {
	s.Root = aged.Copy{Life: "busy-kraft", Name: "23-read"}.Lay(s.T).Root
	s.Given = s.Glob("?/data*")
}

func (s *brokerScene) withBackupOfALog() {
	log := []byte(s.Read("data/orders-0" + scenes.FirstLog))
	log[len(log)-1] ^= 1
	s.Write("data/orders-0"+scenes.FirstLog+".orig", string(log))
}

func (s *brokerScene) aMonthLater() { s.Now = scenes.Written.Add(30 * 24 * time.Hour) }

func (s *brokerScene) unmounted() {
	s.Rename("data", "disk")
	s.Must(os.Mkdir(s.At("data"), 0o755))
}

func (s *brokerScene) withoutPermission() {
	log := s.At("data/orders-0" + scenes.FirstLog)
	s.Must(os.Chmod(log, 0))
	if _, err := os.ReadFile(log); err == nil {
		s.Skip("this user can read any file")
	}
}

func (s *brokerScene) kafsck(args ...string) (exit int, said []byte) {
	var out bytes.Buffer
	exit = cmd.Run(s.Context(), args, cmd.Streams{Out: &out, Err: &out})
	return exit, out.Bytes()
}

// finding returns the first finding with a code in the scene, or nil.
func (s *brokerScene) finding(code finding.Code) (first *finding.Finding) {
	onlyInSanityCheck := []finding.Code{finding.DirEmpty, finding.FileUnread, finding.BatchDecompressLimit, finding.RecordsUncertain}
	if slices.Contains(onlyInSanityCheck, code) {
		_, said := s.kafsck("sanity-check", "--format", "json", s.At("data"))
		for line := range bytes.Lines(said) {
			var f struct{ Code, File string }
			if json.Unmarshal(line, &f) == nil && f.Code == string(code) {
				return new(finding.At(code, f.File))
			}
		}
		return nil
	}
	keep := func(f *finding.Finding) error {
		if f.Code == code && first == nil {
			first = new(*f)
		}
		return nil
	}
	r, err := status.Read(s.Context(), s.Open(), repair.Options{}, facts.Options{Depth: facts.Full, Each: keep})
	s.Must(err)
	for _, p := range r.Problems { // these include what a comparison of replicas shows
		s.Must(keep(p.Finding))
	}
	for i := range r.Unverified {
		s.Must(keep(&r.Unverified[i]))
	}
	if expiring, _ := r.Cautions(); expiring.Records > 0 {
		s.Must(keep(new(finding.At(finding.RetentionDue, s.At("data")))))
	}
	return first
}

// requireOutput runs a command of kafsck for a finding.
func (s *brokerScene) requireOutput(call *finding.Call, f *finding.Finding, pattern string) {
	var others []string
	for _, path := range s.Given {
		if s.At(path) != advicetest.LogDirOf(f) {
			others = append(others, s.At(path))
		}
	}
	args := advicetest.Arguments(call, f, func(word string) string {
		switch word {
		case "OUT":
			return filepath.Join(s.TempDir(), "out")
		case "OTHER-DIR":
			return filepath.Join(others[0], filepath.Base(advicetest.DirOf(f)))
		}
		return word
	})
	if i := slices.Index(args, "OTHER-LOGDIR"); i >= 0 {
		args = slices.Replace(args, i, i+1, others...)
	}
	const usageError = 2
	if exit, said := s.kafsck(args...); exit == usageError || !regexp.MustCompile(pattern).Match(said) {
		s.Errorf("kafsck %s exits with %d, and doesn't show %q:\n%.3000s", args, exit, pattern, said)
	}
}
