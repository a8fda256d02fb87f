package lookup

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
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

func TestWhichMagicBytesABrokerReads(t *testing.T) {
	withMagic := func(magic int8) []byte {
		b := batchAt(0)
		b.Magic = &magic
		return b.Encode()
	}
	for _, c := range []struct {
		name   string
		log    []byte
		target Target
		want   string
	}{
		{"a fetch of format v0", logOf(batchtest.V0(0, nil, nil)), Target{}, "0"},
		{"a fetch of a later format", withMagic(3), Target{}, fails},
		{"a fetch of a negative magic", withMagic(-1), Target{}, fails},
		{"a time in a negative magic", withMagic(-1), byTime(0), fails},
		{"a time after format v0", logOf(batchtest.V0(0, nil, nil), batchAt(1)), byTime(10), "1"},
	} {
		p := inMemory(0, c.log, []byte{}, []byte{})
		b := brokerSearch{lookup: p.newLookup(t.Context(), c.target, Options{}), version: kafkaversion.Latest}
		_, err := b.openSegment(&p.Segments[0])
		must(t, err)
		w := &Walk{Segment: &p.Segments[0], FetchPosition: -1}
		if c.target.ByTime {
			err = b.scanForTime(w, c.target.Timestamp, func(largest int64) bool { return largest >= c.target.Timestamp })
		} else {
			err = b.scanForOffset(w, c.target.Offset)
		}
		if err != nil {
			b.answer.failWith(err)
		}
		if got := brokerAnswer(&Result{Broker: &b.answer}); got != c.want {
			t.Errorf("%s: %s, want %s (%v)", c.name, got, c.want, err)
		}
		b.close()
	}
}

func TestAFetchAtTheLogStartIsNeverOutOfRange(t *testing.T) {
	dir := twoSegments(t, files{logStarts: startAt(20)})
	for offset, want := range map[int64]string{20: nothing, 21: outOfRange} {
		if _, r := find(t, dir, Target{Offset: offset}, Options{}); brokerAnswer(r) != want {
			t.Errorf("offset %d of a log that starts at 20, after its last batch: %s, want %s", offset, brokerAnswer(r), want)
		}
	}
}

func TestOnlyAStoppedBrokerRebuildsAnIndex(t *testing.T) {
	for _, c := range []struct {
		name  string
		place situation.Place
		code  finding.Code
		base  int64
		want  bool
	}{
		{"a missing index", situation.CleanShutdown, finding.IndexMissing, 4, true},
		{"a running broker", situation.Running, finding.IndexMissing, 4, false},
		{"damage in the log", situation.CleanShutdown, finding.LogGarbage, 4, false},
		{"a file before the first log", situation.CleanShutdown, finding.IndexMissing, 0, false},
	} {
		p := inMemory(4, logOf(batchAt(4)), nil, nil)
		p.known.Place.Value = c.place
		b := brokerSearch{lookup: p.newLookup(t.Context(), Target{}, Options{})}
		b.report(finding.At(c.code, batchtest.FileName(c.base, ".log")))
		if got := b.metReplacedIndex(); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

// listed returns the partition of twoSegments, for the tests of a lookup's single steps.
func listed(t *testing.T, changed files) *Partition {
	return partitionIn(t, twoSegments(t, changed))
}

func partitionIn(t *testing.T, dir string) *Partition {
	s := storetest.Open(t, dir)
	listing := s.Targets()[0].Partition
	return &Partition{Segments: listing.Segments, listing: listing, known: situation.Of(listing), store: s}
}

func TestWhenATimeIndexIsBlamedForABrokersAnswer(t *testing.T) {
	damaged := logOf(batchAt(0), batchAt(1), batchAt(2), batchAt(3))
	clear(damaged[3*batchBytes:])
	short := timeEntries(10, 1)
	for _, c := range []struct {
		name          string
		changed       files
		skips, blamed bool
	}{
		{"it is too short", files{"0.timeindex": short}, true, true},
		{"it is missing", files{"0.timeindex": nil}, true, true},
		{"it is right", nil, true, false},
		{"a record of a damaged log is later", files{"0.timeindex": short, "0.log": damaged}, true, true},
		{"the damage may have had its time", files{"0.log": damaged}, false, false},
	} {
		p := listed(t, c.changed)
		l := p.newLookup(t.Context(), byTime(20), Options{})
		l.result.Found = new(Found)
		must(t, l.reportMisled(&p.Segments[0], c.skips))
		if blamed := l.result.Misled != nil; blamed != c.blamed {
			t.Errorf("%s: blamed is %v, with the findings %q", c.name, blamed, codesOf(&l.result))
		}
	}
}

func TestRecordsAreOnlyCountedAsSkippedBeforeALaterAnswer(t *testing.T) {
	for name, change := range map[string]func(*brokerSearch){
		"":                        func(*brokerSearch) {},
		"the broker fails":        func(b *brokerSearch) { b.answer.Outcome = Fails },
		"the record is unknown":   func(b *brokerSearch) { b.result.Found.HasRecord = false },
		"no segment was searched": func(b *brokerSearch) { b.answer.Walks = nil },
		"the log is damaged":      func(b *brokerSearch) { b.report(damageAt(b.result.Walks[0].Segment, 0, 1)) },
	} {
		p := inMemory(0, logOf(batchAt(0), batchAt(1), batchAt(2)), nil, nil)
		b := brokerSearch{lookup: p.newLookup(t.Context(), Target{}, Options{}), answer: Broker{Outcome: Finds, Offset: 2}}
		b.result.Found = &Found{HasRecord: true, BatchSize: batchBytes}
		b.result.Walks = []Walk{{Segment: &p.Segments[0]}}
		b.answer.Walks = b.result.Walks
		change(&b)
		must(t, b.countSkipped())
		if counted := b.answer.Skipped == 2; counted != (name == "") {
			t.Errorf("with the change %q, %d records are skipped", name, b.answer.Skipped)
		}
		b.close()
	}
}

func TestOnlyAConfirmedSearchOfTheSameSlotsIsUsedAgain(t *testing.T) {
	used, wrong := Search[int]{State: IndexUsed, Entries: 3}, Search[int]{State: IndexLies, Entries: 3}
	if !used.confirmedAmong(3) || used.confirmedAmong(4) || wrong.confirmedAmong(3) {
		t.Errorf("the same slots: %v; more slots: %v; a wrong entry: %v", used.confirmedAmong(3), used.confirmedAmong(4), wrong.confirmedAmong(3))
	}
}

func TestZerosThatABrokerSearchesAreNoWrongEntry(t *testing.T) {
	zeros := files{"0.index": offsetEntries(1, 1, 0, 0, 0, 0), "4.timeindex": timeEntries(50, 1, 0, 0, 0, 0)}
	p := listed(t, zeros)
	b := brokerSearch{lookup: p.newLookup(t.Context(), byTime(60), Options{})}
	defer b.close()
	_, err := b.openSegment(&p.Segments[0])
	must(t, err)
	if search := b.offsetEntryFor(2); search.Slot != 2 || search.State != IndexUsed {
		t.Errorf("in the .index: %+v, want the last slot", search)
	}
	_, err = b.openSegment(&p.Segments[1])
	must(t, err)
	if search := b.timeEntryFor(60); search.Slot != 2 || search.State != IndexUsed {
		t.Errorf("in the .timeindex: %+v, want the last slot", search)
	}
}
