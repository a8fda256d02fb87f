package facts

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/text/timeunit"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestHowTheWarningAboutRetentionNamesItsCause(t *testing.T) {
	for want, setUp := range map[string]step{
		"may empty t-0 right after startup, because all its records are older": withSegments(segmentAt(0, sceneTime), batchtest.NewSegment(1)),
		"seem to be in seconds": withSegments(segmentAt(0, sceneTime/1000)),
		"retention.bytes is 0":  withConfig("log.retention.bytes=0\nlog.retention.ms=-1"),
	} {
		expect := rule(t, func(s *scene) bool { return s.Expires != nil && strings.Contains(s.Expires.Message, want) })
		expect(want, true, setUp)
	}
}

func TestWhichReplicaRetentionEmpties(t *testing.T) {
	expect := rule(t, func(s *scene) bool {
		s.Expires = nil
		s.report.forecastRetention(s.Replica)
		return s.Expires != nil
	})
	expect("an old one", true)
	expect("a copy", false, copied)
	expect("a deleted one", false, beingDeleted)
	expect("a stray one", false, becomingStray)
	expect("one without batches", false, func(s *scene) { clear(s.State.SegmentEnds) })
	expect("a compacted one", false, withFile("cleaner-offset-checkpoint", "0\n1\nt 0 1\n"))
}

func TestAnInternalTopicOnlyExpiresByItsOwnSettings(t *testing.T) {
	expect := rule(t, func(s *scene) bool {
		config := s.report.store.Config(s.Partition)
		config.Topic = s.State.Topic
		s.Partition.ParsedName.Topic = "__remote_log_metadata"
		return s.report.store.DeletesByRetention(s.Partition, config)
	})
	expect("the broker's defaults", false)
	expect("its own settings", true, knownTopic)
}

func TestWhichFindingShowsATimeUnit(t *testing.T) {
	inSeconds := func(s *scene) { s.fault.Detail.LogTimestamp = new(int64(sceneTime / 1000)) }
	expect := rule(t, func(s *scene) timeunit.Unit { return reportedTimeUnit(s.Findings) })
	expect("seconds", timeunit.Seconds, has(finding.TimestampUnit), inSeconds)
	expect("no timestamp", "", has(finding.TimestampUnit))
	expect("another finding", "", has(finding.TimeIndexMissing), inSeconds)
}

// outdatedTimeIndex gives a segment the timestamp 1 in its index, and sceneTime in its last record.
func outdatedTimeIndex(s *scene) {
	segment := segmentAt(0, 1)
	segment.Add(batchtest.NewBatch(1, sceneTime, batchtest.KV("k", "v")))
	withSegments(segment, segmentAt(2, sceneTime))(s)
	withFile("t-0/"+batchtest.FileName(0, ".timeindex"), "\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00")(s)
	recoveryPoint(2)(s)
}

func recoveryPoint(offset int) step {
	return withFile("recovery-point-offset-checkpoint", fmt.Sprintf("0\n1\nt 0 %d\n", offset))
}

func TestByWhichTimeRetentionJudgesASegment(t *testing.T) {
	const indexed = 1
	expect := rule(t, func(s *scene) int64 {
		got, err := s.timeAfterStartup(&s.Partition.Segments[0], retention.Limits{Ms: 1000}, time.UnixMilli(sceneTime))
		must(t, err)
		return got
	}, outdatedTimeIndex)
	expect("it is flushed", indexed)
	expect("startup ignores it", indexed, func(s *scene) { s.decisions = map[string]*startup.Decision{} })
	expect("it is recovered", sceneTime, recoveryPoint(1))
	expect("the load fails", sceneTime, failsToLoad)
	expect("flushed, without a prediction", indexed, notPredicted)
	expect("recovered, without a prediction", sceneTime, recoveryPoint(1), notPredicted)
	expect("the newest is always recovered", sceneTime, notPredicted, func(s *scene) { s.Partition.Segments = s.Partition.Segments[:1] })
}

func TestWhichFaultMakesRecordsExpireEarly(t *testing.T) {
	wrongIndex := all(has(finding.TimeIndexLastEntryMissing), inFile(0, ".timeindex"))
	expect := rule(t, func(s *scene) bool {
		limits := retention.Limits{Ms: s.report.store.Now().UnixMilli() - sceneTime/2, Bytes: -1}
		p := s.NewProblem(s.fault)
		s.report.earlyExpiry(s.Replica, limits).escalate(p)
		return p.Lost
	}, outdatedTimeIndex, func(s *scene) { s.Findings = nil })
	expect("a wrong time index", true, wrongIndex)
	expect("another fault beside it", false, wrongIndex, has(finding.IndexMissing))
	expect("a note", false, wrongIndex, asNote)
	expect("the offset index", false, has(finding.IndexMissing), inFile(0, ".index"))
	expect("the owner of the time index", false, has(finding.OwnerMismatch), inFile(0, ".timeindex"))
}

func TestStrayAndExpiredRecordsAreCountedApart(t *testing.T) {
	r := &Replica{Findings: []*finding.Finding{{Code: finding.ExpiredEarly, LastOffset: 2}, {Code: finding.StrayRecords, LastOffset: 4}}}
	report := Report{Dirs: []*LogDir{{Replicas: []*Replica{r, {}}}}}
	if _, strays := report.Cautions(); strays != (Amount{1, 5}) || report.ExpiredEarly() != (Amount{1, 3}) {
		t.Errorf("%+v are stray, and %+v have expired", strays, report.ExpiredEarly())
	}
}

func TestDeletedRecordsDoNotExpireEarly(t *testing.T) {
	onlyThatSegment := func(s *scene) { s.Partition.Segments = s.Partition.Segments[:1] }
	for logStart, want := range map[int64]bool{1: true, 2: false} {
		expect := rule(t, func(s *scene) bool {
			limits := retention.Limits{Ms: s.report.store.Now().UnixMilli() - sceneTime/2, Bytes: -1, LogStart: logStart}
			return s.report.earlyExpiry(s.Replica, limits) != nil
		}, outdatedTimeIndex, onlyThatSegment, has(finding.TimeIndexLastEntryMissing), inFile(0, ".timeindex"))
		expect(fmt.Sprint("the log starts at ", logStart), want)
	}
}
