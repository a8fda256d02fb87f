package lookup

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/check/indexcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafkaversion"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhenABrokerAgreesWithTheLog(t *testing.T) {
	for _, c := range []struct {
		name   string
		result Result
		answer Broker
		want   bool
	}{
		{"out of range for both", Result{Why: PastEnd}, Broker{Outcome: Fails, Failure: OutOfRange}, true},
		{"it fails for another reason", Result{Why: PastEnd}, Broker{Outcome: Fails, Failure: DoesNotLoad}, false},
		{"it finds offset 0 for a time that the log lacks", Result{Target: byTime(5)}, Broker{Outcome: Finds}, false},
	} {
		b := brokerSearch{lookup: &lookup{result: c.result}, answer: c.answer}
		if got := b.agrees(); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

// The log has the answer for the timestamp 100 in segment 4.
func TestWhichSegmentABrokerMisjudges(t *testing.T) {
	earlier, right, later := segmentAt(0), segmentAt(4), segmentAt(8)
	for _, c := range []struct {
		name    string
		special Special
		last    Considered // the last segment that the broker considers
		want    *logdir.Segment
		skips   bool
	}{
		{"the same segment", NotSpecial, Considered{Segment: right, Timestamp: 100, Chosen: true}, nil, false},
		{"it chooses none", NotSpecial, Considered{Segment: right, Timestamp: 100}, right, true},
		{"an earlier segment", NotSpecial, Considered{Segment: earlier, Timestamp: 100, Chosen: true}, earlier, false},
		{"a later segment", NotSpecial, Considered{Segment: later, Timestamp: 200, Chosen: true}, right, true},
		{"the right largest timestamp", MaxTimestamp, Considered{Segment: right, Timestamp: 100, Chosen: true}, nil, false},
		{"a largest timestamp that is too high", MaxTimestamp, Considered{Segment: later, Timestamp: 101, Chosen: true}, later, false},
	} {
		b := brokerSearch{lookup: &lookup{result: Result{Target: Target{ByTime: true, Timestamp: 100, Special: c.special}}}}
		b.result.Considered = []Considered{{Segment: right, Chosen: true}}
		b.answer.Considered = []Considered{c.last}
		if got, skips := b.misjudgedSegment(); got != c.want || skips != c.skips {
			t.Errorf("%s: segment %+v, skips is %v", c.name, got, skips)
		}
	}
}

func TestAWrongLogEndOnlyHidesMatchesOfATimeFromThereOn(t *testing.T) {
	for _, c := range []struct {
		target        Target
		offset        int64
		outcome, want Outcome
	}{
		{byTime(5), 3, Finds, Finds},
		{byTime(5), 4, Finds, FindsNothing},
		{byTime(5), 4, Fails, Fails},
		{Target{Special: Latest}, 4, Finds, Finds},
	} {
		b := brokerSearch{lookup: &lookup{result: Result{Target: c.target}}}
		b.answer = Broker{Outcome: c.outcome, Offset: c.offset, WrongLogEnd: new(int64(4))}
		if b.dropMatchPastEnd(); b.answer.Outcome != c.want {
			t.Errorf("%+v with the log end 4: the outcome is %d", c, b.answer.Outcome)
		}
	}
}

func TestStartupOnlyDeletesALogThatEndsBelowItsStart(t *testing.T) {
	wrongEnd := offsetEntries(9, 3) // it makes the broker take offset 4 for the log end
	for start, walks := range map[int64]int{4: 1, 5: 0} {
		dir := twoSegments(t, files{"4.index": wrongEnd, logStarts: startAt(start)})
		for _, target := range []Target{byTime(60), {Special: MaxTimestamp}} {
			if _, r := find(t, dir, target, Options{}); len(r.Broker.Walks) != walks {
				t.Errorf("log start %d, %+v: the broker searches %d segments, want %d", start, target, len(r.Broker.Walks), walks)
			}
		}
	}
}

func TestABrokersSearchByTimeInsideABatch(t *testing.T) {
	message := func(offset int64) batchtest.Message { return batchtest.V1(offset, 10*offset, nil, nil) }
	records := batchtest.NewBatch(0, 0, batchtest.Record{}, batchtest.Record{TimestampDelta: 10}, batchtest.Record{TimestampDelta: 20})
	for name, log := range map[string][]byte{
		"messages": logOf(message(0), message(1), message(2)),
		"wrapper":  logOf(batchtest.NewWrapper(1, batchtest.Snappy, batchtest.Compression{}, message(0), message(1), message(2))),
		"batch":    logOf(records),
	} {
		for _, c := range []struct{ time, logStart, want int64 }{{0, 0, 0}, {10, 0, 1}, {11, 0, 2}, {0, 1, 1}} {
			p := inMemory(0, log, []byte{}, []byte{})
			p.LogStart = c.logStart
			b := brokerSearch{lookup: p.newLookup(t.Context(), byTime(c.time), Options{}), version: kafkaversion.Latest}
			err := b.seekIn(&p.Segments[0], c.time)
			if err != nil || b.answer.Outcome != Finds || b.answer.Offset != c.want {
				t.Errorf("%s, %+v: got %+v, %v", name, c, b.answer, err)
			}
			b.close()
		}
	}
}

func TestABrokerTakesTheFirstSegmentWithTheLargestTimestamp(t *testing.T) {
	for _, c := range []struct {
		segments [][]int64
		want     string
	}{
		{[][]int64{{10, 90}, {90, 20}}, "1"},
		{[][]int64{{10, 90}, {30, 20}}, "1"},
	} {
		if r := lookupIn(t, timed(c.segments...), 0, Target{Special: MaxTimestamp}); brokerAnswer(r) != c.want {
			t.Errorf("the timestamps %v: the broker answers %s, want %s", c.segments, brokerAnswer(r), c.want)
		}
	}
}

func TestSkippedRecordsAreThoseThatAConsumerWouldGet(t *testing.T) {
	message := func(offset int64) batchtest.Message { return batchtest.V1(offset, 10, nil, nil) }
	for _, c := range []struct {
		name       string
		entry      batchtest.Entry
		first, end int64
		want       int64
	}{
		{"a whole batch", threeRecords(1), 1, 4, 3},
		{"a part of a batch", threeRecords(1), 2, 3, 1},
		{"a marker", batchtest.Marker(1, 10, 7, 0, true, 0), 1, 4, 0},
		{"the end of a wrapper", batchtest.NewWrapper(1, batchtest.Snappy, batchtest.Compression{}, message(1), message(2), message(3)), 3, 4, 1},
	} {
		log := logOf(c.entry)
		p := inMemory(0, log, nil, nil)
		l := p.newLookup(t.Context(), Target{}, Options{})
		_, err := l.openSegment(&p.Segments[0])
		must(t, err)
		header := logdir.HeaderIn(bytes.NewReader(log), int64(len(log)), 0)
		if got, err := l.countBetween(header, c.first, c.end); got != c.want || err != nil {
			t.Errorf("%s: %d records from %d up to %d, want %d (%v)", c.name, got, c.first, c.end, c.want, err)
		}
		l.close()
	}
}

func TestWhenABrokersAnswerIsUnknown(t *testing.T) {
	dir := twoSegments(t, nil)
	if _, r := find(t, dir, Target{Offset: 1}, Options{NoIndex: true}); r.Broker != nil {
		t.Errorf("without indexes: %+v", r.Broker)
	}
	for minor, known := range map[int]bool{2: false, 3: true} {
		version, err := kafkaversion.Parse(fmt.Sprintf("2.%d", minor))
		must(t, err)
		s, err := store.Open(t.Context(), []string{dir}, store.Options{Version: version})
		must(t, err)
		_, r, err := At(t.Context(), s, Sources(s)[0], Target{Offset: 1}, Options{})
		must(t, err)
		if (r.Broker != nil) != known {
			t.Errorf("Kafka 2.%d: the broker's answer is %s", minor, brokerAnswer(r))
		}
	}
	remote := tiered(t, nil)
	for target, want := range map[Target]string{{Offset: 0}: outOfRange, {Offset: 1}: unknown, byTime(40): unknown} {
		if _, r := find(t, remote, target, Options{}); brokerAnswer(r) != want {
			t.Errorf("%+v in a tiered partition: %s, want %s", target, brokerAnswer(r), want)
		}
	}
}

func TestABrokerMayContinueAfterANamedSegment(t *testing.T) {
	dir := twoSegments(t, nil)
	for name, want := range map[string]bool{"0.log": true, "4.log": false} {
		if _, r := find(t, fileIn(dir, name), Target{Offset: 8}, Options{}); r.Broker.Continues != want {
			t.Errorf("%s: Continues is %v", name, r.Broker.Continues)
		}
	}
}

func TestOnlyAnErrorInThatFileCounts(t *testing.T) {
	file := &logdir.Entry{Path: "0.timeindex"}
	for _, c := range []struct {
		file    *logdir.Entry
		finding finding.Finding
		want    bool
	}{
		{file, finding.Finding{File: file.Path, Severity: finding.Error}, true},
		{file, finding.Finding{File: file.Path, Severity: finding.Warning}, false},
		{file, finding.Finding{File: "0.index", Severity: finding.Error}, false},
		{nil, finding.Finding{File: file.Path, Severity: finding.Error}, false},
	} {
		l := lookup{result: Result{Findings: []finding.Finding{c.finding}}}
		if got := l.hasError(c.file); got != c.want {
			t.Errorf("a %v in %s, for the file %v: %v", c.finding.Severity, c.finding.File, c.file, got)
		}
	}
}

func TestWhatABrokerDoesWithTheIndexesOfTheNewestSegment(t *testing.T) {
	for _, c := range []struct {
		name   string
		place  situation.Place
		suffix logdir.Suffix
		want   indexcheck.Use
	}{
		{"running", situation.Running, logdir.NoSuffix, indexcheck.Active},
		{"crashed", situation.Crashed, logdir.NoSuffix, indexcheck.Rebuilt},
		{"shut down", situation.CleanShutdown, logdir.NoSuffix, indexcheck.Trusted},
		{"a .swap file", situation.CleanShutdown, logdir.Swap, indexcheck.Rebuilt},
	} {
		p := inMemory(0, logOf(batchAt(0)), []byte{}, []byte{})
		p.known.Place = situation.Fact[situation.Place]{Value: c.place, Source: situation.BrokerFiles}
		p.known.NewestClosed = situation.Fact[bool]{Value: c.place == situation.CleanShutdown, Source: situation.BrokerFiles}
		p.Segments[0].Log.ParsedName.Suffix = c.suffix
		if got := p.useOf(&p.Segments[0]); got != c.want {
			t.Errorf("%s: use %d, want %d", c.name, got, c.want)
		}
	}
}
