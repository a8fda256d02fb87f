package indexcheck

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// testInterval gives an entry at every third batch with a value of mediumValue bytes.
const (
	testInterval = 256
	mediumValue  = 30
	largeValue   = 300
)

// life is the history of a segment: sessions of a broker, each of which ends with a clean shutdown.
type life struct {
	interval int64
	sessions [][]int // the number of batches in each append
	// newEpochs means that each session has its own leader epoch, as on a single broker. A follower keeps its epoch.
	newEpochs bool
	value     func() int // bytes
	pause     func() int // milliseconds between two batches
	downtime  int64      // milliseconds between two sessions
}

func always(n int) func() int { return func() int { return n } }

// sessionsOf returns sessions in which so many batches are appended one by one.
func sessionsOf(sessions, batches int) [][]int {
	return slices.Repeat([][]int{slices.Repeat([]int{1}, batches)}, sessions)
}

// segmentBytes are the files of a segment.
type segmentBytes struct{ log, index, times []byte }

func (l life) files() segmentBytes {
	s := batchtest.NewSegment(0)
	now := int64(1_700_000_000_000)
	for number, appends := range l.sessions {
		for _, batches := range appends {
			for range batches {
				now += int64(l.pause())
				b := batchtest.NewBatch(s.Layout.NextOffset(), now, batchtest.Record{Value: make([]byte, l.value())})
				if l.newEpochs {
					b.LeaderEpoch = int32(number)
				}
				s.Add(b)
			}
		}
		now += l.downtime
	}
	index, times := s.Layout.LiveIndexes(l.interval, l.sessions...)
	return segmentBytes{s.Data, batchtest.AppendIndex(nil, 0, index...), batchtest.AppendTimeIndex(nil, 0, times...)}
}

func steady(sessions [][]int, value, pause int) life {
	return life{interval: testInterval, sessions: sessions, value: always(value), pause: always(pause)}
}

func (s segmentBytes) withEntries(from, to int) segmentBytes {
	s.index = s.index[from*indexfile.OffsetEntrySize : to*indexfile.OffsetEntrySize]
	return s
}

func (s segmentBytes) emptied() segmentBytes { return s.withEntries(0, 0) }

func (s segmentBytes) withZeros(slots int) segmentBytes {
	s.index = slices.Concat(s.index, make([]byte, slots*indexfile.OffsetEntrySize))
	return s
}

func (s segmentBytes) withTimesOf(other segmentBytes) segmentBytes {
	s.times = other.times
	return s
}

func (s segmentBytes) pairing() *Pairing {
	return &Pairing{Log: bytes.NewReader(s.log), LogSize: int64(len(s.log)), Interval: func() int64 { return testInterval }}
}

func (s segmentBytes) codeFrom(t *testing.T, p *Pairing) finding.Code {
	if f := p.Finding(offsetsOf(t, s.index), timesOf(t, s.times).Entries); f != nil {
		return f.Code
	}
	return ""
}

func (s segmentBytes) passesScreen() bool {
	p := s.pairing()
	screen := Screen{
		Log: p.Log, LogSize: p.LogSize, Next: -1, Pairing: p,
		Offsets: indexfile.NewOffsetReader(bytes.NewReader(s.index), int64(len(s.index)), 0),
		Times:   indexfile.NewTimeReader(bytes.NewReader(s.times), int64(len(s.times)), 0),
	}
	return screen.Passes()
}

func TestLostEntries(t *testing.T) {
	const lost, zeros, minute = finding.IndexEntriesMissing, finding.IndexPreallocated, 60_000
	busy := steady(sessionsOf(1, 92), mediumValue, 5).files() // 30 entries
	slow := steady(sessionsOf(1, 92), mediumValue, minute).files()
	fetches := func(n int) [][]int { return [][]int{slices.Repeat([]int{8}, n)} }
	withInterval := func(l life, interval int64) segmentBytes {
		l.interval = interval
		return l.files()
	}
	inStepByChance := steady(slices.Concat(sessionsOf(1, 4), sessionsOf(mostRestarts+10, 3)), mediumValue, 5)
	inStepByChance.newEpochs = true
	for _, c := range []struct {
		name  string
		files segmentBytes
		want  finding.Code
	}{
		{"intact", busy, ""},
		{"emptied", busy.emptied(), lost},
		{"zeroed", busy.emptied().withZeros(30), lost},
		{"four entries are cut off", busy.withEntries(0, 26), lost},
		{"three entries prove nothing", busy.withEntries(0, 27), ""},
		{"a slow topic needs eight", slow.withEntries(0, 22), lost},
		{"seven of a slow topic prove nothing", slow.withEntries(0, 23), ""},
		{"the broker went on after the loss", busy.withEntries(12, 30), lost},
		{"a shorter loss in the middle", busy.withEntries(11, 30), ""},
		{"a short segment is emptied", steady(sessionsOf(1, 8), mediumValue, 5).files().emptied(), lost},
		{"emptied after restarts", steady(sessionsOf(3, 50), mediumValue, minute).files().emptied(), lost},
		{"large batches", steady(sessionsOf(1, 14), largeValue, minute).files().emptied(), lost},
		{"a busy follower", steady(fetches(70), mediumValue, 5).files().emptied(), lost},
		{"a slow follower", steady(fetches(70), mediumValue, minute).files().emptied(), ""},
		{"a slow follower with a long log", steady(fetches(mostRestarts+10), mediumValue, minute).files().emptied(), lost},
		{"emptied, with an unknown interval", withInterval(steady(sessionsOf(1, 92), mediumValue, minute), 700).emptied(), lost},
		{"cut, with an unknown interval", withInterval(steady(sessionsOf(1, 92), mediumValue, 5), 700).withEntries(0, 3), lost},
		{"a guessed interval needs more entries", withInterval(steady(sessionsOf(1, 36), mediumValue, minute), 700).emptied(), ""},
		{"one timestamp proves nothing", steady(sessionsOf(1, 92), mediumValue, 0).files().emptied(), ""},
		{"the time index of another log", busy.emptied().withTimesOf(slow), ""},

		{"a quiet follower", steady(sessionsOf(200, 3), mediumValue, 5).files(), ""},
		{"one large batch between restarts", steady(sessionsOf(200, 1), largeValue, 5).files(), ""},
		{"each restart raises the epoch", inStepByChance.files(), ""},
		{"an earlier, larger interval", withInterval(steady(sessionsOf(60, 7), mediumValue, 5), 1<<20), ""},
		{"only the .index has a larger interval", withInterval(steady(sessionsOf(1, 92), mediumValue, 5), 5000).withTimesOf(busy), ""},

		{"never trimmed", busy.withZeros(100), zeros},
		{"zeroed without proof", steady(sessionsOf(1, 92), mediumValue, 0).files().emptied().withZeros(30), zeros},
		{"neither index was trimmed", busy.withZeros(100).withTimesOf(segmentBytes{times: slices.Concat(busy.times, make([]byte, 120))}), ""},
		{"zeros beside a short log", steady(sessionsOf(1, 3), mediumValue, 5).files().withZeros(100), ""},
	} {
		if got := c.files.codeFrom(t, c.files.pairing()); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
		if c.want != "" && c.files.passesScreen() {
			t.Errorf("%s: the quick check misses it", c.name)
		}
	}
}

func TestLostEntriesInTheNewestSegmentOfACopy(t *testing.T) {
	busy := steady(sessionsOf(1, 92), mediumValue, 5).files()
	stillOpen := segmentBytes{times: slices.Concat(busy.times, make([]byte, 10*indexfile.TimeEntrySize))}
	for _, c := range []struct {
		name  string
		files segmentBytes
		want  finding.Code
	}{
		{"emptied", busy.emptied(), finding.IndexEntriesMissing},
		{"zeroed", busy.emptied().withZeros(30), finding.IndexEntriesMissing},
		{"preallocated", busy.withZeros(1000), ""},
		{"the broker went on during the copy", busy.withEntries(0, 5).withZeros(30).withTimesOf(stillOpen), ""},
		{"the broker rolled it during the copy", busy.withEntries(0, 5).withZeros(1000), ""},
	} {
		p := c.files.pairing()
		p.Copied = true
		if got := c.files.codeFrom(t, p); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestLostEntriesSayWhatAFetchScans(t *testing.T) {
	busy := steady(sessionsOf(1, 92), mediumValue, 5).files() // 98 bytes for each batch
	for _, c := range []struct {
		files         segmentBytes
		state, effect string
	}{
		{busy.emptied(), "the file is empty", "up to 9.0 kB"},
		{busy.emptied().withZeros(30), "only zeros", "up to 9.0 kB"},
		{busy.withEntries(0, 10), "no entry after offset 30", "up to 6.1 kB"},
		{busy.withEntries(0, 10).withZeros(20), "no entry after offset 30", "up to 9.0 kB"},
		{busy.withEntries(19, 30), "between positions 0 and 5880", "up to 5.9 kB"},
	} {
		f := c.files.pairing().Finding(offsetsOf(t, c.files.index), timesOf(t, c.files.times).Entries)
		requireText(t, []finding.Finding{*f}, "warning", c.state, c.effect)
	}
}

func pick[T any](random *rand.Rand, values ...T) T { return values[random.IntN(len(values))] }

// randomTraffic has batches of one size or of many, and timestamps that may repeat or go back.
func randomTraffic(random *rand.Rand) life {
	between := func(low, high int) func() int { return func() int { return low + random.IntN(high-low+1) } }
	return life{
		interval: testInterval,
		value:    pick(random, always(0), always(mediumValue), always(largeValue), between(0, mediumValue), between(0, largeValue)),
		pause:    pick(random, always(1), always(1000), between(0, 1), between(0, 50), between(-10, 30), between(0, 60_000)),
	}
}

// Leaders and followers, with up to 100 clean restarts in one segment, and with an interval that has changed since.
func TestRestartsAreNoLoss(t *testing.T) {
	for seed := range fixture.Seeds(t, 500) {
		random := rand.New(rand.NewPCG(seed, 1))
		l := randomTraffic(random)
		l.interval = pick[int64](random, testInterval, testInterval, testInterval/4, 2*testInterval, 1<<20)
		l.newEpochs = random.IntN(4) == 0
		l.downtime = pick[int64](random, 2000, 60_000)
		mostAppends := pick(random, 1, 2, 4, 12)
		largestAppend := pick(random, 1, 1, 3)
		for range 1 + random.IntN(pick(random, 10, 100)) {
			appends := make([]int, 1+random.IntN(mostAppends))
			for i := range appends {
				appends[i] = 1 + random.IntN(largestAppend)
			}
			l.sessions = append(l.sessions, appends)
		}
		if s := l.files(); s.codeFrom(t, s.pairing()) != "" || !s.passesScreen() {
			t.Errorf("seed %d: a false alarm for the interval %d and the sessions %v", seed, l.interval, l.sessions)
		}
	}
}

func TestLongLossIsFoundInAnyTraffic(t *testing.T) {
	for seed := range fixture.Seeds(t, 100) {
		random := rand.New(rand.NewPCG(seed, 2))
		l := randomTraffic(random)
		l.interval = pick[int64](random, testInterval, 0, 2*testInterval)
		l.sessions = sessionsOf(1, 400)
		s := l.files()
		s = s.withEntries(0, random.IntN(len(s.index)/indexfile.OffsetEntrySize/2))
		if s.codeFrom(t, s.pairing()) != finding.IndexEntriesMissing || s.passesScreen() {
			t.Errorf("seed %d: the loss isn't found", seed)
		}
	}
}

func TestPairingOnlyChecksIndexesThatAreFinalAndServed(t *testing.T) {
	in := func(place situation.Place, recoveryPoint int64) situation.Facts {
		return situation.Facts{
			Place:         situation.Fact[situation.Place]{Value: place, Source: situation.BrokerFiles},
			NewestClosed:  situation.Fact[bool]{Value: place == situation.CleanShutdown, Source: situation.BrokerFiles},
			RecoveryPoint: situation.Fact[int64]{Value: recoveryPoint, Source: situation.CheckpointLine},
		}
	}
	p := partitionWith(t, map[string][]byte{batchtest.FileName(0, ".log"): nil, batchtest.FileName(100, ".log"): nil, batchtest.FileName(50, ".log.deleted"): nil})
	stray := in(situation.CleanShutdown, 100)
	stray.Suffix = logdir.Stray
	for _, c := range []struct {
		name    string
		log     *logdir.Entry
		known   situation.Facts
		checked bool
	}{
		{"after a clean shutdown", p.Segments[0].Log, in(situation.CleanShutdown, 0), true},
		{"flushed", p.Segments[0].Log, in(situation.Running, 100), true},
		{"not flushed", p.Segments[0].Log, in(situation.Running, 99), false},
		{"active", p.Segments[1].Log, in(situation.Running, 100), false},
		{"in a stray directory", p.Segments[0].Log, stray, false},
		{"deleted", &p.Leftovers[0], in(situation.CleanShutdown, 100), false},
	} {
		if checked := NewPairing(p, c.known, c.log, nil, 0, nil) != nil; checked != c.checked {
			t.Errorf("%s: checked is %v", c.name, checked)
		}
	}
}

func TestPairingNeedsBothFilesComplete(t *testing.T) {
	busy := steady(sessionsOf(1, 92), mediumValue, 5).files()
	cutInAnEntry := busy
	cutInAnEntry.index = busy.index[:3]
	if code := cutInAnEntry.codeFrom(t, busy.pairing()); code != "" {
		t.Errorf("an incomplete entry has its own finding, but also gets %s", code)
	}
	if code := busy.emptied().codeFrom(t, nil); code != "" {
		t.Errorf("a nil Pairing finds %s", code)
	}
	if f := busy.pairing().Finding(offsetsOf(t, nil), TimeEntriesIn(nil, 0)); f != nil {
		t.Errorf("without a .timeindex, an empty .index gets %s", f.Code)
	}
}

func TestZerosOnlyMatterIfTheLogNeedsAnIndex(t *testing.T) {
	for _, c := range []struct {
		name     string
		entries  pairs
		interval int64
		want     bool
	}{
		{"the last batch is past the interval", nil, 4*ruleSize - 1, true},
		{"the last batch is at the interval", nil, 4 * ruleSize, false},
		{"the index has an entry", pairs{{19, ruleSize}}, 4 * ruleSize, true},
	} {
		p := Pairing{Log: bytes.NewReader(ruleLog), LogSize: int64(len(ruleLog)), Interval: func() int64 { return c.interval }}
		if got := p.Finding(offsetsOf(t, append(c.entries, [2]int64{}).offsets()), nil) != nil; got != c.want {
			t.Errorf("%s: reported is %v", c.name, got)
		}
	}
}

func TestOnlyACopyExcusesManyZeros(t *testing.T) {
	const room = 100 // entries that the log can have had
	for _, c := range []struct {
		copied bool
		zeros  int
		want   bool
	}{
		{true, room + 1, true},
		{true, room, false},
		{false, room + 1, false},
	} {
		p := Pairing{LogSize: room * testInterval, Interval: func() int64 { return testInterval }, Copied: c.copied}
		if got := p.wasCopiedWhileOpen(offsetsOf(t, make([]byte, c.zeros*indexfile.OffsetEntrySize))); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestATimeEntryOf1970IsNotZeros(t *testing.T) {
	if _, ok := new(Pairing).stretchesOf(offsetsOf(t, nil), timesOf(t, pairs{{0, 5}}.times()).Entries); !ok {
		t.Error("the timestamp 0 at offset 5 is taken for preallocated space")
	}
}

func TestAStretchIsSuspiciousFromTwoUnpairedEntriesOn(t *testing.T) {
	for entries, unpaired := range map[int]int{2: 0, 3: 2, 2 * mostRestarts: mostRestarts} {
		var all stretches
		for range entries {
			all.add(indexfile.TimeEntry{})
		}
		all.endStretch()
		got := 0
		for _, s := range all.suspicious {
			got += s.unpaired()
		}
		if got != unpaired {
			t.Errorf("of %d time entries, %d are kept as unpaired, want %d", entries, got, unpaired)
		}
	}
}
