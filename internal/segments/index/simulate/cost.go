package simulate

import "github.com/kafsck/kafsck/indexfile"

// This file calculates what offset lookups would cost under a Rule. It assumes one lookup of every offset, and counts
// the index entries compared and the log bytes scanned.

// Simulation is the result of one rule for a log, with the cost of looking up each
// offset that its batches cover.
type Simulation struct {
	Type string `json:"type"` // simulation
	File string `json:"file"` // set by the command
	Rule
	Entries    int64 `json:"entries"` // in all segments
	IndexBytes int64 `json:"indexBytes"`
	Rolls      int64 `json:"rolls"`
	EarlyRolls int64 `json:"earlyRolls"` // number of rolls because an index was full

	ScanBytesMean   float64 `json:"scanBytesMean"`
	ScanBytesP99    int64   `json:"scanBytesP99"` // exact up to 128 KiB, above that to 1 in 65536
	ScanBytesMax    int64   `json:"scanBytesMax"`
	ScanBatchesMax  int64   `json:"scanBatchesMax"`
	EntriesReadMean float64 `json:"entriesReadMean"` // comparisons per search
	Advice          Advice  `json:"advice"`

	Batches  int64 `json:"-"`
	Bytes    int64 `json:"-"`
	Offsets  int64 `json:"-"` // number of lookups
	Segments int64 `json:"-"`
}

// Simulator simulates one rule.
type Simulator struct {
	appender Appender
	result   Simulation

	scanSum  float64   // log bytes scanned by all lookups
	readSum  int64     // index entries compared by all lookups
	scans    quantiles // of the bytes scanned per lookup
	position int64     // position of the last entry in the segment, else 0
	batches  int64     // batches since that position, before the next one

	// These count the lookups in the current segment by where their offset falls in its index.
	equal   []int64 // equal[i]: exactly on entry i
	between []int64 // between[i]: after entry i, and before the next entry
	before  int64   // before the first entry
}

// New starts a simulation.
func New(rule Rule) *Simulator {
	return &Simulator{appender: Appender{rule: rule}, result: Simulation{Type: "simulation", Rule: rule}}
}

// Append adds the next batch.
func (s *Simulator) Append(b Batch) {
	// p has the position of the batch, whether a segment was rolled before it, and whether it gets an index entry.
	p := s.appender.Append(b)
	r := &s.result
	if p.Roll != NotRolled {
		s.endSegment()
		r.Rolls++
		if p.Roll == RolledByIndex {
			r.EarlyRolls++
		}
	}
	if p.Roll != NotRolled || r.Segments == 0 {
		r.Segments++
		s.position, s.batches = 0, 0
	}
	r.Batches++
	r.Bytes += b.Size
	offsets := max(b.LastOffset-b.FirstOffset+1, 1)
	if p.Entry {
		// The new entry has the batch's last offset, so lookups of its other offsets start from the
		// previous entry.
		s.addScans(offsets-1, p.Position+b.Size-s.position, s.batches+1)
		s.addBetween(offsets - 1)
		s.equal, s.between = append(s.equal, 1), append(s.between, 0)
		s.position, s.batches = p.Position, 0
		s.addScans(1, b.Size, 1) // the lookup of the last offset scans only this batch
	} else {
		s.addScans(offsets, p.Position+b.Size-s.position, s.batches+1)
		s.addBetween(offsets)
	}
	s.batches++
}

// addScans counts n lookups, each of which scans the given number of bytes and batches.
func (s *Simulator) addScans(n, bytes, batches int64) {
	if n <= 0 {
		return
	}
	r := &s.result
	r.Offsets += n
	r.ScanBytesMax = max(r.ScanBytesMax, bytes)
	r.ScanBatchesMax = max(r.ScanBatchesMax, batches)
	s.scanSum += float64(n) * float64(bytes)
	s.scans.add(bytes, n)
}

// addBetween counts n lookups of offsets after the last entry.
func (s *Simulator) addBetween(n int64) {
	if k := len(s.between); k > 0 {
		s.between[k-1] += n
		return
	}
	s.before += n
}

// endSegment adds the entries of a segment and the cost of searching them.
func (s *Simulator) endSegment() {
	r := &s.result
	n := len(s.equal)
	r.Entries += int64(n)
	r.IndexBytes += int64(n) * indexfile.OffsetEntrySize
	if n > 0 {
		s.readSum += s.searches(n)
	}
	s.equal, s.between, s.before = s.equal[:0], s.between[:0], 0
}

// searches returns the total number of comparisons of all lookups in an index of n entries. A broker first
// compares the target with the first entry of the warm section (the last 8 KiB). If the target is later,
// it does a binary search there. Otherwise it compares entry 0, and then searches the earlier entries.
func (s *Simulator) searches(n int) int64 {
	firstWarm := indexfile.Offset.WarmFirstSlot(n)
	// Lookups of offsets after the entry firstWarm have made one comparison, with that entry.
	warm := s.comparisons(firstWarm, n-1, 1, skipLo, n)
	// All others have made two. That ends the lookups of offsets before entry 0, and the rest search the entries from
	// 0 to firstWarm.
	beforeFirstEntry := 2 * s.before
	cold := s.comparisons(0, firstWarm, 2, countLo, firstWarm)
	return warm + cold + beforeFirstEntry
}

// loRule says whether the lookups of the lowest entry's own offset still have to be counted.
type loRule int

const (
	countLo loRule = iota
	skipLo
)

// comparisons returns the total number of comparisons of all lookups whose binary search has narrowed to the entries
// lo to hi. compared is how many comparisons each of them has made so far. The lookups of offsets that fall after
// entry number end are left out, so that they aren't counted twice.
func (s *Simulator) comparisons(lo, hi int, compared int64, rule loRule, end int) int64 {
	if lo == hi {
		n := int64(0)
		if rule == countLo {
			n += s.equal[lo]
		}
		if lo < end {
			n += s.between[lo]
		}
		return n * compared
	}
	compared++
	mid := (lo + hi + 1) / 2
	below := s.comparisons(lo, mid-1, compared, rule, end)
	atMid := s.equal[mid] * compared // a lookup of an entry's own offset ends when that entry is compared
	above := s.comparisons(mid, hi, compared, skipLo, end)
	return below + atMid + above
}

// Result ends the simulation and returns its result.
func (s *Simulator) Result() Simulation {
	s.endSegment()
	r := &s.result
	if r.Offsets > 0 {
		r.ScanBytesMean = s.scanSum / float64(r.Offsets)
		r.EntriesReadMean = float64(s.readSum) / float64(r.Offsets)
		r.ScanBytesP99 = min(s.scans.at(0.99, r.Offsets), r.ScanBytesMax)
	}
	r.Advice = s.advice()
	return *r
}
