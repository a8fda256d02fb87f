package batchtest

import "math"

// A Damage is a named test case. It makes a damaged copy of an intact file, and says what a checker must report.

// targetBatch selects the batch that most damages change: the fourth data batch with at least two records.
var targetBatch = Data(3)

// half returns the middle of a batch.
func half(size int) int { return size / 2 }

// LogDamages returns damages of logs. They are for segments with at least eight
// uncompressed v2 data batches of two or more records, as [Plain] generates. Strings such as
// "batch-bad-size" are the finding codes with which a checker may report a damage.
func LogDamages() []Damage {
	return concat(framingDamages(), contentDamages(), zeroDamages(), tornDamages(), foreignDamages(), orderDamages())
}

func concat(lists ...[]Damage) []Damage {
	var all []Damage
	for _, l := range lists {
		all = append(all, l...)
	}
	return all
}

func named(name string, d Damage) Damage {
	d.Name = name
	return d
}

// framingDamages change fields that no checksum covers.
func framingDamages() []Damage {
	lost := []string{"batch-bad-size", "batch-crc-mismatch", "log-garbage"}
	size := []string{"batch-bad-size", "log-garbage"}
	magic := []string{"batch-bad-magic"}
	set := func(name string, f Field, v func(int64) int64, codes ...string) Damage {
		const fixCRC = false
		return named(name, SetField(targetBatch, f, fixCRC, v, codes...))
	}
	return []Damage{
		set("length past the end of the file", FieldLength, to(0x7fffff00), size...),
		set("length 2^31-1", FieldLength, to(math.MaxInt32), size...),
		set("length negative", FieldLength, to(-5), size...),
		set("length -2^31", FieldLength, to(math.MinInt32), size...),
		set("length zero", FieldLength, to(0), size...),
		set("length below a v2 header", FieldLength, to(30), lost...),
		set("length one more", FieldLength, plus(1), lost...),
		set("length one less", FieldLength, plus(-1), lost...),
		set("length 200 more", FieldLength, plus(200), lost...),
		set("magic 7", FieldMagic, to(7), magic...),
		set("magic 3", FieldMagic, to(3), magic...),
		set("magic negative", FieldMagic, to(-1), magic...),
		set("magic 1 in place of 2", FieldMagic, to(1), "batch-bad-magic", "batch-crc-mismatch", "record-malformed"),
		set("base offset back", FieldBaseOffset, plus(-40), "offset-not-increasing", "offset-below-base"),
		set("base offset negative", FieldBaseOffset, to(-7), "offset-not-increasing", "offset-below-base"),
		set("base offset past what a segment may hold", FieldBaseOffset, plus(3_000_000_000), "offset-overflow"),
		atAnyPosition(set("base offset ahead by a bit", FieldBaseOffset, plus(1<<20), "offset-not-increasing")),
		atAnyPosition(set("leader epoch from nowhere", FieldLeaderEpoch, to(99), "epoch-unknown", "epoch-decreased")),
	}
}

// atAnyPosition allows a checker to report either of two batches that contradict
// each other.
func atAnyPosition(d Damage) Damage {
	apply := d.Apply
	d.Apply = func(data []byte, l *Layout) ([]byte, Expect) {
		out, what := apply(data, l)
		what.At = -1 // the finding may have any byte position
		return out, what
	}
	return d
}

// contentDamages change what the checksum covers. Some of them correct the checksum. The functions that edit a batch in
// place return the range of its bytes that they may have changed.
func contentDamages() []Damage {
	crc := []string{"batch-crc-mismatch"}
	flip := func(b []byte) { b[len(b)/2] ^= 0x10 }
	staleCRC := func(name string, f Field, v func(int64) int64) Damage {
		const fixCRC = false
		return named(name, SetField(targetBatch, f, fixCRC, v, crc...))
	}
	withFixedCRC := func(name string, f Field, v func(int64) int64, codes ...string) Damage {
		const fixCRC = true
		return named(name, SetField(targetBatch, f, fixCRC, v, codes...))
	}
	count := []string{"batch-count-mismatch", "record-malformed"}
	scramble := func(batch []byte) (int, int) {
		for i := PosRecords; i < len(batch); i++ {
			batch[i] ^= 0x5a
		}
		FixCRC(batch)
		return PosCRC, len(batch)
	}
	return []Damage{
		changeBatch("bit flipped in a payload", targetBatch, crc, func(b []byte) (int, int) { flip(b[PosRecords:]); return PosRecords, len(b) }),
		changeBatch("bit flipped in the first batch", Nth(0), crc, func(b []byte) (int, int) { flip(b[PosRecords:]); return PosRecords, len(b) }),
		changeBatch("last byte of the log", Nth(-1), crc, func(b []byte) (int, int) { b[len(b)-1]++; return len(b) - 1, len(b) }),
		staleCRC("stored checksum changed", FieldCRC, plus(1)),
		staleCRC("stored checksum zero", FieldCRC, to(0)),
		staleCRC("attributes changed", FieldAttributes, plus(1<<4)),
		staleCRC("count changed", FieldCount, plus(1)),
		staleCRC("max timestamp changed", FieldMaxTimestamp, plus(1)),
		staleCRC("producer id changed", FieldProducerID, plus(77)),

		withFixedCRC("count too large, checksum right", FieldCount, plus(3), count...),
		withFixedCRC("count 2^31-1, checksum right", FieldCount, to(math.MaxInt32), count...),
		withFixedCRC("count negative, checksum right", FieldCount, to(-1), count...),
		withFixedCRC("count too small, checksum right", FieldCount, plus(-1), "batch-trailing-bytes", "batch-count-mismatch"),
		withFixedCRC("last offset delta too small, checksum right", FieldLastOffsetDelta, plus(-1), "batch-last-offset-mismatch"),
		withFixedCRC("last offset delta negative, checksum right", FieldLastOffsetDelta, to(-1), "batch-last-offset-mismatch"),
		atAnyPosition(withFixedCRC("last offset delta too large, checksum right", FieldLastOffsetDelta, plus(1), "batch-last-offset-mismatch", "offset-not-increasing")),
		withFixedCRC("unknown codec, checksum right", FieldAttributes, plus(6), "batch-bad-codec"),
		withFixedCRC("codec says gzip, checksum right", FieldAttributes, plus(1), "batch-decompress-failed"),
		withFixedCRC("codec says zstd, checksum right", FieldAttributes, plus(4), "batch-decompress-failed"),
		withFixedCRC("unknown attribute, checksum right", FieldAttributes, plus(1<<9), "batch-unknown-attributes"),
		withFixedCRC("max timestamp too small, checksum right", FieldMaxTimestamp, to(99), "batch-max-timestamp-mismatch"),
		withFixedCRC("max timestamp too large, checksum right", FieldMaxTimestamp, plus(1e12), "batch-max-timestamp-mismatch"),
		changeBatch("payload scrambled, checksum right", targetBatch, []string{"record-malformed", "batch-count-mismatch", "batch-trailing-bytes"}, scramble),
	}
}
