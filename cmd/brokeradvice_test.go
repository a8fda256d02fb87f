package cmd_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/dev/advicetest"
	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/repair"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// brokerScene adds the methods that run commands.
type brokerScene struct{ *scenes.Scene }

func named(name string) func(*brokerScene) {
	return func(s *brokerScene) { scenes.Named(name)(s.Scene) }
}

// adviceTrial is a situation with a finding, and the first step of its advice that applies there.
type adviceTrial struct {
	situation func(*brokerScene)
	// step is the beginning of the step's command, or else of its text.
	step string
	// shows matches the output of a kafsck command.
	shows string
	// byHand carries out any other step, which must remove the finding.
	byHand func(*brokerScene)
}

var adviceTrials = map[finding.Code]adviceTrial{
	finding.NodeIDMismatch:       {situation: named("another node id"), step: "kafsck dump LOGDIR/meta.properties", shows: `nodeId: 1\b`},
	finding.ClusterIDMismatch:    {situation: named("another cluster id"), step: "kafsck dump LOGDIR/meta.properties", shows: scenes.OtherID},
	finding.QuorumMismatch:       {situation: named("another directory id of a voter"), step: "kafsck cluster LOGDIR", shows: `(?i)voter`},
	finding.ReleaseMismatch:      {situation: named("downgrade with another feature"), step: "kafsck cluster LOGDIR", shows: `group.version\W+1\b`},
	finding.MetadataLogMissing:   {situation: named("unknown role without metadata"), step: "kafsck status LOGDIR", shows: evidence.MetadataDir},
	finding.RecordUndecodable:    {situation: named("commit cut short"), step: "kafsck dump --decode auto FILE", shows: `(?s)offset: 0 .*record-undecodable`},
	finding.MetadataReference:    {situation: named("partition of no topic"), step: "kafsck dump --cluster-metadata-decoder FILE", shows: "PARTITION_RECORD"},
	finding.StrayRecords:         {situation: named("all strays"), step: "kafsck rebuild-metadata LOGDIR", shows: `1 topic\b`},
	finding.ReplicaIncomplete:    {situation: (*brokerScene).withoutAReplica, step: "kafsck repair LOGDIR OTHER-LOGDIR", shows: `(?s)three-0.*--apply`},
	finding.ReplicaDiverged:      {situation: (*brokerScene).withDivergedMetadata, step: "kafsck compare DIR OTHER-DIR", shows: `diverge|differ`},
	finding.CoordinatorFails:     {situation: (*brokerScene).withMissedTombstones, step: "kafsck repair LOGDIR OTHER-LOGDIR", shows: "__consumer_offsets"},
	finding.RecordsMissing:       {situation: (*brokerScene).withAnEmptiedLog, step: "kafsck compare DIR OTHER-DIR", shows: "only-b: offsets 0 to"},
	finding.RecordsUncertain:     {situation: (*brokerScene).withALateCleanerOffset, step: "kafsck status --full LOGDIR OTHER-LOGDIR", shows: `start\?\s+yes`},
	finding.BatchDecompressLimit: {situation: (*brokerScene).withAHugeRecord, step: "kafsck dump --hex FILE", shows: `(?s)batch at 0,.*codec zstd`},
	finding.FileUnread:           {situation: (*brokerScene).withBackupOfALog, step: "kafsck sanity-check FILE", shows: "batch-crc-mismatch"},

	finding.LogDirUnformatted: {situation: named("no meta.properties"), step: "if the log dir has partitions, restore meta.properties", byHand: func(s *brokerScene) {
		s.Write("data/meta.properties", "version=1\nnode.id=1\ncluster.id=MkU3OEVBNTcwNTJENDM2Qk\n")
	}},
	finding.LogDirMissing: {situation: named("disk left out"), step: "mount the disk, let the broker's user write there, and list it in log.dirs", byHand: func(s *brokerScene) {
		s.Configure(scenes.Combined, "d1", "d2")
	}},
	finding.LogDirsWrong: {situation: named("log.dirs too high"), step: "correct log.dirs", byHand: func(s *brokerScene) {
		s.Configure(scenes.Combined, "data")
	}},
	finding.ModeMismatch: {situation: named("ZooKeeper under KRaft"), step: "go back to the old configuration", byHand: func(s *brokerScene) {
		s.Configure(scenes.ZooKeeper, "data")
	}},
	finding.MetadataLogMisplaced: {situation: named("new disk first"), step: "set metadata.log.dir", byHand: func(s *brokerScene) {
		s.Configure(scenes.Combined+"metadata.log.dir="+filepath.ToSlash(s.At("data")), "new", "data")
	}},
	finding.JournalReadOffset: {situation: named("Graylog has read past the end"), step: "mv FILE LOGDIR/read-offset.old", byHand: func(s *brokerScene) {
		s.Rename("data/graylog2-committed-read-offset", "data/read-offset.old")
	}},
	finding.RemoteUnreachable: {situation: named("tiering off"), step: "if the setting is missing, restore", byHand: func(s *brokerScene) {
		s.Configure(scenes.Combined+"remote.log.storage.system.enable=true", "d1")
	}},
	finding.RemoteIndexCached: {situation: named("damaged cache of remote indexes"), step: "stop the broker, and delete the files", byHand: func(s *brokerScene) {
		for _, file := range s.Glob("b2/remote-log-index-cache/*") {
			s.Remove(file)
		}
	}},
	finding.LogStartLeftBehind: {situation: named("moved without its log start"), step: "move the directory back", byHand: func(s *brokerScene) {
		s.Rename("d1/erased-0", "d2/erased-0")
	}},
	finding.LogStartOutdated: {situation: (*brokerScene).withAnOldLogStart, step: "while the broker is stopped, write the offset", byHand: func(s *brokerScene) {
		s.changeLogStart("erased 0 0\n", "erased 0 50\n")
	}},
	finding.RetentionDue: {situation: (*brokerScene).aMonthLater, step: "to keep the records, set log.retention.ms=-1", byHand: func(s *brokerScene) {
		s.Configure(scenes.Combined+"log.retention.ms=-1", "data")
	}},
	finding.DirEmpty: {situation: (*brokerScene).unmounted, step: "if the broker had data there, mount its disk", byHand: func(s *brokerScene) {
		s.Remove("data")
		s.Rename("disk", "data")
	}},
	finding.IOError: {situation: (*brokerScene).withoutPermission, step: "if permissions are missing", byHand: func(s *brokerScene) {
		s.Must(os.Chmod(s.At("data/orders-0"+scenes.FirstLog), 0o644)) // as for the broker's user
	}},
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

// The advice of kafsck explain works for the codes that need whole log dirs. A command must show the fault, and a step
// that the operator takes by hand must remove the finding.
func TestAdviceForWholeBrokersWorks(t *testing.T) {
	fixture.SkipIfShort(t)
	for _, code := range advicetest.Codes(advicetest.LogDirs) {
		t.Run(string(code), func(t *testing.T) {
			t.Parallel()
			trial, exists := adviceTrials[code]
			if !exists {
				t.Fatal("its advice isn't tried")
			}
			step := firstAction(code)
			if text := cmp.Or(step.Command, step.Do); !strings.HasPrefix(text, trial.step) {
				t.Fatalf("the advice is now %q", text)
			}
			s := &brokerScene{scenes.New(t)}
			trial.situation(s)
			f := s.finding(code)
			switch {
			case f == nil:
				t.Fatal("the situation doesn't have the finding")
			case trial.byHand != nil:
				trial.byHand(s)
				if f := s.finding(code); f != nil {
					t.Errorf("the finding remains: %v", f)
				}
			default:
				s.requireOutput(finding.CallOf(step), f, trial.shows)
			}
		})
	}
}

// firstAction returns the first step of a code's advice that does more than ask the operator to look at the hardware.
func firstAction(code finding.Code) finding.Step {
	explanation, _ := finding.Explain(code)
	onlyLooks := regexp.MustCompile(`^check (the disk|that the right disk)`)
	return explanation.Next[slices.IndexFunc(explanation.Next, func(s finding.Step) bool { return !onlyLooks.MatchString(s.Do) })]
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
