package indexfile

import (
	"bytes"
	"encoding/binary"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
)

// MaxHoles is the number of zero holes that a [Layout] lists.
const MaxHoles = 1024

// Run is a series of adjacent slots.
type Run struct {
	First int // first slot
	Slots int // number of slots
}

// Layout describes which slots of an index are used.
type Layout struct {
	Kind      Kind
	FileBytes int64
	Slots     int // whole entries that fit into the file
	Entries   int // slots up to the last used one: all but the zero tail
	Used      int // used slots: Entries without the zero slots in holes

	// Tail is the run of zero slots at the end, which is preallocated.
	// Tail.First equals Entries.
	Tail Run

	// Holes lists runs of zero slots that are followed by used ones, at most
	// MaxHoles of them. HoleCount and HoleSlots include all.
	Holes     []Run
	HoleCount int
	HoleSlots int

	Remainder int // bytes at the end that aren't a whole entry
}

// UsedBytes returns the size of the file after trimming.
func (l *Layout) UsedBytes() int64 { return int64(l.Entries) * int64(l.Kind.EntrySize()) }

// Preallocated reports whether there is a zero tail.
func (l *Layout) Preallocated() bool { return l.Tail.Slots > 0 }

// Bytes returns the positions in the file where a run starts and ends.
func (l *Layout) Bytes(run Run) (from, to int64) {
	width := int64(l.Kind.EntrySize())
	return int64(run.First) * width, int64(run.First+run.Slots) * width
}

var zeros [4096]byte

// Layout reads the file once. If reading fails, it returns the error, and a
// result that covers the first Slots slots.
func (r *Reader[E]) Layout() (Layout, error) {
	l := Layout{Kind: r.kind, FileBytes: r.size, Remainder: r.Remainder()}
	width := r.kind.EntrySize()
	step := len(zeros) / width * width
	var err error
	for p := r.pass(0, r.slots); p.more(); { // p reads the slots in chunks, and p.from is the next one to read
		var chunk []byte
		chunk, err = r.next(&p)
		for len(chunk) > 0 {
			piece := chunk[:min(step, len(chunk))]
			chunk = chunk[len(piece):]
			if bytes.Equal(piece, zeros[:len(piece)]) {
				l.Slots += len(piece) / width
				continue
			}
			l.scan(piece, width)
		}
		// The slots read last were zeros, so a hole of a sparse file may follow, which needn't be read.
		if p.more() && l.Slots > l.Entries {
			p.from = r.afterHole(p.from)
			l.Slots = p.from
		}
	}
	l.Tail = Run{First: l.Entries, Slots: l.Slots - l.Entries}
	return l, err
}

// afterHole returns the first slot from the given one on that may not be in a
// hole of a sparse file. That is at most the last slot, so that the next read
// notices if the file became shorter.
func (r *Reader[E]) afterHole(slot int) int {
	next, err := readonly.NextData(r.src, r.Position(slot))
	if err != nil {
		return slot
	}
	return max(slot, int(min(next/int64(r.kind.EntrySize()), int64(r.slots-1))))
}

// scan counts the slots of a piece that is not all zeros.
func (l *Layout) scan(piece []byte, width int) {
	for ; len(piece) >= width; piece = piece[width:] {
		// The first eight bytes nearly always decide.
		if binary.BigEndian.Uint64(piece) != 0 || !bytes.Equal(piece[8:width], zeros[8:width]) {
			if hole := l.Slots - l.Entries; hole > 0 {
				if len(l.Holes) < MaxHoles {
					l.Holes = append(l.Holes, Run{First: l.Entries, Slots: hole})
				}
				l.HoleCount++
				l.HoleSlots += hole
			}
			l.Used++
			l.Entries = l.Slots + 1
		}
		l.Slots++
	}
}
