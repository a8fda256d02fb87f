package sanity

import (
	"errors"
	"io"
	"io/fs"
	"math"
	"testing"
	"testing/fstest"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestHowAnUnreadableFileIsReported(t *testing.T) {
	const offline = "goes offline"
	for _, c := range []struct {
		name string
		err  error
		want string
	}{
		{"a failed call", &fs.PathError{Op: "read", Path: "/its/path", Err: io.ErrNoProgress}, "io-error|read: |!/its/path|" + offline},
		{"a log dir inside another", logdir.ErrInnerLogDir, "io-error|!" + offline},
		{"another format", logdir.TransformedError("encrypted"), "unsupported|encrypted|!io-error"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var r report
			r.unreadable("0.log", noPosition, c.err)
			requireParts(t, describe(r.findings[0]), c.want)
		})
	}
}

func TestOnlyASeriesOfEntriesKeepsItsFirstMessage(t *testing.T) {
	for _, c := range []struct {
		slot, count int64
		nested      bool
		want        string
	}{
		{0, 2, false, "wrong"},
		{0, 1, false, ""},
		{-1, 2, false, ""},
		{0, 2, true, ""}, // the outer report completes it
	} {
		r := report{nested: c.nested}
		f := r.add(finding.Finding{Code: finding.IndexOffsetMismatch, Slot: c.slot, Message: "wrong"})
		f.Detail.Count = c.count
		if r.finish(); f.Detail.FirstMessage != c.want {
			t.Errorf("%+v: the first message is %q", c, f.Detail.FirstMessage)
		}
	}
}

func TestANoteIsNoProblem(t *testing.T) {
	for severity, want := range map[finding.Severity]bool{finding.Info: false, finding.Warning: true} {
		var r report
		if r.add(finding.Finding{Severity: severity}); r.hasProblems() != want {
			t.Errorf("%v: it has problems: %v", severity, !want)
		}
	}
}

func TestOnceExtendsAFindingWhoseSeriesHasEnded(t *testing.T) {
	c := newCombiner(new(report))
	first := c.once(finding.At(finding.RecordUndecodable, "0.log"))
	c.endAllSeries()
	if second := c.once(finding.At(finding.RecordUndecodable, "0.log")); second != first || first.Count() != 2 {
		t.Errorf("two faults give %d findings, the first of which counts %d", len(c.report.findings), first.Count())
	}
}

func TestALogMayHaveUpTo2GiB(t *testing.T) {
	for size, findings := range map[int64]int{math.MaxInt32: 0, math.MaxInt32 + 1: 1} {
		s := segmentCheck{partition: checkSetup{}.newCheck(), size: size}
		if s.reportIfTooLarge(); len(s.partition.report.findings) != findings {
			t.Errorf("%d bytes: %q", size, described(s.partition))
		}
	}
}

func TestTheNoteAboutATimeUnitNamesAKnownProducer(t *testing.T) {
	for _, id := range []int64{-1, 0} {
		s := segmentCheck{partition: checkSetup{}.newCheck()}
		s.noteTimeUnit(&batchSummary{maxTimestamp: zoo.At, producerID: id})
		s.noteTimeUnit(&batchSummary{maxTimestamp: zoo.At * 1000, producerID: id})
		found := s.partition.report.findings
		if len(found) != 1 || *found[0].Detail.LogTimestamp != zoo.At*1000 || (found[0].Detail.ProducerID != nil) != (id >= 0) {
			t.Errorf("producer %d, with milliseconds and then microseconds: %s", id, described(s.partition))
		}
	}
}

func TestOnlyAProblemWithAConsequenceExplainsASwapFile(t *testing.T) {
	for _, c := range []struct {
		severity  finding.Severity
		broker    string
		explained bool
	}{
		{finding.Warning, "it fails", true},
		{finding.Info, "it fails", false},
		{finding.Warning, "", false},
	} {
		p := checkSetup{}.newCheck()
		f := p.report.add(finding.Finding{Code: finding.LogGarbage, File: fullName("0.log.swap"), Severity: c.severity})
		f.Broker = c.broker
		if p.explainSwaps(); (f.Broker != c.broker) != c.explained {
			t.Errorf("%+v: the consequence is %q", c, f.Broker)
		}
	}
}

func TestEveryDepthIsValid(t *testing.T) {
	if err := (&Options{Depth: Headers}).validate(); err != nil {
		t.Error(err)
	}
}

func TestAUnitOnlyHasOffsetsIfItIsAPartitionWithRecords(t *testing.T) {
	expect(t, "a partition", "pp", "unit small-0 [0-1]")
	expect(t, "an empty partition", "", "unit small-0 [-1--1]")
	p := newCheckOf(t, "pp")
	p.singleFile = true
	if u := (&unitResult{report: p.report, partition: p}).forCaller(); u.IsPartition {
		t.Errorf("a single file gives %+v", u)
	}
}

func TestAMalformedFileWithoutACauseStillHasAMessage(t *testing.T) {
	var r report
	r.stateFault(finding.CheckpointMalformed, "checkpoint", &statefile.Error{Kind: statefile.ErrMalformed, Position: -1}, stateEffect{})
	if f := r.findings[0]; f.Message == "" {
		t.Errorf("the finding is %+v", f)
	}
}

func TestACheckOfAFileSystemThatEndsEarlyIsNotHealthy(t *testing.T) {
	files := fstest.MapFS{"t-0/" + fullName("0.log"): {Data: batchtest.OneRecord(0)}}
	stop := errors.New("stop")
	summary, err := CheckFS(t.Context(), files, []string{"t-0"}, Options{Done: func(Unit) error { return stop }}, nil)
	if !errors.Is(err, stop) || summary.Healthy() {
		t.Errorf("healthy is %v after %v", summary.Healthy(), err)
	}
}
