package rebuild_test

import (
	"encoding/binary"
	"hash/crc32"
	"maps"
	"math"
	"slices"
)

// This file is a model of what consumers get from a broker. It shares no code with the product.

// harm is one way in which a consumer gets a wrong result.
type harm struct {
	kind   string
	offset int64
}

// The kinds of harm.
const (
	hidden   = "hides the committed record"
	shown    = "shows the aborted record"
	blocked  = "stops consumers before the record"
	byOffset = "makes a fetch miss the record"
	byTime   = "makes a lookup by time miss the record"
	deleted  = "makes startup delete the intact record"
	// These only show once producers write again.
	hidesNext     = "hides the next commit of the producer"
	refusesWrites = "makes the broker refuse the write at"
	buriesWrites  = "leaves a torn batch before the write at"
	reusesOffsets = "makes the broker reuse the offset"
)

func int64At(b []byte, at int) int64 { return int64(binary.BigEndian.Uint64(b[at:])) }
func int32At(b []byte, at int) int64 { return int64(int32(binary.BigEndian.Uint32(b[at:]))) }

// abort is an entry of a .txnindex.
type abort struct {
	producer, first, last, stable int64
	bytes                         []byte
}

func abortsIn(index []byte) (all []abort) {
	for e := range slices.Chunk(index[:len(index)-len(index)%34], 34) {
		all = append(all, abort{int64At(e, 2), int64At(e, 10), int64At(e, 18), int64At(e, 26), e})
	}
	return all
}

// stored is a batch in a log.
type stored struct {
	*written
	position, timestamp int64
}

// replica is a partition as a broker has it after startup.
type replica struct {
	*history
	files
	start int64 // the log start offset
	// recoversFrom is the offset from which on the segments are recovered after a crash, or neverEnds.
	recoversFrom int64
	isRemote     bool // no broker recovers the segments
	// hit is the base offset of the segment whose log is cut or damaged, or −1. The date of that file is after all records.
	hit int64
}

// log returns the complete batches of a segment.
func (r *replica) log(base int64) []stored {
	all, _ := r.readLog(base)
	return all
}

func (r *replica) readLog(base int64) (all []stored, isTorn bool) {
	log := r.get(base, ".log")
	for at := 0; at < len(log); {
		end := at + 12 + int(int32At(log, at+8))
		if end > len(log) {
			return all, true
		}
		all = append(all, stored{r.batches[int64At(log, at)], int64(at), int64At(log, at+35)})
		at = end
	}
	return all, false
}

// logEnd returns the offset of the next write, which is below the end of the history if the newest log was cut.
func (r *replica) logEnd() int64 {
	newest := slices.Max(r.files.bases(".log"))
	if log := r.log(newest); len(log) > 0 {
		return log[len(log)-1].offset + 1
	}
	return newest
}

// openIn returns the first offsets of the transactions in a snapshot by producer, or nil if the file is corrupt.
func openIn(snapshot []byte) map[int64]int64 {
	if len(snapshot) < 10 || crc32.Checksum(snapshot[6:], crc32.MakeTable(crc32.Castagnoli)) != binary.BigEndian.Uint32(snapshot[2:]) {
		return nil
	}
	open := map[int64]int64{}
	for e := range slices.Chunk(snapshot[10:], 46) {
		if first := int64At(e, 38); first >= 0 {
			open[int64At(e, 0)] = first
		}
	}
	return open
}

// replay returns the transactions that a broker considers open at the offset end, and the aborts that it has seen since the
// newest snapshot that isn't above the offset from.
func (r *replica) replay(from, end int64) (open map[int64]int64, aborts []abort, hasSnapshot bool) {
	open = map[int64]int64{}
	since := r.start
	for _, offset := range r.files.bases(".snapshot") {
		if listed := openIn(r.get(offset, ".snapshot")); listed != nil && r.start < offset && offset <= from {
			open = listed
			since = offset
		}
	}
	for _, base := range r.files.bases(".log") {
		for _, b := range r.log(base) {
			first, isOpen := open[b.producer]
			switch {
			case b.offset < since || b.offset >= end || b.producer < 0:
			case b.isMarker:
				delete(open, b.producer)
				stable := slices.Min(append(slices.Collect(maps.Values(open)), b.offset+1))
				if isOpen && !b.committed {
					aborts = append(aborts, abort{producer: b.producer, first: first, last: b.offset, stable: stable})
				}
			case !isOpen:
				open[b.producer] = b.offset
			}
		}
	}
	return open, aborts, since > r.start
}

// segment is a segment after startup.
type segment struct {
	base, next int64
	log        []stored
	aborts     []abort
	recovered  bool
	failsCheck bool // its indexes make startup recover it, even after a clean shutdown
}

func (r *replica) segments() (all []segment) {
	bases := r.files.bases(".log")
	for i, base := range bases {
		s := segment{base: base, next: r.end(), log: r.log(base), aborts: abortsIn(r.get(base, ".txnindex"))}
		if i+1 < len(bases) {
			s.next = bases[i+1]
		}
		isCorrupt := slices.ContainsFunc(s.aborts, func(a abort) bool { return a.last < base })
		s.failsCheck = r.get(base, ".index") == nil || isCorrupt
		needsRecovery := s.failsCheck || base >= r.recoversFrom
		s.recovered = needsRecovery && !r.isRemote
		if s.recovered {
			_, aborts, _ := r.replay(min(base, r.recoversFrom), s.next)
			s.aborts = slices.DeleteFunc(aborts, func(a abort) bool { return a.last < base })
		}
		all = append(all, s)
	}
	return all
}

// lastStable returns the offset at which read_committed consumers stop.
func (r *replica) lastStable() int64 {
	end := r.logEnd()
	open, _, hasSnapshot := r.replay(min(end, r.recoversFrom), end)
	if !hasSnapshot && r.recoversFrom == neverEnds { // after a clean shutdown, the broker then replays nothing
		return end
	}
	return slices.Min(append(slices.Collect(maps.Values(open)), end))
}

// harms returns what goes wrong in fetches of one batch, and of the rest of a segment, from each offset, and in lookups.
func (r *replica) harms() map[harm]bool {
	harms := map[harm]bool{}
	segments := r.segments()
	stable := r.lastStable()
	decided := r.stable(r.logEnd())
	for i, s := range segments {
		// Blocked records are fetched too, because it is no merit of a wrong snapshot that it conceals another fault.
		readable := slices.DeleteFunc(slices.Clone(s.log), func(b stored) bool { return b.offset >= max(stable, decided) })
		for _, b := range readable {
			if b.committed && !b.isMarker && b.offset >= stable {
				harms[harm{blocked, b.offset}] = true
			}
		}
		for j := range readable {
			fetch(harms, readable[j:j+1], segments[i:])
			fetch(harms, readable[j:], segments[i:])
		}
		if !s.recovered {
			r.lookUp(harms, s)
		}
		r.lookUpLater(harms, s, segments[i+1:])
	}
	if !r.isRemote {
		r.writeAgain(harms, segments[len(segments)-1])
		r.truncate(harms, segments)
	}
	return harms
}

// truncate finds the intact batches that a recovery removes. A segment that is recovered for its indexes only loses its own
// end. If the recovery after a crash is the first to meet the damage, it deletes the later segments too.
func (r *replica) truncate(harms map[harm]bool, segments []segment) {
	followsCut := false
	for _, s := range segments {
		log := r.get(s.base, ".log")
		isCut := followsCut
		for _, b := range s.log {
			batch := log[b.position : b.position+12+int32At(log, int(b.position)+8)]
			if crc32.Checksum(batch[21:], crc32.MakeTable(crc32.Castagnoli)) != binary.BigEndian.Uint32(batch[17:]) {
				isCut = isCut || s.recovered
			} else if isCut {
				harms[harm{deleted, b.offset}] = true
			}
		}
		_, isTorn := r.readLog(s.base)
		followsCut = followsCut || (isCut || isTorn) && s.recovered && !s.failsCheck
	}
}

// writeAgain lets each producer append and commit a record after startup, and fetches it.
func (r *replica) writeAgain(harms map[harm]bool, newest segment) {
	end := r.logEnd()
	for producer := range int64(3) {
		record := &written{offset: end, producer: producer, committed: true}
		marker := &written{offset: end + 1, producer: producer, committed: true, isMarker: true}
		got := map[harm]bool{}
		fetch(got, []stored{{written: record}, {written: marker}}, []segment{newest})
		if got[harm{hidden, end}] {
			harms[harm{hidesNext, producer}] = true
		}
	}
	if _, isTorn := r.readLog(newest.base); isTorn && !newest.recovered {
		harms[harm{buriesWrites, end}] = true
	}
	// The new record has a later time than any other, and TimeIndex.maybeAppend refuses its entry after a higher offset.
	times := r.get(newest.base, ".timeindex")
	switch last := len(times) - len(times)%12 - 12; {
	case !newest.recovered && last >= 0 && newest.base+int32At(times, last+8) > end:
		harms[harm{refusesWrites, end}] = true
	case end < r.end(): // a group that had read to the old end skips the new record
		harms[harm{reusesOffsets, end}] = true
	}
}

// fetch collects the aborted transactions as the broker does, and filters the batches as the Java consumer does.
func fetch(harms map[harm]bool, batches []stored, segments []segment) {
	end := batches[len(batches)-1].offset + 1
	var listed []abort
collect:
	for _, s := range segments {
		for _, a := range s.aborts {
			if a.last >= batches[0].offset && a.first < end {
				listed = append(listed, a)
			}
			if a.stable >= end {
				break collect
			}
		}
	}
	aborting := map[int64]bool{}
	for _, b := range batches {
		listed = slices.DeleteFunc(listed, func(a abort) bool {
			aborting[a.producer] = aborting[a.producer] || a.first <= b.offset
			return a.first <= b.offset
		})
		switch {
		case b.producer < 0:
		case b.isMarker:
			aborting[b.producer] = aborting[b.producer] && b.committed
		case b.committed && aborting[b.producer]:
			harms[harm{hidden, b.offset}] = true
		case !b.committed && !aborting[b.producer]:
			harms[harm{shown, b.offset}] = true
		}
	}
}

// lookUp searches each batch of a segment by its offset and by its time.
func (r *replica) lookUp(harms map[harm]bool, s segment) {
	index := r.get(s.base, ".index")
	scanFrom := func(offset int64) (position int64) {
		for e := range slices.Chunk(index[:len(index)-len(index)%8], 8) {
			if s.base+int32At(e, 0) <= offset {
				position = int32At(e, 4)
			}
		}
		return position
	}
	times := r.get(s.base, ".timeindex")
	times = times[:len(times)-len(times)%12]
	newest := int64(-1)
	for _, b := range s.log {
		position := scanFrom(b.offset)
		if position > b.position || !slices.ContainsFunc(s.log, func(other stored) bool { return other.position == position }) {
			harms[harm{byOffset, b.offset}] = true
		}
		if b.timestamp <= newest {
			continue
		}
		newest = b.timestamp
		from := s.base
		for e := range slices.Chunk(times, 12) {
			if int64At(e, 0) <= b.timestamp {
				from = s.base + int32At(e, 8)
			}
		}
		skipsSegment := len(times) > 0 && int64At(times, len(times)-12) < b.timestamp
		if skipsSegment || scanFrom(from) > b.position {
			harms[harm{byTime, b.offset}] = true
		}
	}
}

// lookUpLater finds the records of later segments whose lookups by time end in s. The broker searches only the first segment
// that reaches the time, according to its last time entry or else the date of its log.
func (r *replica) lookUpLater(harms map[harm]bool, s segment, later []segment) {
	newest := int64(-1)
	for _, b := range s.log {
		newest = max(newest, b.timestamp)
	}
	times := r.get(s.base, ".timeindex")
	reaches := newest
	switch last := len(times) - len(times)%12 - 12; {
	case s.recovered && len(s.log) > 0:
	case !s.recovered && last >= 0:
		reaches = int64At(times, last)
	case s.base == r.hit:
		reaches = math.MaxInt64
	}
	for _, next := range later {
		for _, b := range next.log {
			if newest < b.timestamp && b.timestamp <= reaches {
				harms[harm{byTime, b.offset}] = true
			}
		}
	}
}
