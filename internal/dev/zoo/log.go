package zoo

import (
	"bytes"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func withProducer(b batchtest.Batch, epoch int16, sequence int32) batchtest.Batch {
	return b.WithProducer(7, epoch, sequence)
}

func logExhibits() []Exhibit {
	type list = []batchtest.Entry
	noEpochs := func(t Tree) { Without(t, "leader-epoch-checkpoint") }
	size := func(e batchtest.Entry) int64 { return int64(len(e.Append(nil))) }
	one := size(KV(0))
	open := withProducer(KV(1), 0, 0).WithAttributes(batchtest.AttrTransactional)
	return []Exhibit{
		{Code: finding.EpochDecreased, Name: "falls", Tree: Built(Of(KV(0).WithEpoch(3), KV(1).WithEpoch(1), KV(2).WithEpoch(3)), noEpochs),
			File: Seg0 + ".log", Position: one, Slot: -1, Severity: finding.Warning, Quiet: true},
		{Code: finding.EpochDecreased, Name: "rises and falls back", Tree: Built(Of(KV(0), KV(1).WithEpoch(5), KV(2)), noEpochs),
			File: Seg0 + ".log", Position: one, Slot: -1, Severity: finding.Warning, Quiet: true},
		{Code: finding.EpochDecreased, Name: "falls in the next segment", Tree: Built(Two(list{KV(0).WithEpoch(4)}, list{KV(1).WithEpoch(2), KV(2).WithEpoch(4)}, 1), noEpochs),
			File: Dir0 + "00000000000000000001.log", Position: 0, Slot: -1, Severity: finding.Warning, Quiet: true},

		{Code: finding.LogTooLarge, Name: "zeros", Tree: Built(Of(KV(0)), nil), Sizes: map[string]int64{Seg0 + ".log": 1 << 31},
			File: Seg0 + ".log", Position: 1<<31 - 1, Slot: -1, Severity: finding.Error},
		{Code: finding.LogTooLarge, Name: "older segment", Tree: Built(Two(list{KV(0)}, list{KV(1)}, 1), nil), Sizes: map[string]int64{Seg0 + ".log": 3 << 30},
			File: Seg0 + ".log", Position: 1<<31 - 1, Slot: -1, Severity: finding.Error},
		{Code: finding.LogTooLarge, Name: "no batch", Tree: Built(Of(), nil), Sizes: map[string]int64{Seg0 + ".log": 1<<31 + 1},
			File: Seg0 + ".log", Position: 1<<31 - 1, Slot: -1, Severity: finding.Error},

		{Code: finding.OffsetBelowBase, Name: "first batch", Tree: Built(Of(KV(0), KV(1)), func(t Tree) {
			Without(t, "00000000000000000000.index", "00000000000000000000.timeindex", "00000000000000000002.snapshot")
			t[Dir0+"00000000000000000005.log"] = t[Seg0+".log"]
			delete(t, Seg0+".log")
		}), File: Dir0 + "00000000000000000005.log", Position: 0, Slot: -1, Severity: finding.Error},
		{Code: finding.OffsetBelowBase, Name: "negative", Tree: Built(Of(KV(0), KV(-7), KV(1)), nil), File: Seg0 + ".log", Position: one, Slot: -1, Severity: finding.Error},
		{Code: finding.OffsetBelowBase, Name: "second segment", Tree: Built(Two(list{KV(0), KV(1)}, list{KV(1), KV(2)}, 2), nil),
			File: Dir0 + "00000000000000000002.log", Position: 0, Slot: -1, Severity: finding.Error},

		{Code: finding.OffsetOverlapsNextSegment, Name: "by one", Tree: Built(Two(list{KV(0), KV(1), KV(2)}, list{KV(3)}, 2), nil),
			File: Seg0 + ".log", Position: 2 * one, Slot: -1, Severity: finding.Error},
		{Code: finding.OffsetOverlapsNextSegment, Name: "all", Tree: Built(Two(list{KV(5), KV(6)}, list{KV(7)}, 3), nil),
			File: Seg0 + ".log", Position: 0, Slot: -1, Severity: finding.Error},
		{Code: finding.OffsetOverlapsNextSegment, Name: "within a batch", Tree: Built(Two(list{batchtest.NewBatch(0, At, batchtest.KV("a", ""), batchtest.KV("b", ""), batchtest.KV("c", ""))}, list{KV(3)}, 2), nil),
			File: Seg0 + ".log", Position: 0, Slot: -1, Severity: finding.Error},

		{Code: finding.OffsetGap, Name: "one offset", Tree: Built(Of(KV(0), KV(2)), nil), File: Seg0 + ".log", Position: one, Slot: -1, Severity: finding.Info, Quiet: true},
		{Code: finding.OffsetGap, Name: "policy delete", Policy: evidence.PolicyDelete, Tree: Built(Of(KV(0), KV(2)), nil), File: Seg0 + ".log", Position: one, Slot: -1, Severity: finding.Warning, Quiet: true},
		{Code: finding.OffsetGap, Name: "between segments", Tree: Built(Two(list{KV(0)}, list{KV(5)}, 5), nil), File: Dir0 + "00000000000000000005.log", Position: 0, Slot: -1, Severity: finding.Warning, Quiet: true},

		{Code: finding.ProducerEpochDecreased, Name: "data", Tree: Built(Of(withProducer(KV(0), 5, 0), withProducer(KV(1), 4, 0)), nil),
			File: Seg0 + ".log", Position: one, Slot: -1, Severity: finding.Warning},
		{Code: finding.ProducerEpochDecreased, Name: "marker", Tree: Built(Of(withProducer(KV(0), 5, 0).WithAttributes(batchtest.AttrTransactional), batchtest.Marker(1, At, 7, 4, true, 0)), nil),
			File: Seg0 + ".log", Position: one, Slot: -1, Severity: finding.Warning},
		{Code: finding.ProducerEpochDecreased, Name: "next segment", Tree: Built(Two(list{withProducer(KV(0), 2, 0)}, list{withProducer(KV(1), 1, 1)}, 1), nil),
			File: Dir0 + "00000000000000000001.log", Position: 0, Slot: -1, Severity: finding.Warning},

		{Code: finding.SequenceGap, Name: "one missing", Tree: Built(Of(withProducer(KV(0), 0, 0), withProducer(KV(1), 0, 2)), nil), File: Seg0 + ".log", Position: one, Slot: -1, Severity: finding.Info, Quiet: true},
		{Code: finding.SequenceGap, Name: "policy delete", Policy: evidence.PolicyDelete, Tree: Built(Of(withProducer(KV(0), 0, 0), withProducer(KV(1), 0, 9)), nil), File: Seg0 + ".log", Position: one, Slot: -1, Severity: finding.Warning, Quiet: true},
		{Code: finding.SequenceGap, Name: "over the wrap", Tree: Built(Of(withProducer(KV(0), 0, 1<<31-1), withProducer(KV(1), 0, 1)), nil), File: Seg0 + ".log", Position: one, Slot: -1, Severity: finding.Info, Quiet: true},
		{Code: finding.SequenceRepeated, Name: "twice", Tree: Built(Of(withProducer(KV(0), 0, 0), withProducer(KV(1), 0, 0)), nil), File: Seg0 + ".log", Position: one, Slot: -1, Severity: finding.Info, Quiet: true},
		{Code: finding.SequenceRepeated, Name: "restart", Policy: evidence.PolicyDelete, Tree: Built(Of(withProducer(KV(0), 0, 40), withProducer(KV(1), 0, 0)), nil), File: Seg0 + ".log", Position: one, Slot: -1, Severity: finding.Warning, Quiet: true},
		{Code: finding.SequenceRepeated, Name: "later", Tree: Built(Of(withProducer(KV(0), 0, 3), KV(1), withProducer(KV(2), 0, 2)), nil), File: Seg0 + ".log", Position: one * 2, Slot: -1, Severity: finding.Info, Quiet: true},

		{Code: finding.TransactionOpen, Name: "no marker", Tree: Built(Of(KV(0), open), nil), File: Seg0 + ".log", Position: one, Slot: -1, Severity: finding.Info, Quiet: true},
		{Code: finding.TransactionOpen, Name: "marker of another", Tree: Built(Of(open, batchtest.Marker(2, At, 8, 0, true, 0)), nil), File: Seg0 + ".log", Position: 0, Slot: -1, Severity: finding.Info, Quiet: true},
		{Code: finding.TransactionOpen, Name: "begun again", Tree: Small(nil), File: Seg8 + ".log", Position: 0, Slot: -1, Severity: finding.Info, Quiet: true},

		// With a running broker, at most an info. Without one, it depends on
		// the segment.
		{Code: finding.LogTornTail, Name: "newest, in a copy", Tree: Small(func(t Tree) { t[Seg8+".log"] = t[Seg8+".log"][:len(t[Seg8+".log"])-3] }), File: Seg8 + ".log",
			Position: size(batchtest.NewBatch(8, At, batchtest.KV("g", "7"), batchtest.KV("h", "8"))), Slot: -1, Severity: finding.Error, Quiet: true},
		{Code: finding.LogTornTail, Name: "newest, after a crash", Targets: []string{"data"}, Tree: LogDir("data", Small(func(t Tree) { t[Seg8+".log"] = t[Seg8+".log"][:len(t[Seg8+".log"])-3] }), Tree{".lock": nil}),
			Position: size(batchtest.NewBatch(8, At, batchtest.KV("g", "7"), batchtest.KV("h", "8"))), Slot: -1, Severity: finding.Warning, Quiet: true},
		{Code: finding.LogTornTail, Name: "newest, closed cleanly", Targets: []string{"data"}, Tree: LogDir("data", Small(func(t Tree) { t[Seg8+".log"] = t[Seg8+".log"][:len(t[Seg8+".log"])-3] }), Tree{".kafka_cleanshutdown": nil}),
			Position: size(batchtest.NewBatch(8, At, batchtest.KV("g", "7"), batchtest.KV("h", "8"))), Slot: -1, Severity: finding.Error, Quiet: true},
		{Code: finding.LogTornTail, Name: "older", Tree: Small(func(t Tree) { t[Seg0+".log"] = t[Seg0+".log"][:len(t[Seg0+".log"])-3] }), File: Seg0 + ".log",
			Position: int64(len(SmallV2().Segments[0].Data)) - size(batchtest.Marker(7, At, 8, 1, true, 3)), Slot: -1, Severity: finding.Error, Quiet: true},
		{Code: finding.LogZeroTail, Name: "newest", Tree: Small(func(t Tree) { t[Seg8+".log"] = append(bytes.Clone(t[Seg8+".log"]), make([]byte, 500)...) }), File: Seg8 + ".log",
			Position: int64(len(SmallV2().Segments[1].Data)), Slot: -1, Severity: finding.Warning, Quiet: true},
		{Code: finding.LogZeroTail, Name: "older", Tree: Small(func(t Tree) { t[Seg0+".log"] = append(bytes.Clone(t[Seg0+".log"]), make([]byte, 500)...) }), File: Seg0 + ".log",
			Position: int64(len(SmallV2().Segments[0].Data)), Slot: -1, Severity: finding.Error, Quiet: true},
		{Code: finding.LogZeroTail, Name: "nothing but zeros", Tree: Tree{Seg0 + ".log": make([]byte, 500), Seg0 + ".index": nil, Seg0 + ".timeindex": nil}, File: Seg0 + ".log",
			Position: 0, Slot: -1, Severity: finding.Warning, Quiet: true},
	}
}
