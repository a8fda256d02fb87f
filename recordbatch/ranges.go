package recordbatch

import (
	"hash/crc32"

	"github.com/kafsck/kafsck/internal/base/stream/blocks"
)

// After damage, an inspector searches the file for the next intact batch, and verifies the checksum of each
// candidate. This file keeps that fast even if there are many false headers with large lengths.

const (
	// directCredit and directPerByte limit how many bytes a scan reads just to
	// compute checksums that turn out wrong: directCredit bytes at first, and
	// directPerByte more for each byte of the file before the position. Past
	// that limit, checksums are derived from prefixes, in a time that doesn't
	// depend on the number of bytes. Only a log with very many damaged places
	// reaches the limit.
	directCredit  = 16 << 20
	directPerByte = 4

	// The distance between two stored prefix checksums is at least smallestStep bytes. It is doubled for a large file,
	// to keep their number near maxSums, until it reaches the size of the read buffer (inspectorBuffer).
	smallestStep = 1 << 10
	maxSums      = 1 << 18

	pageSize = 4 << 10
	// pageCount is a little more than the pages of the largest batch that a
	// scan loads before it is verified, so that the pages at both ends of such
	// a batch fit.
	pageCount = maxLoaded/pageSize + 64
)

// ranges computes the checksum of any range of a file from the checksums of the
// bytes before its start and before its end. Each byte of the file is read only
// once, however many ranges are asked for and however large they are.
//
// If a running broker changes the file, inspector.forget drops what is stored here.
type ranges struct {
	sums  [2]sums // for CRC-32C, and for the CRC-32 of the old message formats
	pages []page
}

// page is a small part of the file that is in memory.
type page struct {
	number int64 // counted from 1, so that 0 means that nothing is cached
	bytes  []byte
}

// sums holds, for each i, the checksum of the bytes from start to start+step·i.
type sums struct {
	start, step int64
	sums        []uint32
}

func (s *sums) end() int64 { return s.start + s.step*int64(len(s.sums)-1) }

// withinReadBudget reports whether the read budget allows reading n bytes from position
// on for their checksum.
func (insp *inspector) withinReadBudget(position, n int64) bool {
	return insp.checksumBytesRead+n <= directCredit+directPerByte*position
}

// checksum returns the checksum of the bytes from position from up to to.
func (insp *inspector) checksum(p *polynomial, from, to int64) (uint32, error) {
	if to <= from {
		return 0, nil
	}
	// In a small file the fixed credit would be enough to read everything many times, while the prefixes read it once.
	prefixesAreCheaper := insp.checksumBytesRead/directPerByte > insp.end
	if insp.withinReadBudget(from, to-from) && !prefixesAreCheaper {
		insp.checksumBytesRead += to - from
		return insp.checksumByReading(p, from, to)
	}
	s := &insp.ranges.sums[0]
	if p == crc32IEEE {
		s = &insp.ranges.sums[1]
	}
	if len(s.sums) == 0 || insp.position > s.end() {
		// Start again at the position that the scan has reached, because later requests only concern bytes after it.
		// The checksum of no bytes is 0.
		s.start, s.sums = insp.position, append(s.sums[:0], 0)
		for s.step = smallestStep; s.step < inspectorBuffer && (insp.end-s.start)/s.step > maxSums; {
			s.step *= 2
		}
	}
	if from < s.start {
		return insp.checksumByReading(p, from, to)
	}
	if err := insp.extendSums(p, s, to); err != nil {
		return 0, err
	}
	upToStart, err := insp.prefixChecksum(p, s, from)
	if err != nil {
		return 0, err
	}
	upToEnd, err := insp.prefixChecksum(p, s, to)
	// A CRC is linear: the prefix's checksum, shifted past the bytes of the range, cancels the prefix out.
	return upToEnd ^ p.shift(upToStart, to-from), err
}

// checksumByReading computes a checksum by reading all bytes that it covers.
func (insp *inspector) checksumByReading(p *polynomial, from, to int64) (crc uint32, err error) {
	insp.allocate() // creates insp.buffer on first use
	for from < to {
		part := insp.buffer[:min(to-from, int64(len(insp.buffer)))]
		if err := blocks.ReadFull(insp.r, part, from); err != nil {
			return 0, err
		}
		crc = crc32.Update(crc, p.table, part)
		from += int64(len(part))
	}
	return crc, nil
}

// extendSums extends the sums until their end is less than a step before to.
func (insp *inspector) extendSums(p *polynomial, s *sums, to int64) error {
	insp.allocate() // creates insp.buffer on first use
	for at := s.end(); at+s.step <= to; at = s.end() {
		whole := (insp.end - at) / s.step * s.step
		part := insp.buffer[:min(whole, int64(len(insp.buffer))/s.step*s.step)]
		if err := blocks.ReadFull(insp.r, part, at); err != nil {
			return err
		}
		crc := s.sums[len(s.sums)-1]
		allZeros := zeros(part) == len(part)
		for ; len(part) > 0; part = part[s.step:] {
			crc = crc32.Update(crc, p.table, part[:s.step])
			s.sums = append(s.sums, crc)
		}
		if !allZeros {
			continue
		}
		// The zeros may begin a hole of a sparse file, whose checksums can be computed without reading it.
		after, err := insp.afterHole(s.end())
		if err != nil {
			return err
		}
		for s.end()+s.step <= after {
			crc = p.zeros(crc, s.step) // as if s.step zero bytes had been read
			s.sums = append(s.sums, crc)
		}
	}
	return nil
}

// prefixChecksum returns the checksum of the bytes from the start of the sums up to
// position.
func (insp *inspector) prefixChecksum(p *polynomial, s *sums, position int64) (uint32, error) {
	i := (position - s.start) / s.step
	crc := s.sums[i]
	for at := s.start + i*s.step; at < position; {
		data, err := insp.page(at)
		if err != nil {
			return 0, err
		}
		data = data[:min(int64(len(data)), position-at)]
		crc = crc32.Update(crc, p.table, data)
		at += int64(len(data))
	}
	return crc, nil
}

// page returns the rest of a cached page, from position on.
func (insp *inspector) page(position int64) ([]byte, error) {
	if insp.ranges.pages == nil {
		insp.ranges.pages = make([]page, min(pageCount, insp.end/pageSize+1))
	}
	number, in := position/pageSize+1, position%pageSize
	p := insp.ranges.slot(number)
	if p.number != number {
		if p.bytes == nil {
			p.bytes = insp.memoryForPage()
		}
		p.number = 0
		first := position - in
		p.bytes = p.bytes[:min(pageSize, insp.end-first)]
		if err := blocks.ReadFull(insp.r, p.bytes, first); err != nil {
			return nil, err
		}
		p.number = number
	}
	return p.bytes[in:], nil
}

// slot returns the place in the cache for the page with a number.
func (r *ranges) slot(number int64) *page { return &r.pages[number%int64(len(r.pages))] }

// memoryForPage takes the memory of the page that the scan has just passed, if that is in the cache. A log with damage
// in every page then needs a few pages instead of all.
func (insp *inspector) memoryForPage() []byte {
	previous := insp.position / pageSize
	p := insp.ranges.slot(previous)
	if p.number != previous || p.bytes == nil {
		return make([]byte, pageSize)
	}
	memory := p.bytes
	*p = page{}
	return memory
}

// overReadBudget reports whether the read budget is spent, so that a scan should only load b if a
// cheaper test suggests that it is valid. A batch below pageSize may always be loaded.
func (insp *inspector) overReadBudget(b *Batch) bool {
	return b.Size >= pageSize && !insp.withinReadBudget(b.Position, b.Size)
}
