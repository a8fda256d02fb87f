package digest

import (
	"encoding/base64"
	"encoding/binary"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// This file encodes and parses the entries of a digest file. A string or a list is stored as its length, followed by
// its elements.

func appendText(dst []byte, s string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(s))), s...)
}

func appendName(dst []byte, n *Name) []byte {
	dst = appendText(dst, n.Topic)
	dst = append(dst, n.ID[:]...)
	return binary.AppendVarint(dst, int64(n.Number))
}

func appendHeader(dst []byte, h *Header) []byte {
	dst = appendText(dst, h.ClusterID)
	dst = binary.AppendVarint(dst, int64(h.BrokerID))
	dst = binary.AppendUvarint(dst, uint64(len(h.Dirs)))
	for _, dir := range h.Dirs {
		dst = appendText(dst, dir)
	}
	dst = binary.AppendUvarint(dst, uint64(len(h.Absent))) // partitions that are assigned to the broker, but don't exist
	for i := range h.Absent {
		dst = appendName(dst, &h.Absent[i])
	}
	return dst
}

// appendPartition appends the summary of one replica. Its six numbers are offsets, except for ReadAt, a time in epoch
// milliseconds. Damaged and Unread are ranges of offsets.
func appendPartition(dst []byte, p *Partition) []byte {
	dst = appendName(dst, &p.Name)
	for _, n := range []int64{p.Start, p.End, p.LogStart, p.HighWatermark, p.CleanedTo, p.ReadAt} {
		dst = binary.AppendVarint(dst, n)
	}
	dst = appendEpochs(dst, p.Epochs)
	dst = appendRanges(dst, p.Damaged)
	dst = appendRanges(dst, p.Unread)
	return appendCells(dst, &p.Cells)
}

func appendEpochs(dst []byte, h leaderepoch.History) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(h)))
	for _, e := range h {
		dst = binary.AppendVarint(dst, int64(e.Epoch))
		dst = binary.AppendVarint(dst, e.StartOffset)
	}
	return dst
}

func appendRanges(dst []byte, list []Range) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(list)))
	for _, r := range list {
		dst = binary.AppendVarint(dst, r.First)
		dst = binary.AppendVarint(dst, r.Last-r.First)
	}
	return dst
}

// appendCells appends the checksums of a log, one for each range of offsets (a cell). Cell i begins at the offset
// (First+i)<<Shift, so with Shift 10 and First 3, cell 0 covers 3072 to 4095. Its Sum has the number of batches N, and
// two checksums S1 and S2, which are computed modulo prime.
func appendCells(dst []byte, c *Cells) []byte {
	dst = append(dst, c.Shift)
	dst = binary.AppendVarint(dst, c.First)
	dst = binary.AppendUvarint(dst, uint64(len(c.Sums)))
	for _, s := range c.Sums {
		dst = binary.AppendUvarint(dst, uint64(s.N))
		if s.N > 0 {
			dst = binary.LittleEndian.AppendUint64(dst, s.S1)
			dst = binary.LittleEndian.AppendUint64(dst, s.S2)
		}
	}
	return dst
}

// parser reads what the functions above have appended. Invalid data sets bad.
type parser struct {
	data []byte
	bad  bool
}

func (p *parser) take(n uint64) []byte {
	if n > uint64(len(p.data)) {
		p.bad = true
		p.data = nil
		return nil
	}
	taken := p.data[:n]
	p.data = p.data[n:]
	return taken
}

func (p *parser) unsigned() uint64 {
	v, n := binary.Uvarint(p.data)
	p.take(uint64(max(n, 0)))
	p.bad = p.bad || n <= 0
	return v
}

func (p *parser) signed() int64 {
	v, n := binary.Varint(p.data)
	p.take(uint64(max(n, 0)))
	p.bad = p.bad || n <= 0
	return v
}

// count reads the length of a list whose elements have at least minSize bytes each. It rejects a
// length for which too little data remains, so that a damaged file can't cause a huge allocation.
func (p *parser) count(minSize int) int {
	n := p.unsigned()
	if n > uint64(len(p.data)/minSize) {
		p.bad = true
		return 0
	}
	return int(n)
}

func (p *parser) text() string { return string(p.take(p.unsigned())) }

func (p *parser) name() (n Name) {
	n.Topic = p.text()
	copy(n.ID[:], p.take(uint64(len(n.ID))))
	n.Number = int32(p.signed())
	return n
}

func (p *parser) header() (h Header) {
	h.ClusterID = p.text()
	h.BrokerID = int32(p.signed())
	const minTextSize = 1
	const minNameSize = 18 // 16 bytes of topic id, and two varints
	for range p.count(minTextSize) {
		h.Dirs = append(h.Dirs, p.text())
	}
	for range p.count(minNameSize) {
		h.Absent = append(h.Absent, p.name())
	}
	return h
}

func (p *parser) partition() *Partition {
	d := &Partition{Name: p.name()}
	for _, n := range []*int64{&d.Start, &d.End, &d.LogStart, &d.HighWatermark, &d.CleanedTo, &d.ReadAt} {
		*n = p.signed()
	}
	d.Epochs = p.epochs()
	d.Damaged = p.ranges()
	d.Unread = p.ranges()
	d.Cells = p.cells()
	return d
}

const minVarintPairSize = 2

func (p *parser) epochs() (h leaderepoch.History) {
	for range p.count(minVarintPairSize) {
		h = append(h, statefile.EpochEntry{Epoch: int32(p.signed()), StartOffset: p.signed()})
	}
	return h
}

func (p *parser) ranges() (list []Range) {
	for range p.count(minVarintPairSize) {
		first := p.signed()
		list = append(list, Range{first, first + p.signed()})
	}
	return list
}

func (p *parser) cells() (c Cells) {
	if shift := p.take(1); len(shift) == 1 {
		c.Shift = shift[0]
	}
	c.First = p.signed()
	const emptyCellSize = 1
	n := p.count(emptyCellSize)
	// The first cell must not begin far above the offset 2^62, so that computing offsets from it can't overflow.
	offsetOutOfRange := c.First < 0 || c.First > (1<<62)>>min(c.Shift, 62)+1
	p.bad = p.bad || c.Shift > 63 || offsetOutOfRange
	if p.bad {
		return Cells{}
	}
	c.Sums = make([]Sum, n)
	for i := range c.Sums {
		s := &c.Sums[i]
		s.N = int64(p.unsigned())
		if s.N != 0 {
			sums := p.take(16)
			if p.bad {
				return Cells{}
			}
			s.S1 = binary.LittleEndian.Uint64(sums) % prime
			s.S2 = binary.LittleEndian.Uint64(sums[8:]) % prime
		}
	}
	return c
}

// MarshalText returns the cells as in a digest, in base64.
func (c Cells) MarshalText() ([]byte, error) {
	return base64.RawStdEncoding.AppendEncode(nil, appendCells(nil, &c)), nil
}

// UnmarshalText parses the output of MarshalText.
func (c *Cells) UnmarshalText(text []byte) error {
	data, err := base64.RawStdEncoding.AppendDecode(nil, text)
	p := parser{data: data}
	*c = p.cells()
	if err == nil && (p.bad || len(p.data) > 0) {
		err = ErrDamaged
	}
	return err
}
