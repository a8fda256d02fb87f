package zoo

import (
	"maps"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The paths of the partition SmallV2 and of its two segments, and the timestamp of its first record.
const (
	Dir0 = "small-0/"
	Seg0 = Dir0 + "00000000000000000000"
	Seg8 = Dir0 + "00000000000000000008"
	At   = int64(1_700_000_000_000)
)

// Small returns SmallV2 as a tree, with changes.
func Small(change func(Tree)) Tree { return Built(SmallV2(), change) }

// Built returns the files of a partition, after change has altered them. change may be nil.
func Built(p *batchtest.Partition, change func(Tree)) Tree {
	t := Tree{}
	for name, data := range p.Build() {
		t[p.Dir()+"/"+name] = data
	}
	if change != nil {
		change(t)
	}
	return t
}

// Of returns a partition of these entries in one segment, with rebuilt indexes.
func Of(entries ...batchtest.Entry) *batchtest.Partition {
	return &batchtest.Partition{Topic: "small", Segments: []*batchtest.Segment{batchtest.NewSegment(0, entries...)}, IndexInterval: -1}
}

// KV returns a batch of one record at an offset.
func KV(base int64) batchtest.Batch {
	return batchtest.NewBatch(base, At+base, batchtest.KV("k", "v"))
}

// LogDir puts a partition's tree into a log directory.
func LogDir(name string, inside Tree, files Tree) Tree {
	t := Tree{name + "/meta.properties": batchtest.MetaProperties(1, "cluster", [16]byte{9, byte(len(name)), name[len(name)-1]})}
	for path, data := range inside {
		t[name+"/"+path] = data
	}
	for path, data := range files {
		t[name+"/"+path] = data
	}
	return t
}

// Merged returns one tree with the files of all.
func Merged(trees ...Tree) Tree {
	all := Tree{}
	for _, t := range trees {
		maps.Copy(all, t)
	}
	return all
}

// SmallV2 returns a partition of two small segments with all files that a
// broker keeps: plain batches, two transactions, one of them aborted, and an
// open one.
func SmallV2() *batchtest.Partition {
	const at = 1_700_000_000_000
	first := batchtest.NewSegment(0,
		batchtest.NewBatch(0, at, batchtest.KV("a", "1"), batchtest.KV("b", "2")),
		batchtest.NewBatch(2, at+10, batchtest.KV("c", "3"), batchtest.KV("d", "4"), batchtest.KV("e", "5")).WithProducer(7, 0, 0).WithAttributes(batchtest.AttrTransactional),
		batchtest.NewBatch(5, at+20, batchtest.KV("f", "6")).WithProducer(8, 1, 0).WithAttributes(batchtest.AttrTransactional),
		batchtest.Marker(6, at+30, 7, 0, false, 3),
		batchtest.Marker(7, at+40, 8, 1, true, 3),
	)
	second := batchtest.NewSegment(8,
		batchtest.NewBatch(8, at+50, batchtest.KV("g", "7"), batchtest.KV("h", "8")).WithProducer(7, 0, 3).WithAttributes(batchtest.AttrTransactional).WithEpoch(1),
		batchtest.NewBatch(10, at+60, batchtest.KV("i", "9")).WithEpoch(1),
	)
	return &batchtest.Partition{Topic: "small", TopicID: [16]byte{1, 2, 3}, Segments: []*batchtest.Segment{first, second}, IndexInterval: -1}
}

// SmallV1 returns one small segment of v1 messages, one of them a wrapper.
func SmallV1() *batchtest.Partition {
	const at = 1_500_000_000_000
	s := batchtest.NewSegment(0,
		batchtest.V1(0, at, []byte("a"), []byte("1")),
		batchtest.NewWrapper(1, batchtest.Gzip, batchtest.Compression{Stored: true},
			batchtest.V1(1, at+10, []byte("b"), []byte("2")), batchtest.V1(2, at+20, []byte("c"), []byte("3"))),
		batchtest.V1(3, at+30, nil, []byte("4")),
		batchtest.V1(4, at+40, []byte("d"), nil),
	)
	return &batchtest.Partition{Topic: "old", Segments: []*batchtest.Segment{s}, IndexInterval: -1}
}

// TransactionalPartition returns a drawn partition of one segment, with the given entries in its .txnindex.
func TransactionalPartition(drawing string, index ...batchtest.AbortedTxn) *batchtest.Partition {
	segments := notation.Parse(drawing).Encode(func(b notation.Batch) batchtest.Batch { return b.Build(1000, batchtest.Record{}) })
	files := map[string][]byte{batchtest.FileName(0, ".txnindex"): batchtest.AppendTxnIndex(nil, index...)}
	return &batchtest.Partition{Topic: "t", Segments: segments, Files: files}
}

// Aborted returns an entry of a .txnindex.
func Aborted(producer, first, last, stable int64) batchtest.AbortedTxn {
	return batchtest.AbortedTxn{ProducerID: producer, FirstOffset: first, LastOffset: last, LastStableOffset: stable}
}

// Table is a partition with the damages that its files can have.
type Table struct {
	Partition *batchtest.Partition
	Damages   []batchtest.Damage
}

// DamageTables returns the tables of batchtest, each with a partition that
// these damages fit.
func DamageTables(seed uint64) []Table {
	dense := batchtest.Transactional()
	dense.Batches = 200 // enough aborted transactions for a table of five entries
	partition := func(profile batchtest.Profile) *batchtest.Partition {
		p := batchtest.GeneratePartition(seed+100, profile, 2)
		p.IndexInterval = -1
		return p
	}
	return []Table{
		{partition(batchtest.Plain()), slices.Concat(batchtest.LogDamages(), batchtest.HostileDamages(), batchtest.BombDamages(1<<20),
			batchtest.IndexDamages(), batchtest.TimeIndexDamages(), batchtest.TextDamages())},
		{partition(dense), slices.Concat(batchtest.TxnIndexDamages(), batchtest.SnapshotDamages())},
	}
}

// Hits returns the segment and the file that a damage is for.
func Hits(p *batchtest.Partition, d batchtest.Damage) (*batchtest.Segment, string) {
	segment := p.Segments[0]
	if strings.Contains(d.Name, "stale tail after") {
		segment = p.Segments[1] // only the newest has one
	}
	switch {
	case d.File == ".snapshot":
		return segment, batchtest.FileName(p.Segments[1].Layout.BaseOffset, d.File)
	case d.File[0] == '.':
		return segment, batchtest.FileName(segment.Layout.BaseOffset, d.File)
	}
	return segment, d.File
}

// Two returns a partition of two segments with the given batches.
func Two(first, second []batchtest.Entry, base int64) *batchtest.Partition {
	return &batchtest.Partition{Topic: "small", IndexInterval: -1, Segments: []*batchtest.Segment{
		batchtest.NewSegment(0, first...), batchtest.NewSegment(base, second...),
	}}
}

// Without removes files of the partition small-0 from a tree.
func Without(t Tree, names ...string) {
	for _, n := range names {
		delete(t, Dir0+n)
	}
}
