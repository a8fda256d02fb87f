package sanity

import (
	"bytes"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func movedTo(offset, wrong int64) step {
	return altered(offset, func(b *batchtest.Batch) { b.BaseOffset = wrong })
}

func lastOffsetDelta(offset int64, delta int32) step {
	return altered(offset, func(b *batchtest.Batch) { b.LastOffsetDelta = delta })
}

func gzipWrapper(magic int8, messages ...batchtest.Message) batchtest.Wrapper {
	return batchtest.NewWrapper(magic, batchtest.Gzip, batchtest.Compression{Stored: true}, messages...)
}

var onlyTheLog = naming("0.log")

func TestGaps(t *testing.T) {
	expect(t, "one offset", "p.pp", "info offset-gap 0.log [1-1]", onlyTheLog)
	expect(t, "two gaps", "p.p.pp", "offset-gap 0.log [1-3] ×2", onlyTheLog)
	expect(t, "at the start of a segment", "pp|.pp", "offset-gap 2.log [2-2]", naming("2.log"))
	expect(t, "in each of two segments", "p.p|p.pp", "offset-gap 0.log [1-1]|offset-gap 3.log [4-4]", stray)
	expect(t, "the topic isn't compacted", "p.pp", "warning offset-gap", onlyTheLog, plainTopic)
	expect(t, "the topic is compacted", "p.pp", "!gap", onlyTheLog, compactedTopic)
	expect(t, "the broker compacts all topics", "p.pp", "!gap", onlyTheLog, withConfig("log.cleanup.policy=compact"))
	expect(t, "a batch was compacted", "p..pp", "!gap", onlyTheLog, lastOffsetDelta(0, 1))
	expect(t, "old formats can't mark an accepted loss", "pp.pp", "info offset-gap", v1At(0), onlyTheLog, plainTopic)
	expect(t, "damage explains it", "pppp", "!gap", onlyTheLog, corrupted(1))
	expect(t, "the offset comes later", "ppppp", "offset-not-increasing|!gap", onlyTheLog, movedTo(1, 2), movedTo(2, 3), movedTo(3, 1))
	expect(t, "a lower offset comes later", "p.ppp", "offset-gap", onlyTheLog, movedTo(4, 0))
	expect(t, "a higher offset comes twice", "p.ppp", "offset-gap", onlyTheLog, movedTo(4, 2))
}

func TestPlaceholderIsAGap(t *testing.T) {
	placeholder := func(offset int64) step {
		return exchanged(offset, batchtest.Raw(evidence.Placeholder("small-0", offset, 0, -1)))
	}
	expect(t, "one lost offset", "ppp", "offset-gap 0.log [1-1]", onlyTheLog, placeholder(1))
	expect(t, "at the end", "p.p", "offset-gap 0.log [1-2]|"+noAlarm, onlyTheLog, placeholder(2), lacking("index", "snapshot"))
}

func TestWrongOffsetsBlameOneBatch(t *testing.T) {
	keepIndexes := func(change step) step {
		return func(s *scene) {
			before := s.build()
			change(s)
			for _, name := range []string{"0.index", "0.timeindex"} {
				withFile(name, before[fullName(name)])(s)
			}
		}
	}
	expect(t, "too high", "pppp", "offset-not-increasing 0.log [1-1] ×1|!index-|!gap", keepIndexes(movedTo(1, 9)))
	expect(t, "the last batch", "ppp", "belongs at offset 2|!index-", keepIndexes(movedTo(2, 66)))
	expect(t, "the header ends too late", "pppp", "batch-last-offset-mismatch|!not-increasing|!index-", keepIndexes(lastOffsetDelta(1, 1)))
	expect(t, "the header ends too early", "pppp", "batch-last-offset-mismatch 0.log [1-1] ×1|!index-", keepIndexes(lastOffsetDelta(1, -1)))
	expect(t, "two separate faults", "pppppp", "[2-2] ×1|[4-4] ×1", onlyTheLog, movedTo(2, 0), movedTo(4, 1))
	expect(t, "a repeated batch", "ppp", "is there twice", onlyTheLog, exchanged(1, zoo.KV(0)))
}

func TestLastBatchAfterAGap(t *testing.T) {
	const code = "offset-not-increasing"
	alone := lacking("index", "snapshot")
	expect(t, "its sequence has no gap", "**", code, movedTo(1, 65), alone, plainTopic)
	expect(t, "it may be compacted", "pp", "!"+code, movedTo(1, 65), alone)
	expect(t, "there are other gaps", "p.pp", "!"+code, movedTo(3, 67), alone, plainTopic)
	expect(t, "another batch was compacted", "p.pp", "!"+code, lastOffsetDelta(0, 1), movedTo(3, 67), alone, plainTopic)
	expect(t, "damage precedes it", "pppp", "!"+code, corrupted(2), alone, plainTopic)
}

func TestOffsetsOfWrappers(t *testing.T) {
	wrapper := exchanged(2, gzipWrapper(1, batchtest.V1(0, zoo.At+2, nil, nil), batchtest.V1(2, zoo.At+2, nil, nil)))
	firstIndexed := withFile("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 2, Position: 34}))
	expect(t, "it overlaps the previous message", "p.p", "offset-not-increasing", asV1, wrapper)
	expect(t, "it isn't decoded", "p..p", noAlarm, asV1, atDepth(Checksums),
		exchanged(3, gzipWrapper(1, batchtest.V1(2, zoo.At+2, nil, nil), batchtest.V1(3, zoo.At+3, nil, nil))), firstIndexed)
}

func TestConsequencesOfDamage(t *testing.T) {
	zeros, junk := make([]byte, 70), bytes.Repeat([]byte{0xee}, 70)
	magic := func(m int8) step { return altered(1, func(b *batchtest.Batch) { b.Magic = &m }) }
	expect(t, "two places", "ppppp", "would delete 2 intact batches|wouldn't get this far", corrupted(1), corrupted(3))
	expect(t, "at the end", "pp", "startup cuts off the unreadable end|!consumers stop", corrupted(1))
	expect(t, "at the end of a closed log", "pp", "consumers stop here, and a broker's recovery truncates the log here; no intact batch follows", cleanShutdown, corrupted(1))
	expect(t, "magic 1", "ppp", "truncates the log here", magic(1))
	expect(t, "magic 3 before other damage", "ppppp", "keeps the batch|would delete 1 intact batch", magic(3), corrupted(3))
	expect(t, "zeros end inside a batch", "pppp", "log-zero-hole 0.log [1-2]|the next 70 bytes are not a batch either|!log-garbage", exchanged(1, batchtest.Raw(zeros)), exchanged(2, batchtest.Raw(junk)))
	expect(t, "garbage after a hole", "ppppp", "log-garbage", exchanged(1, batchtest.Raw(zeros)), exchanged(3, batchtest.Raw(junk)))
	expect(t, "garbage after a wrong checksum", "ppp", "batch-crc-mismatch 0.log [1-2]|!log-garbage", corrupted(1), exchanged(2, batchtest.Raw(junk)))
}

func TestDamageBesideARunningBroker(t *testing.T) {
	expect(t, "in the log dir", "ppp", "error batch-crc-mismatch", running, corrupted(1))
	expect(t, "in a quick check", "ppp", "error batch-crc-mismatch", running, corrupted(1), quickly)
	expect(t, "a torn end in a quick check", "pp", noAlarm, running, extended("0.log", zoo.KV(2).Encode()[:65]), quickly)
}

func TestGapsBesideOtherFaults(t *testing.T) {
	const far = 1 << 32
	expect(t, "before an overflow", "ppp", "offset-overflow|offset-gap", onlyTheLog, movedTo(1, far), movedTo(2, far+1))
	expect(t, "a lone overflow is a wrong base offset", "pp", "offset-overflow 0.log [1-1]|!offset-gap", onlyTheLog, movedTo(1, far))
	expect(t, "one of two gaps is filled later", "p.p.pp", "offset-gap", onlyTheLog, exchanged(5, gBatch(1, 3, zoo.At)))
	expect(t, "the gap is in an earlier segment", "p.p|pp", "offset-gap 0.log", stray, movedTo(4, 1))
	expect(t, "a sequence gap isn't filled", "**p", "sequence-gap", sequence(1, 5), movedTo(2, 1))
	expect(t, "a sequence gap is no gap in the metadata", "**", "!metadata-gap", sequence(1, 5), metadataLog, onlyTheLog)
	expect(t, "after wrong content", "p.pp", "!offset-gap", onlyTheLog, altered(0, func(b *batchtest.Batch) { b.Count = new(int32(2)) }))
	expect(t, "after a mere warning", "p.pp", "offset-gap", onlyTheLog, altered(0, func(b *batchtest.Batch) { b.MaxTimestamp++ }))
	expect(t, "without compaction, it may be a loss", "p|.pp", "warning offset-gap", plainTopic)
	expect(t, "with an unknown policy, it is a note", "p|.pp", noAlarm)
}

func TestFaultsAreCombined(t *testing.T) {
	zeros, junk := batchtest.Raw(make([]byte, 70)), batchtest.Raw(bytes.Repeat([]byte{0xee}, 70))
	expect(t, "adjacent batches", "pppp", "batch-crc-mismatch 0.log [1-2] ×2", corrupted(1), corrupted(2))
	expect(t, "records of one batch", "p", "record-offset-not-increasing 0.log [0-0] ×2", altered(0, func(b *batchtest.Batch) { b.Records = make([]batchtest.Record, 3) }))
	expect(t, "gaps of two kinds", "*.*p", "offset-gap|sequence-gap", sequence(2, 5), onlyTheLog)
	expect(t, "garbage alone", "pp", "log-garbage", exchanged(0, junk))
	expect(t, "a hole in another segment", "pp|ppp", "log-garbage", exchanged(0, zeros), exchanged(3, junk))
}

func TestEndOfThePartition(t *testing.T) {
	expect(t, "a negative last offset delta", "pp", "small-0 [0-1]", lastOffsetDelta(1, -1))
	expect(t, "a placeholder is never misplaced", "p..p", "!not-increasing", plainTopic,
		exchanged(3, batchtest.Raw(evidence.Placeholder("small-0", 3, 0, -1))), withFile("1.snapshot", batchtest.Snapshot()), lacking("4.snapshot"), cleanShutdown, recoveryPoint(2))
}
