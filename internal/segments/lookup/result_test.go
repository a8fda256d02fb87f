package lookup

import (
	"testing"
	"time"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// segmentAt returns a segment whose log was last modified at the timestamp 500.
func segmentAt(base int64) *logdir.Segment {
	return &logdir.Segment{BaseOffset: base, Log: &logdir.Entry{Path: batchtest.FileName(base, ".log"), ModTime: time.UnixMilli(500)}}
}

// damageAt returns an error about some bytes of a segment's log.
func damageAt(s *logdir.Segment, from, to int64) finding.Finding {
	f := finding.At(finding.LogGarbage, s.Log.Path)
	f.Position, f.EndPosition = from, to
	return f
}

func TestOnlyAnErrorInThoseBytesIsDamageBetweenTwoPositions(t *testing.T) {
	s := segmentAt(0)
	warning, unchecked := damageAt(s, 0, 50), damageAt(s, 0, 50)
	warning.Severity = finding.Warning
	unchecked.Code = finding.IOError
	for _, c := range []struct {
		name     string
		finding  finding.Finding
		from, to int64
		want     bool
	}{
		{"at position 0", damageAt(s, 0, 1), 0, 100, true},
		{"it ends where they begin", damageAt(s, 0, 50), 50, 100, false},
		{"it begins where they end", damageAt(s, 100, 150), 50, 100, false},
		{"in another log", damageAt(segmentAt(4), 0, 50), 0, 100, false},
		{"without a position", damageAt(s, -1, 50), 0, 100, false},
		{"a warning", warning, 0, 100, false},
		{"a read error", unchecked, 0, 100, false},
	} {
		r := Result{Findings: []finding.Finding{c.finding}}
		if got := r.damagedBetween(s, c.from, c.to); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

// The index leads to position 100, the last batch before the target is at 300, and offset 50 is found at 500.
func TestTheEffectOfDamageDependsOnItsPlaceInTheWalk(t *testing.T) {
	s := segmentAt(0)
	for _, c := range []struct {
		name     string
		position int64
		target   Target
		index    IndexState
		want     Damage
	}{
		{"before the entry", 50, Target{Offset: 50}, IndexUsed, NoDamage},
		{"after the entry", 150, Target{Offset: 49}, IndexUsed, DamageOnTheWay},
		{"the entry is unknown", 150, Target{Offset: 49}, IndexIgnored, NoDamage},
		{"it may hide the offset", 400, Target{Offset: 49}, IndexUsed, DamageAtTarget},
		{"the batch begins with the offset", 400, Target{Offset: 50}, IndexUsed, DamageOnTheWay},
		{"it may hide a time", 400, Target{ByTime: true, Offset: 50}, IndexUsed, DamageAtTarget},
		{"in the batch", 550, Target{Offset: 50}, IndexUsed, DamageInFound},
		{"after the batch", 600, Target{Offset: 49}, IndexUsed, NoDamage},
	} {
		r := Result{Target: c.target, Found: &Found{BatchPosition: 500, BatchSize: 100, BatchBaseOffset: 50},
			Walks:    []Walk{{Segment: s, lastSkipped: 300, Offset: Search[indexfile.OffsetEntry]{State: c.index, Entry: indexfile.OffsetEntry{Position: 100}}}},
			Findings: []finding.Finding{damageAt(s, c.position, c.position+10)}}
		got := r.Damage()
		if affects := c.want == DamageAtTarget || c.want == DamageInFound; got != c.want || got.AffectsResult() != affects {
			t.Errorf("%s: %v (affects the result: %v), want %v", c.name, got, got.AffectsResult(), c.want)
		}
	}
}

func TestASkippedSegmentMayHaveTheTimeInItsDamagedPart(t *testing.T) {
	s, intact := segmentAt(0), segmentAt(4)
	largest := Target{ByTime: true, Timestamp: 400, Special: MaxTimestamp}
	for _, c := range []struct {
		name       string
		considered Considered
		target     Target
		misled     *Misled
		want       Damage
	}{
		{"its index reaches the time", Considered{Segment: s, lastSlotTimestamp: 900}, byTime(900), nil, DamageAtTarget},
		{"its index ends before it", Considered{Segment: s, lastSlotTimestamp: 899}, byTime(900), nil, NoDamage},
		{"it was searched", Considered{Segment: s, lastSlotTimestamp: 900, Chosen: true}, byTime(900), nil, NoDamage},
		{"it is intact", Considered{Segment: intact, lastSlotTimestamp: 900}, byTime(900), nil, NoDamage},
		{"its index is known to be wrong", Considered{Segment: s, lastSlotTimestamp: 900}, byTime(900), &Misled{}, NoDamage},
		{"an empty index leaves the file's time", Considered{Segment: s, lastSlotTimestamp: -1}, byTime(400), nil, DamageAtTarget},
		{"zeros don't", Considered{Segment: s}, byTime(400), nil, NoDamage},
		{"the largest timestamp ignores the file's time", Considered{Segment: s, lastSlotTimestamp: -1}, largest, nil, NoDamage},
	} {
		r := Result{Target: c.target, Misled: c.misled, Findings: []finding.Finding{damageAt(s, 0, 10)},
			Considered: []Considered{c.considered}}
		if got := r.Damage(); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestBrokerSendsDamagedBatch(t *testing.T) {
	s := segmentAt(4)
	for name, change := range map[string]func(*Result){
		"":                           func(*Result) {},
		"the answer is unknown":      func(r *Result) { r.Broker = nil },
		"the broker throws":          func(r *Result) { r.Broker.Failure = Throws },
		"it is a lookup by time":     func(r *Result) { r.Target.ByTime = true },
		"the batch is intact":        func(r *Result) { r.Findings = nil },
		"it reads another segment":   func(r *Result) { r.Broker.Walks[0].Segment = segmentAt(0) },
		"it fetches different bytes": func(r *Result) { r.Broker.Walks[0].FetchPosition++ },
	} {
		r := &Result{Found: &Found{BatchPosition: 70, BatchSize: 70, segment: 4}, Broker: &Broker{Outcome: Fails, Failure: InvalidBatch}}
		r.Walks = []Walk{{Segment: s}}
		r.Broker.Walks = []Walk{{Segment: s, FetchPosition: 70}}
		r.Findings = []finding.Finding{damageAt(s, 70, 140)}
		change(r)
		if got := r.BrokerSendsDamagedBatch(); got != (name == "") || r.BrokerDiffers() {
			t.Errorf("with the change %q: it sends the damaged batch: %v; it differs: %v", name, got, r.BrokerDiffers())
		}
	}
}

func TestHasOnlyHarmlessErrors(t *testing.T) {
	warning := finding.Finding{Severity: finding.Warning}
	misleading := finding.Finding{Severity: finding.Error}
	harmless := misleading
	harmless.Internal.MisleadsNobody = true
	for _, c := range []struct {
		name     string
		findings []finding.Finding
		want     bool
	}{
		{"no error", []finding.Finding{warning}, false},
		{"a harmless error and a warning", []finding.Finding{harmless, warning}, true},
		{"one of two errors may mislead", []finding.Finding{harmless, misleading}, false},
	} {
		r := Result{Findings: c.findings}
		if got := r.HasOnlyHarmlessErrors(); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestMetWrongEntryInEitherIndex(t *testing.T) {
	for state, want := range map[IndexState]bool{IndexUsed: false, IndexAtDamage: false, IndexLies: true, IndexMisleads: true} {
		inOffsets := Steps{Walks: []Walk{{Offset: Search[indexfile.OffsetEntry]{State: state}}}}
		inTimes := Steps{Walks: []Walk{{Time: &Search[indexfile.TimeEntry]{State: state}}}}
		if inOffsets.MetWrongEntry() != want || inTimes.MetWrongEntry() != want {
			t.Errorf("state %d: %v in the .index and %v in the .timeindex, want %v", state, inOffsets.MetWrongEntry(), inTimes.MetWrongEntry(), want)
		}
	}
}

func TestALookupByOffsetHasNoTimeAndNoSingleAnswer(t *testing.T) {
	r := Result{Target: Target{Offset: 5, Timestamp: -1}}
	if _, ok := r.Answer(); ok || r.Target.Validate() != nil {
		t.Errorf("it has an answer: %v; Validate returns %v", ok, r.Target.Validate())
	}
}

func TestMayBeInOtherSegment(t *testing.T) {
	named := Partition{Whole: "t-0"}
	checkpointed := Partition{Whole: "t-0", LogStartFile: "log-start-offset-checkpoint"}
	for _, c := range []struct {
		name      string
		partition Partition
		result    Result
		want      bool
	}{
		{"before the named segment", named, Result{Why: BeforeStart}, true},
		{"before the checkpointed start", checkpointed, Result{Why: BeforeStart}, false},
		{"after the named segment", checkpointed, Result{Why: PastEnd}, true},
		{"found", named, Result{Found: &Found{}}, false},
		{"in remote storage", named, Result{Why: Remote}, false},
		{"the whole partition was searched", Partition{}, Result{Why: PastEnd}, false},
	} {
		if got := c.partition.MayBeInOtherSegment(&c.result); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}
