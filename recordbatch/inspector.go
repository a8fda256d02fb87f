package recordbatch

import (
	"fmt"
	"io"

	"github.com/kafsck/kafsck/internal/base/stream/blocks"
	"github.com/kafsck/kafsck/internal/base/text/spelled"
)

// inspector finds out what is wrong at a position without an intact batch, and
// where the next intact batch begins. It has its own buffers, so that the
// scan's buffers stay small whatever a damaged length claims.
type inspector struct {
	r     io.ReaderAt
	end   int64
	base  int64 // the base offset of the segment, or 0 if it is unknown
	image bool  // the file is a disk image, in which another file may begin at any sector

	// The last search: the first intact batch from intactFrom on is at intactAt
	// (−1: none). Remembering it keeps the whole scan linear.
	intactFrom, intactAt int64
	// A chain of plausible headers, in which each length leads to the next header, was already followed up to here.
	trustedUpTo int64
	chains      []brokenChain // chains of headers that broke off too early to be trusted, so as not to reread them
	// Like intactFrom and intactAt, but for the last search that only accepted the log's own batches (nextLogBatch).
	// If a topic stores segments, the value of a record can contain intact batches, at which the scan must not resume.
	logBatchFrom, logBatchAt int64
	// enclosed and walk cache where the records of damaged batches are, to recognize a batch inside such a value.
	enclosed enclosed
	walk     walk
	// The position classified last. Nothing before it is read again.
	position int64
	// The bytes read to compute checksums, and the bytes read to check whether a running broker has completed a
	// batch. Both are limited, so that a log with much damage can't make the scan slow. Past the limits,
	// checksums are derived from ranges, and a batch whose header is unchanged counts as still damaged.
	checksumBytesRead, bytesReread int64
	ranges                         ranges // caches checksums, so that each byte is read only once
	buffer                         []byte // for computing checksums
	window                         []byte // of a search; separate, because a search may compute checksums
	headers                        []byte // for the headers of a record
}

// forget drops everything remembered about the file, after its bytes have
// changed.
func (insp *inspector) forget() {
	const notSearched = -1
	insp.intactFrom, insp.intactAt, insp.logBatchFrom, insp.logBatchAt = notSearched, 0, notSearched, 0
	insp.trustedUpTo, insp.chains, insp.enclosed, insp.walk = 0, nil, enclosed{}, walk{}
	insp.ranges = ranges{}
}

// classify finds out what is wrong at position. The item's Err describes the damage, and is nil if the batch turns out
// to be intact. If the extent of the batch can be trusted, the item's Batch is set, without Data.
func (insp *inspector) classify(position int64) (Item, error) {
	insp.position = position
	var header [maxHeader]byte
	left := insp.end - position
	head := header[:min(left, maxHeader)]
	if err := blocks.ReadFull(insp.r, head, position); err != nil {
		return Item{}, err
	}
	upToMagic := head[:min(len(head), minHeader)]
	if allZeros := zeros(upToMagic) == len(upToMagic); allZeros {
		return insp.zeroRun(position)
	}
	if left < LogOverhead+minMessageV0 {
		return region(position, insp.end, ErrTornTail, "only %d bytes are left, too few for a batch header", left), nil
	}
	var b Batch
	parseHeader(&b, head, position)
	switch {
	case b.Size-LogOverhead < smallestLength(b.Magic):
		return insp.lostFraming(&b, head)
	case b.Size > left:
		return insp.pastEnd(&b, head)
	}
	return insp.badFrame(&b, head)
}

// zeroRun classifies zero bytes at position.
func (insp *inspector) zeroRun(position int64) (Item, error) {
	from, err := insp.firstNonZero(position)
	if err != nil {
		return Item{}, err
	}
	if from == insp.end {
		return region(position, insp.end, ErrZeroTail, "the last %d bytes are zeros", insp.end-position), nil
	}
	// A batch may itself begin with zeros, at most eleven: the high bytes of a small
	// base offset and length.
	intact, err := insp.nextLogBatch(max(position+1, from-11))
	if err != nil {
		return Item{}, err
	}
	switch {
	case intact < 0: // no intact batch follows
		return region(position, insp.end, ErrGarbage, "%d zero bytes, then no batch to the end of the file", from-position), nil
	case intact <= from: // the zeros lead directly to an intact batch
		return region(position, intact, ErrZeroHole, "%d bytes are zeros", intact-position), nil
	}
	// Other damage follows the zeros, and is classified separately.
	return region(position, from, ErrZeroHole, "%d bytes are zeros", from-position), nil
}

// lostFraming classifies a header with an impossible length or magic. If all fields but the length look right, it is a
// batch with a wrong length. Otherwise the bytes up to the next intact batch, or to the end of the file, are garbage.
func (insp *inspector) lostFraming(b *Batch, head []byte) (Item, error) {
	length := b.Size - LogOverhead
	if !looksLikeHeader(b, head) {
		end, _, err := insp.endOfDamage(b.Position + 1)
		return region(b.Position, end, ErrGarbage, "%d bytes are not a batch", end-b.Position), err
	}
	return insp.wrongLength(b, fmt.Sprintf("length %s is below the minimum of %d", spelled.Number(length), smallestLength(b.Magic)))
}

// describeTorn returns the detail for a batch that the end of the file cuts off.
func describeTorn(b *Batch, end int64) string {
	if spelled.Int32(int32(b.Size - LogOverhead)) {
		return fmt.Sprintf("the last %d bytes of the file are not a complete batch", end-b.Position)
	}
	return fmt.Sprintf("the batch has %d bytes, but only %d are in the file", b.Size, end-b.Position)
}

// pastEnd classifies a batch that claims to end past the end of the file.
func (insp *inspector) pastEnd(b *Batch, head []byte) (Item, error) {
	end, found, err := insp.endOfDamage(b.Position + 1)
	if err != nil {
		return Item{}, err
	}
	length := b.Size - LogOverhead
	pointsPastEnd := fmt.Sprintf("length %s points past the end of the file", spelled.Number(length))
	if !found {
		if complete, err := insp.isCompleteAtEnd(b, head); err != nil {
			return Item{}, err
		} else if complete {
			return region(b.Position, end, ErrBadSize, "%s; the checksum is right for length %d", pointsPastEnd, end-b.Position-LogOverhead), nil
		}
		// No intact batch follows. This is a torn write if a broker could have written the header, or if it is cut.
		if plausible(b, head) || int64(len(head)) < maxHeader {
			item := region(b.Position, end, ErrTornTail, "%s", describeTorn(b, end))
			item.Err.Offset, item.Err.LastOffset = b.Offset, max(b.Offset, b.LastOffset())
			return item, nil
		}
		return region(b.Position, end, ErrGarbage, "the last %d bytes of the file are not a batch", end-b.Position), nil
	}
	// An intact batch follows, so the file isn't torn. If the other fields look right, only the length is wrong.
	if !looksLikeHeader(b, head) {
		return region(b.Position, end, ErrGarbage, "%d bytes are not a batch", end-b.Position), nil
	}
	return insp.wrongLength(b, pointsPastEnd)
}

// isCompleteAtEnd reports whether the checksum of a batch is right if it ends with the file. Then nothing of it is
// missing, and only its length is wrong.
func (insp *inspector) isCompleteAtEnd(b *Batch, head []byte) (bool, error) {
	probe := *b
	probe.Size = insp.end - b.Position
	if probe.Size > maxLoaded || !probe.hasValidFormat() || !looksLikeHeader(b, head) {
		return false, nil
	}
	return insp.checksumMatches(&probe)
}

// badFrame classifies a batch whose length fits into the file, but whose checksum
// or magic is wrong.
func (insp *inspector) badFrame(b *Batch, head []byte) (Item, error) {
	if err := insp.computeChecksum(b, b.Magic); err != nil {
		return Item{}, err
	}
	if b.hasValidFormat() && b.CRC == b.ComputedCRC {
		return Item{Batch: *b}, nil // intact, but too large to be loaded
	}
	// The checksum of a v2 batch doesn't cover the magic: if the checksum is
	// right, only the magic is wrong.
	if proved, err := insp.checksumMatchesAsV2(b, head); err != nil || proved {
		if err != nil {
			return Item{}, err
		}
		magic := b.Magic
		computed, stored := b.ComputedCRC, b.CRC
		if magic < 2 {
			// Kafka would read this as a legacy message; the checksum shows
			// that it is a v2 batch.
			head[MagicPosition] = 2
			parseHeader(b, head, b.Position)
			b.Magic, b.CRC, b.ComputedCRC, b.Checked = 2, stored, computed, true
		}
		return Item{Batch: *b, Err: batchError(b, ErrBadMagic, "the magic is %d, but the checksum is right for magic 2", magic)}, nil
	}
	if !b.hasValidFormat() {
		return insp.lostFraming(b, head)
	}
	return insp.badChecksum(b, head)
}

// computeChecksum sets the checksum of b's bytes, computed by the rule of magic.
func (insp *inspector) computeChecksum(b *Batch, magic int8) (err error) {
	p, start := checksumRuleOf(magic)
	b.ComputedCRC, err = insp.checksum(p, b.Position+start, b.EndPosition())
	b.Checked = true
	return err
}

// region returns an Item for damaged bytes that aren't treated as a batch.
func region(from, to int64, cause error, detail string, args ...any) Item {
	return Item{Err: regionError(from, to, cause, detail, args...)}
}
