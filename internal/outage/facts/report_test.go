package facts

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichTopicIDMatchesReplicas(t *testing.T) {
	ownID := func(s *scene) { s.State.TopicID = statefile.UUID{2} }
	expect := rule(t, func(s *scene) statefile.UUID { return s.key().id })
	expect("its own", statefile.UUID{2}, inCluster(1), knownTopic, ownID)
	expect("it has lost its own", statefile.UUID{1}, inCluster(1), knownTopic)
	expect("the topic is unknown too", statefile.ZeroUUID, inCluster(1))
	expect("without metadata", statefile.ZeroUUID, ownID)
}

func TestASingleFileHasOnlyAnEstimate(t *testing.T) {
	log := replicaWith(t, segmentAt(0, 1)).Partition.Newest().Log
	s := storetest.Open(t, log.Path)
	if _, err := Read(t.Context(), s, Options{}); err == nil || !OnlyFiles(s) {
		t.Errorf("got %v", err)
	}
	if got := (Options{Depth: Quick}).Estimate(s); got != log.AllocatedBytes {
		t.Errorf("the estimate is %d", got)
	}
}

func TestAnInterruptedCheckReturnsItsReport(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := Read(ctx, storetest.Open(t, writeLogDir(t, 0)), Options{})
	if e, ok := errors.AsType[*InterruptedError](err); !ok || e.Report == nil || !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

func TestWhatAnIncompleteResultAddsToAReport(t *testing.T) {
	type counts struct{ unread, problems, replicas, tiered int }
	for name, c := range map[string]struct {
		code   finding.Code
		result checks.Surveyed
		want   counts
	}{
		"a note":                   {finding.TransactionOpen, checks.Surveyed{}, counts{replicas: 1}},
		"an unlisted partition":    {finding.IOError, checks.Surveyed{}, counts{unread: 1, replicas: 2}},
		"a failed prediction":      {finding.TransactionOpen, checks.Surveyed{PlanErr: io.EOF}, counts{unread: 1, replicas: 2}},
		"a finding explains it":    {finding.IOError, checks.Surveyed{PlanErr: io.EOF}, counts{unread: 1, replicas: 2}},
		"interrupted after a note": {finding.TransactionOpen, checks.Surveyed{Unfinished: true}, counts{replicas: 1}},
		"interrupted after damage": {finding.BatchCRCMismatch, checks.Surveyed{Unfinished: true}, counts{problems: 1, replicas: 1}},
	} {
		s := readScene(t, writeLogDir(t, 0, sceneSegments()...))
		checkedInFull(s)
		var passedOn []*finding.Finding
		s.report.options.Each = func(f *finding.Finding) error {
			passedOn = append(passedOn, f)
			return nil
		}
		c.result.Path = filepath.Join(s.LogDir.Path, "t-1")
		c.result.Findings = []*finding.Finding{new(finding.At(c.code, c.result.Path))}
		must(t, s.report.addCheckResult(t.Context(), &c.result))
		got := counts{len(s.report.Unread), len(s.report.Problems), s.report.Replicas, s.report.Tiered}
		if got != c.want || s.report.Full() != (c.want.unread == 0) || len(passedOn) != 1 {
			t.Errorf("%s: got %+v, and %d findings", name, got, len(passedOn))
		}
	}
}

func TestAQuickCheckSaysHowLittleItHasRead(t *testing.T) {
	segment := batchtest.NewSegment(0)
	for offset := range int64(100) {
		segment.Add(batchtest.NewBatch(offset, sceneTime, batchtest.Record{Value: make([]byte, 20_000)}))
	}
	expect := rule(t, func(s *scene) bool { return s.report.ReadBytes < s.report.LogBytes }, withSegments(segment))
	expect("after a crash", false)
	expect("after a shutdown", true, withFile(".kafka_cleanshutdown", ""))
}

func TestWhichSettingIsAnObjection(t *testing.T) {
	expect := rule(t, func(s *scene) int { return len(s.report.Objections) })
	expect("no number", 1, withConfig("log.retention.ms=long"))
	expect("a provider has the value", 0, withConfig("log.retention.ms=${env:RETENTION}"))
}

func TestWhichPartitionWasReadInFull(t *testing.T) {
	expect := rule(t, func(s *scene) bool { return s.report.InFull(s.Name) })
	expect("a quick check", false)
	expect("a full one", true, checkedInFull)
	expect("a window of one replica", false, checkedInFull, func(s *scene) {
		s.report.addPartition(t.Context(), &checks.Surveyed{Partition: s.Partition, Account: s.State, Skipped: offsets.Between(0, 1)})
	})
}

func TestWhichLargeLogIsNamedAsUndecoded(t *testing.T) {
	ofCoordinator := func(s *scene) { s.Name.Topic = transactionTopic }
	expect := rule(t, func(s *scene) bool {
		log := s.Partition.Newest().Log
		log.Size, log.AllocatedBytes = 1<<30, 1<<30
		s.report.noteUndecoded(s.Replica)
		return s.report.Skipped != nil
	})
	expect("a coordinator's", true, ofCoordinator)
	expect("a deleted one", false, ofCoordinator, beingDeleted)
	expect("a topic", false)
	expect("the metadata log", false, ofMetadata)
}
