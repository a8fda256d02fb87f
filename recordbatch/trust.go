package recordbatch

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/text/spelled"
)

// When a batch has a wrong checksum or an impossible length, a scan must know where to continue. This file decides
// where the damage ends. The result is either the whole batch with an error, or a region: a range of bytes that isn't
// treated as a batch.

// badChecksum decides whether the length of a batch can be trusted although its
// checksum is wrong. A damaged length may by chance lead to the start of
// another batch, and a damaged batch may have intact ones in the values of its
// records.
func (insp *inspector) badChecksum(b *Batch, head []byte) (Item, error) {
	length := b.Size - LogOverhead
	// If the checksum matches for another length, only the length is damaged.
	trueEnd, err := insp.endByChecksum(b)
	if err != nil {
		return Item{}, err
	}
	if trueEnd >= 0 {
		return region(b.Position, trueEnd, ErrBadSize, "length %s; the checksum is right for length %d", spelled.Number(length), trueEnd-b.Position-LogOverhead), nil
	}
	mismatch, err := insp.describeMismatch(b, head)
	if err != nil {
		return Item{}, err
	}
	damagedBatch := Item{Batch: *b, Err: batchError(b, ErrChecksum, "%s", mismatch)}
	// The usual case: the next batch begins where the length says, so the damage is inside this batch.
	if plausible(b, head) {
		if followed, err := insp.logContinuesAfter(b); err != nil || followed {
			return damagedBatch, err
		}
	}
	// Otherwise search for the next intact batch, and compare its position with the length. If none is found, end is
	// the end of the file.
	garbage := !looksLikeHeader(b, head)
	end, found, err := insp.endOfDamage(b.Position + 1)
	if err != nil {
		return Item{}, err
	}
	if found && end < b.EndPosition() && !garbage {
		return region(b.Position, end, ErrBadSize, "length %s points into later batches", spelled.Number(length)), nil
	}
	// endOfDamage skips batches that are only the value of a record, as in a topic that stores segments. If it has
	// skipped an intact batch at the end of b, the length points into such a value, and can't be trusted.
	inRecord, err := insp.intactAtPosition(b.EndPosition())
	if err != nil {
		return Item{}, err
	}
	inRecord = inRecord && end > b.EndPosition()
	// The length may still be right if the following batches are damaged too, but their headers line up.
	if !inRecord && (!found || end >= b.EndPosition()) {
		if trusted, err := insp.lengthsTrustedFrom(b.EndPosition()); err != nil || trusted {
			return damagedBatch, err
		}
	}
	switch {
	case !found && !inRecord && plausible(b, head): // no intact batch follows that could contradict the length
		return damagedBatch, nil
	case !found:
		return region(b.Position, end, ErrGarbage, "the last %d bytes of the file are not a batch", end-b.Position), nil
	case garbage:
		return region(b.Position, end, ErrGarbage, "%d bytes are not a batch", end-b.Position), nil
	}
	// The header looks real, but nothing confirms its length, so the damage extends to the next intact batch.
	item := region(b.Position, end, ErrChecksum, "%s", mismatch)
	item.Err.Offset = b.Offset
	return item, nil
}

// describeMismatch returns the detail for a batch with a wrong checksum. It has neither of the two checksums, because
// they would give a short value away to whoever reads the message.
func (insp *inspector) describeMismatch(b *Batch, head []byte) (string, error) {
	mismatch := "the stored checksum doesn't match the batch"
	if b.IsLegacy() || b.Size > maxLoaded || !plausible(b, head) {
		return mismatch, nil
	}
	other, err := insp.checksum(crc32IEEE, b.Position+crcStart, b.EndPosition())
	if err == nil && other == b.CRC {
		mismatch += "; " + wrongKindOfChecksum
	}
	return mismatch, err
}

// logContinuesAfter reports whether the log continues where b ends: with a plausible header
// whose offset is larger and possible in this segment, or with the end of the
// file.
func (insp *inspector) logContinuesAfter(b *Batch) (bool, error) {
	if b.EndPosition() == insp.end {
		return true, nil
	}
	next, err := insp.plausibleHeaderAt(b.EndPosition())
	// In a disk image, the rest of a batch may have been overwritten by another file. Only the very next
	// offset shows that the log continues there.
	if hasNextOffset := next.Size > 0 && next.Offset == b.LastOffset()+1; hasNextOffset || insp.image {
		return hasNextOffset, err
	}
	// Size is 0 if there is no plausible header. The offsets of one segment differ by less than 2³¹.
	if err != nil || next.Size == 0 || next.Offset <= b.Offset || next.Offset-b.Offset >= 1<<31 {
		return false, err
	}
	// If bytes of b are missing, its length may by chance lead to a batch that is only the value of a record. end is
	// −1 if the batch there belongs to the log itself.
	end, err := insp.endIfInsideRecord(b.Position, b.EndPosition())
	return end < 0, err
}

// wrongLength classifies a batch whose length can't be right.
func (insp *inspector) wrongLength(b *Batch, detail string) (Item, error) {
	end, err := insp.endByChecksum(b)
	switch {
	case err != nil:
		return Item{}, err
	case end >= 0:
		detail += fmt.Sprintf("; the checksum is right for length %d", end-b.Position-LogOverhead)
	default:
		if end, _, err = insp.endOfDamage(b.Position + 1); err != nil {
			return Item{}, err
		}
	}
	return region(b.Position, end, ErrBadSize, "%s", detail), nil
}

// endByChecksum returns where b ends if only its length is wrong: the checksum must
// match for another length, which differs in one bit or leads to the next
// intact batch. It returns −1 if there is none.
func (insp *inspector) endByChecksum(b *Batch) (int64, error) {
	length := uint32(b.Size - LogOverhead)
	for bit := range 32 {
		probe := *b
		probe.Size = LogOverhead + int64(int32(length^1<<bit))
		if !insp.validLength(&probe) {
			continue
		}
		// Computing the checksum is expensive; usually it is clear that no
		// batch ends there.
		ends, err := insp.batchMayEndAt(probe.EndPosition())
		if err == nil && ends {
			ends, err = insp.checksumMatches(&probe)
		}
		if err != nil || ends {
			return probe.EndPosition(), err
		}
	}
	// No single bit explains it, so try the length that leads to the next intact batch. That is only done up to
	// maxLoaded, the size of the largest batch that a scan holds in memory.
	end, err := insp.nextIntact(b.Position + 1)
	probe := *b
	probe.Size = end - b.Position
	if err != nil || end < 0 || probe.Size == b.Size || probe.Size > maxLoaded || !probe.hasValidFormat() {
		return -1, err
	}
	if matches, err := insp.checksumMatches(&probe); err != nil || matches {
		return end, err
	}
	return -1, nil
}

// batchMayEndAt reports whether the bytes at position could follow a batch.
func (insp *inspector) batchMayEndAt(position int64) (bool, error) {
	var header [maxHeader]byte
	head, err := insp.peek(header[:], position)
	if err != nil || zeros(head) == len(head) || len(head) < minHeader {
		return true, err
	}
	var next Batch
	parseHeader(&next, head, position)
	return looksLikeHeader(&next, head), nil
}

// checksumMatches reports whether the checksum of b is right for its size.
func (insp *inspector) checksumMatches(b *Batch) (bool, error) {
	err := insp.computeChecksum(b, b.Magic)
	return b.CRC == b.ComputedCRC, err
}

// looksLikeHeader is a weaker test than plausible: it ignores the length.
func looksLikeHeader(b *Batch, head []byte) bool {
	probe := *b
	if b.Magic == 2 {
		probe.Size = LogOverhead + minLengthV2
		return plausible(&probe, head)
	}
	// A v0 or v1 header has few fields to test, so an absurdly large offset counts against it too.
	return (b.Magic == 0 || b.Magic == 1) && b.Offset >= 0 &&
		b.Attributes&^(codecMask|logAppendTimeBit) == 0 && b.Codec() <= CodecLZ4 && b.Offset < 1<<56
}

// checksumMatchesAsV2 reports whether the entry has the checksum of a v2 batch (in bytes 17 to 20), although its magic
// isn't 2. Then only the magic is damaged, and b gets that checksum.
func (insp *inspector) checksumMatchesAsV2(b *Batch, head []byte) (bool, error) {
	if b.Size < HeaderSize || len(head) < HeaderSize || b.Magic == 2 {
		return false, nil
	}
	probe := *b
	probe.CRC = uint32(head[17])<<24 | uint32(head[18])<<16 | uint32(head[19])<<8 | uint32(head[20])
	const assumedMagic = 2
	if err := insp.computeChecksum(&probe, assumedMagic); err != nil {
		return false, err
	}
	if probe.CRC != probe.ComputedCRC {
		return false, nil
	}
	b.CRC, b.ComputedCRC, b.Checked = probe.CRC, probe.ComputedCRC, true
	return true, nil
}
