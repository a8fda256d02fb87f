package schemas

import (
	"iter"
	"sync"

	"github.com/kafsck/kafsck/recordbatch"
)

// This file collects from the records of a log what the rules in framing.go ask about.

// Log has the evidence in the records of one log, which it only reads on demand. Several goroutines may use it, but their
// decoders must be for the same Sources.
type Log struct{ keys, values evidence }

// NewLog returns a Log for these records. An error ends them, and means that the others are unread.
func NewLog(records iter.Seq2[*recordbatch.Record, error]) *Log {
	return &Log{keys: evidence{records: records}, values: evidence{records: records}}
}

// evidence is what the keys or the values of a log show. The first decoder that needs a piece of it collects that piece.
type evidence struct {
	records iter.Seq2[*recordbatch.Record, error]

	ofFile  lazy[readings]
	ofKnown lazy[frameSet]
	ofLooks lazy[bool]
}

// lazy is a value that is computed at its first use.
type lazy[T any] struct {
	once  sync.Once
	value T
}

func (l *lazy[T]) get(compute func() T) T {
	l.once.Do(func() { l.value = compute() })
	return l.value
}

// each visits the records that have d's side until visit returns false. It returns false if it fails to read one.
func (e *evidence) each(d *sideDecoder, visit func(*parts, *part) bool) (isRead bool) {
	var record parts
	for r, err := range e.records {
		if err != nil {
			return false
		}
		record.set(r)
		if p := d.partOf(&record); p.isPresent && !visit(&record, p) {
			break
		}
	}
	return true
}

// frameSet has the frames with which some data begins.
type frameSet map[string]bool

// maxFrames bounds the memory of a frameSet. Further frames confirm nothing.
const maxFrames = 10_000

func (s frameSet) has(data []byte) bool { return s[string(data[:frameAt(data).size])] }

func (s frameSet) add(data []byte) {
	if len(s) < maxFrames {
		s[string(data[:frameAt(data).size])] = true
	}
}

// readings describes the records that fit the schema file in only one way.
type readings struct {
	frames                frameSet
	hasPlain              bool
	firstPlain, lastPlain int64 // offsets that include every ambiguous record that lies between plain ones
	isIncomplete          bool  // unread records may contradict the others
}

func (e *evidence) readings(d *sideDecoder) readings {
	return e.ofFile.get(func() readings {
		found := readings{frames: frameSet{}}
		wantsPlain := true // only the first plain record matters, and the first after each ambiguous one
		found.isIncomplete = !e.each(d, func(record *parts, p *part) bool {
			if p.header.HasValue {
				return true
			}
			framing := Unframed
			if possibleFrame(p.data).exists() {
				framing = d.onlyFit(p.data)
			}
			switch {
			case framing == UnknownFraming:
				wantsPlain = true
			case framing == Framed && !found.frames.has(p.data) && d.fitsFile(p.data, Framed):
				found.frames.add(p.data)
			case framing == Unframed && wantsPlain && d.fitsFile(p.data, Unframed):
				found.addPlain(record.offset)
				wantsPlain = false
			}
			hasBothKinds := found.hasPlain && len(found.frames) > 0 // then nothing can be decided
			return !hasBothKinds
		})
		return found
	})
}

func (r *readings) addPlain(offset int64) {
	if !r.hasPlain {
		r.hasPlain, r.firstPlain = true, offset
	}
	r.lastPlain = offset
}

// knownFrames returns the frames of the records that fit a schema of the registry, and can't be a 64-bit integer.
func (e *evidence) knownFrames(d *sideDecoder) frameSet {
	return e.ofKnown.get(func() frameSet {
		frames := frameSet{}
		e.each(d, func(_ *parts, p *part) bool {
			if !p.header.HasValue && len(p.data) != longSize && !frames.has(p.data) && d.fitsRegistry(p) {
				frames.add(p.data)
			}
			return true
		})
		return frames
	})
}

// looksFramed reports whether the first or the last record looks framed, or several in a row, or an unread one may.
func (e *evidence) looksFramed(d *sideDecoder) bool {
	return e.ofLooks.get(func() bool {
		const enough = 3
		inRow := enough - 1 // so that the first record is enough
		isRead := e.each(d, func(record *parts, _ *part) bool {
			if inRow++; !d.looksFramed(record) {
				inRow = 0
			}
			return inRow < enough
		})
		return !isRead || inRow > 0
	})
}
