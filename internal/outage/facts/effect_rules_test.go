package facts

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
)

func TestTheEffectOfAMalformedCheckpoint(t *testing.T) {
	for _, c := range []struct {
		file    string
		release kafkaversion.Version
		want    string
	}{
		{"recovery-point-offset-checkpoint", kafkaversion.Version{0, 11}, "harmless"},
		{"recovery-point-offset-checkpoint", kafkaversion.Version{2, 8}, "fails"},
		{"log-start-offset-checkpoint", kafkaversion.Version{0, 11}, "stays"},
		{"replication-offset-checkpoint", kafkaversion.Version{0, 11}, "fails"},
	} {
		expect := rule(t, func(s *scene) string {
			s.LogDir.Evidence.Broker.Release = c.release
			return effectOf(s.LogDir.problemOf(&finding.Finding{Code: finding.CheckpointMalformed, Severity: finding.Error, File: c.file}))
		})
		expect(c.file, c.want, withFile(c.file, "0\n1\nbroken\n"))
	}
}

func TestAFollowersEntryIsNoProblem(t *testing.T) {
	isListed := func(s *scene) bool { return len(s.Problems()) > 0 }
	expect := rule(t, isListed, has(finding.TxnIndexMismatch), inFile(1, ".txnindex"), asWarning)
	expect("recovery rewrites the index", false)
	expect("the index stays", false, shutDown)
	expect("an error", true, shutDown, has(finding.TxnIndexMismatch))
	expect("another warning", true, shutDown, has(finding.TransactionGhost), asWarning)
}

func TestTruncatedSegmentsAreFoundByTheirCode(t *testing.T) {
	truncated, other := &finding.Finding{Code: finding.SegmentsTruncated}, &finding.Finding{Code: finding.FileLeftover}
	for f, want := range map[*finding.Finding]*finding.Finding{truncated: truncated, other: nil} {
		if got := (&Replica{Findings: []*finding.Finding{f}}).TruncatedSegments(); got != want {
			t.Errorf("%s: got %v", f.Code, got)
		}
	}
}

func TestWhichFindingExplainsAFailedLoad(t *testing.T) {
	expect := rule(t, func(s *scene) bool { return len(s.predictedProblems()) == 0 }, failsToLoad)
	expect("none", false)
	expect("an error in that file", true, has(finding.BatchCRCMismatch))
	expect("one in another file", false, has(finding.BatchCRCMismatch), inFile(0, ".log"))
	expect("a warning", false, has(finding.OwnerMismatch), asWarning)
	expect("missing records", false, has(finding.RecordsMissing))
	expect("an unchecked file", false, has(finding.Unsupported))
}

func recordsPastEnd(s *scene) { s.Prediction.PastEnd.Bytes = 1 }

func TestAFindingMustConfirmAPredictionForARunningBroker(t *testing.T) {
	expect := rule(t, func(s *scene) int { return len(s.predictedProblems()) }, running, recordsPastEnd)
	expect("unconfirmed", 0)
	expect("confirmed", 1, has(finding.BatchCRCMismatch))
}

func TestOnlyTheMetadataLogContinuesFromASnapshot(t *testing.T) {
	expect := rule(t, (*scene).inSnapshot, func(s *scene) {
		s.Partition.KRaftSnapshots = []logdir.Entry{{ParsedName: logdir.Name{BaseOffset: 2}}}
	})
	expect("the metadata log", true, ofMetadata)
	expect("a topic", false)
}

func TestWhatStartupDoesAboutAFinding(t *testing.T) {
	decides := func(d startup.Decision) step {
		return func(s *scene) { s.decisions = map[string]*startup.Decision{s.Partition.Newest().Log.Path: &d} }
	}
	flushedTo := func(offset int64) step { return func(s *scene) { s.Prediction.Options.RecoveryPoint = offset } }
	expect := rule(t, func(s *scene) string { return effectOf(s.problemOf(s.fault)) }, withFile("recovery-point-offset-checkpoint", "0\n0\n"))
	expect("the load fails there", "fails", has(finding.BatchCRCMismatch), failsToLoad)
	expect("a lost end, and records past it", "lost", has(finding.RecordsMissing), atOffsets(2, 2), recordsPastEnd)
	expect("a lost end after damage that is cut off", "truncated", has(finding.LogTornTail), cutOff, has(finding.RecordsMissing), atOffsets(2, 2))
	expect("damage in the metadata log", "stays", has(finding.BatchCRCMismatch), ofMetadata)
	expect("a damaged producer snapshot", "harmless", has(finding.SnapshotCRCMismatch))
	expect("damage that is never served", "harmless", has(finding.BatchCRCMismatch), beingDeleted)
	expect("another fault there", "stays", has(finding.TopicIDMismatch), beingDeleted)
	expect("an overflow that is split", "harmless", has(finding.OffsetOverflow), decides(startup.Decision{Action: startup.Split}))
	expect("other damage in that segment", "stays", has(finding.BatchCRCMismatch), decides(startup.Decision{Action: startup.Split}))

	index := all(has(finding.IndexOffsetMismatch), inFile(1, ".index"))
	expect("the index of a copy", "stays", index, copied)
	expect("an index that is kept", "stays", index, decides(startup.Decision{Action: startup.Keep}))
	expect("an index that gets its log deleted", "stays", index, shutDown, decides(startup.Decision{Action: startup.Delete, Reason: string(finding.CheckpointOffsetOutOfRange)}))

	aborts := all(has(finding.TxnIndexMismatch), inFile(0, ".txnindex"))
	expect("an unflushed .txnindex", "harmless", aborts, flushedTo(0))
	expect("a flushed one", "stays", aborts, flushedTo(1))

	foreign := all(has(finding.OwnerMismatch), inFile(0, ".timeindex"), shutDown)
	expect("a rolled time index of another user", "stays", foreign)
	expect("several such files", "fails", foreign, func(s *scene) { s.fault.Detail.Count = 2 })
	expect("one in the metadata log", "fails", foreign, ofMetadata)
}

func TestAFollowerFetchesOnlyALostEndAgain(t *testing.T) {
	expect := rule(t, func(s *scene) bool { return s.problemOf(s.fault).TruncatedAtStartup }, has(finding.RecordsMissing))
	expect("an end", true, atOffsets(2, 2))
	expect("a gap", false, atOffsets(1, 1))
}
