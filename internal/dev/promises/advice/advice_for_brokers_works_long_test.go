//go:build long

package advice

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/advicetest"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
)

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
	finding.TransactionAbandoned: {situation: (*brokerScene).withAForgottenTransaction, step: "kafsck status LOGDIR", shows: "--abort out-0:58"},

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
	finding.JournalReadOffset: {situation: named("Graylog has read past the end"), step: "while Graylog is stopped, rename", byHand: func(s *brokerScene) {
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
	finding.UploadBlocked: {situation: named("without the snapshot for an upload"), step: "kafsck rebuild-index --kinds snapshot --in-place DIR", byHand: func(s *brokerScene) {
		s.kafsck("rebuild-index", "--kinds", "snapshot", "--in-place", s.At("d1/plain00-1"))
	}},
	finding.LogStartLeftBehind: {situation: named("moved without its log start"), step: "move the directory back", byHand: func(s *brokerScene) {
		s.Rename("d1/erased-0", "d2/erased-0")
	}},
	finding.LogStartLost: {situation: named("without its log start offsets"), step: "kafsck repair LOGDIR", shows: `(?s)records of erased-0 before offset.*--accept-log-start`},
	finding.CleanerOffsetLeftBehind: {
		situation: named("moved without its cleaner offset"), step: "kafsck repair LOGDIR OTHER-LOGDIR", shows: `(?s)cleaner-offset-checkpoint.*--apply`,
	},
	finding.LogStartOutdated: {situation: (*brokerScene).withAnOldLogStart, step: "only if you know that the records were deleted on purpose", byHand: func(s *brokerScene) {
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

func (s *brokerScene) withAForgottenTransaction() {
	s.Incident("internal/stopped", "data")
	const log = "data/__transaction_state-0/00000000000000000095.log"
	s.Write(log, s.Read(log)[:1000])
	s.kafsck("repair", "--apply", "--keep-in", filepath.Join(s.TempDir(), "out"), "--accept-loss", "__transaction_state-0", s.At("data"))
}

// The advice of kafsck explain works for the codes that need whole log dirs. A command must show the fault, and a step
// that the operator takes by hand must remove the finding.
func TestAdviceForWholeBrokersWorks(t *testing.T) {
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
