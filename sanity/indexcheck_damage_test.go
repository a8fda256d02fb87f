package sanity_test

import (
	"bytes"
	"io"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

// verdicts returns the verdicts on all entries of an index. log is nil if there
// is none.
func verdicts(t testing.TB, data []byte, log *batchtest.Segment, kind indexfile.Kind) (list []indexcheck.Entry, findings []finding.Finding, s indexcheck.Count) {
	t.Helper()
	if log == nil {
		return judge(t, data, nil, 0, 0, kind)
	}
	return judge(t, data, bytes.NewReader(log.Data), int64(len(log.Data)), log.Layout.BaseOffset, kind)
}

type inMemory struct{ io.ReaderAt }

func (inMemory) Close() error { return nil }

// judge checks an index through the check of a segment, like every command.
func judge(t testing.TB, data []byte, log io.ReaderAt, size, base int64, kind indexfile.Kind) (list []indexcheck.Entry, findings []finding.Finding, s indexcheck.Count) {
	t.Helper()
	entry := func(suffix string) *logdir.Entry {
		name := batchtest.FileName(base, suffix)
		return &logdir.Entry{Name: name, Path: filepath.Join("none", "memory-0", name), ParsedName: logdir.ParseName(name)}
	}
	segment := logdir.Segment{BaseOffset: base}
	index := entry(kind.Suffix())
	switch kind {
	case indexfile.Offset:
		segment.Index = index
	case indexfile.Time:
		segment.TimeIndex = index
	default:
		segment.TxnIndex = index
	}
	if log != nil {
		segment.Log = entry(".log")
	}
	open := func(path string) (logdir.Opened, int64, error) {
		if path == index.Path {
			return inMemory{bytes.NewReader(data)}, int64(len(data)), nil
		}
		return inMemory{log}, size, nil
	}
	p := &logdir.Partition{Path: filepath.Dir(index.Path)}
	opened := store.Of(t.Context(), []*logdir.Target{{Path: p.Path, Partition: p}}, store.Options{Open: open})
	x, err := sanity.In(opened).CheckSegment(t.Context(), opened.Targets()[0].Partition, &segment, 1)
	if err != nil {
		t.Fatal(err)
	}
	var judge indexcheck.Checker
	switch kind {
	case indexfile.Offset:
		judge = x.Offsets
	case indexfile.Time:
		judge = x.Times
	default:
		judge = x.Txns
	}
	s = judge.Count()
	for slot := range s.Entries {
		list = append(list, judge.Entry(slot))
	}
	for _, f := range x.Findings {
		if f.Severity > finding.Info {
			findings = append(findings, f)
		}
	}
	return list, findings, s
}

// However many entries are wrong, the number of findings is limited, and they
// include all of the entries in their counts.
func TestFindingsAreFew(t *testing.T) {
	segment := batchtest.NewSegment(0)
	for i := range int64(100) {
		segment.Add(batchtest.NewBatch(i, 1000, batchtest.KV("k", "v")))
	}
	random := rand.New(rand.NewPCG(5, 6))
	for _, kind := range []indexfile.Kind{indexfile.Offset, indexfile.Time, indexfile.Txn} {
		data := make([]byte, 20000*kind.EntrySize())
		for i := range data {
			data[i] = byte(random.Uint32())
		}
		list, findings, s := verdicts(t, data, segment, kind)
		codes, counted := map[finding.Code]int{}, 0
		for _, f := range findings {
			codes[f.Code]++
			count, lastSlot := int(f.Count()), int(f.LastSlot())
			counted += count
			if list[f.Slot].Code != f.Code || list[lastSlot].Code != f.Code || f.EndPosition != int64((lastSlot+1)*kind.EntrySize()) {
				t.Errorf("%v: slots %d to %d end at position %d and aren't both %s", kind, f.Slot, lastSlot, f.EndPosition, f.Code)
			}
			if folded := count > 1; folded != strings.Contains(f.Message, "; "+text.Number(count-1)+" more entr") {
				t.Errorf("%v: %d faults in slots %d to %d: %s", kind, count, f.Slot, lastSlot, f.Message)
			}
		}
		for code, n := range codes {
			if n > finding.MostOfCode {
				t.Errorf("%v: %d findings of %s", kind, n, code)
			}
		}
		if counted != s.Wrong || s.Wrong < 10000 {
			t.Errorf("%v: %d faults in the findings, %d false entries", kind, counted, s.Wrong)
		}
	}
}

// aborted returns a segment with six aborted transactions.
func aborted() (*batchtest.Segment, []byte) {
	s := batchtest.NewSegment(50)
	var p batchtest.Producers
	for i := range int64(6) {
		at := 50 + 3*i
		s.Add(batchtest.NewBatch(at, 1000, batchtest.Record{}, batchtest.Record{OffsetDelta: 1}).WithProducer(7, 0, int32(2*i)).WithAttributes(batchtest.AttrTransactional),
			batchtest.Marker(at+2, 1000, 7, 0, false, 1))
	}
	for b := range s.Layout.All() {
		p.Append(b)
	}
	return s, batchtest.AppendTxnIndex(nil, p.Aborted...)
}

// Every damage that makes an entry wrong is found at its slot, with a suitable
// code. Legal entries are never reported as wrong.
func TestDamagedEntriesAreFalse(t *testing.T) {
	plain := batchtest.Generate(3, batchtest.Plain())
	index, times := plain.Layout.RebuiltIndexes(0)
	txns, txnIndex := aborted()
	for _, c := range []struct {
		kind    indexfile.Kind
		segment *batchtest.Segment
		data    []byte
		damages []batchtest.Damage
	}{
		{indexfile.Offset, plain, batchtest.AppendIndex(nil, 0, index...), batchtest.IndexDamages()},
		{indexfile.Time, plain, batchtest.AppendTimeIndex(nil, 0, times...), batchtest.TimeIndexDamages()},
		{indexfile.Txn, txns, txnIndex, batchtest.TxnIndexDamages()},
	} {
		list, findings, s := verdicts(t, c.data, c.segment, c.kind)
		if s.Right != len(list) || len(list) < 5 || len(findings) > 0 {
			t.Fatalf("%v: the sound index: %+v, %v", c.kind, s, findings)
		}
		for _, d := range c.damages {
			out, what := d.Apply(c.data, &c.segment.Layout)
			list, findings, s := verdicts(t, out, c.segment, c.kind)
			// A check of entries doesn't concern itself with bytes that aren't
			// entries, or with what only producers or a rebuild know.
			if what.Slot < 0 || what.Slot >= len(list) {
				if s.Wrong > 0 {
					t.Errorf("%v, %s: %v", c.kind, d.Name, findings)
				}
				continue
			}
			serious := slices.ContainsFunc(what.Codes, func(code string) bool {
				return finding.Code(code).Severity() == finding.Error && code != string(sizeCode(c.kind))
			})
			if serious != (s.Wrong > 0) {
				t.Errorf("%v, %s: %d wrong, codes %v", c.kind, d.Name, s.Wrong, what.Codes)
			}
			for _, f := range findings {
				// If an entry replaces another one, the other one's marker has
				// no entry.
				if !slices.Contains(what.Codes, string(f.Code)) && f.Code != finding.TxnIndexEntryMissing && f.Code != finding.IndexNotIncreasing && f.Code != finding.TimeIndexNotIncreasing {
					t.Errorf("%v, %s: slot %d: %s: %s, expected %v", c.kind, d.Name, f.Slot, f.Code, f.Message, what.Codes)
				}
			}
		}
	}
}

func sizeCode(kind indexfile.Kind) finding.Code {
	return map[indexfile.Kind]finding.Code{indexfile.Offset: finding.IndexSize, indexfile.Time: finding.TimeIndexSize, indexfile.Txn: finding.TxnIndexSize}[kind]
}

// After a truncation, old entries remain in a file that is never trimmed. They
// are stale. But if an entry was due since then, they are damage.
func TestStaleTails(t *testing.T) {
	s := batchtest.Generate(5, batchtest.Plain())
	entries, times := s.Layout.RebuiltIndexes(500)
	end := int64(len(s.Data))
	stale := batchtest.IndexEntry{Offset: s.Layout.NextOffset() + 3, Position: end + 40}
	staleTime := batchtest.TimeEntry{Timestamp: times[0].Timestamp, Offset: times[0].Offset}
	for _, test := range []struct {
		name string
		data []byte
		kind indexfile.Kind
		want indexcheck.EntryStatus
	}{
		{"offsets", batchtest.Preallocate(batchtest.AppendIndex(nil, 0, append(slices.Clone(entries), stale)...), 8, 4096), indexfile.Offset, indexcheck.Stale},
		{"offsets of a trimmed file", batchtest.AppendIndex(nil, 0, append(slices.Clone(entries), stale)...), indexfile.Offset, indexcheck.Wrong},
		{"times", batchtest.Preallocate(batchtest.AppendTimeIndex(nil, 0, append(slices.Clone(times), staleTime)...), 12, 4096), indexfile.Time, indexcheck.Stale},
		{"times of a trimmed file", batchtest.AppendTimeIndex(nil, 0, append(slices.Clone(times), staleTime)...), indexfile.Time, indexcheck.Wrong},
	} {
		list, _, _ := verdicts(t, test.data, s, test.kind)
		if got := list[len(list)-1].Status; got != test.want || list[len(list)-2].Status != indexcheck.Right {
			t.Errorf("%s: verdict %d, want %d", test.name, got, test.want)
		}
	}

	// A log of 16 KiB batches: an entry is due long before its end.
	large := batchtest.NewSegment(0)
	for i := range int64(20) {
		large.Add(batchtest.NewBatch(i, 1000+i, batchtest.Record{Value: make([]byte, 16<<10)}))
	}
	written := batchtest.Preallocate(batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 99, Position: 999_999}), 8, 4096)
	if list, _, _ := verdicts(t, written, large, indexfile.Offset); list[0].Status != indexcheck.Wrong {
		t.Errorf("an index that was written over: %+v", list)
	}
}

// Without a log no entry is reported as right, and only those that are
// impossible in any log are reported as wrong.
func TestWithoutLog(t *testing.T) {
	s := batchtest.Generate(3, batchtest.Plain())
	entries, times := s.Layout.RebuiltIndexes(0)
	for kind, data := range map[indexfile.Kind][]byte{
		indexfile.Offset: batchtest.AppendIndex(nil, 0, entries...), indexfile.Time: batchtest.AppendTimeIndex(nil, 0, times...),
	} {
		size := kind.EntrySize()
		if _, _, sum := verdicts(t, data, nil, kind); sum.Unchecked != sum.Entries {
			t.Errorf("%v: %+v", kind, sum)
		}
		swapped := slices.Concat(data[size:2*size], data[:size], data[2*size:])
		if _, findings, sum := verdicts(t, swapped, nil, kind); sum.Wrong != 1 || len(findings) != 1 || findings[0].Slot != 1 {
			t.Errorf("%v: swapped: %+v, %v", kind, sum, findings)
		}
	}
}

// Entries that point into a damaged part of the log can't be checked; those
// after it can.
func TestDamagedLogLeavesEntriesUnjudged(t *testing.T) {
	s := batchtest.Generate(3, batchtest.Plain())
	entries, _ := s.Layout.RebuiltIndexes(0)
	data := slices.Clone(s.Data)
	hit := s.Layout.Batches[10]
	copy(data[hit.Position+8:], []byte{0xff, 0xff, 0xff, 0xff}) // its length
	list, findings, sum := judge(t, batchtest.AppendIndex(nil, 0, entries...), bytes.NewReader(data), int64(len(data)), 0, indexfile.Offset)
	if sum.Unchecked != 1 || sum.Wrong != 0 || len(findings) != 0 {
		t.Errorf("%+v, %v", sum, findings)
	}
	for i, e := range entries {
		if want := e.Position != hit.Position; (list[i].Status == indexcheck.Right) != want {
			t.Errorf("slot %d at %d: %+v", i, e.Position, list[i])
		}
	}
}

// Many consecutive wrong entries are one finding.
func TestRunsAreOneFinding(t *testing.T) {
	s := batchtest.Generate(3, batchtest.Plain())
	entries, _ := s.Layout.RebuiltIndexes(0)
	for i := 3; i < 9; i++ {
		entries[i].Position += 3
	}
	_, findings, _ := verdicts(t, batchtest.AppendIndex(nil, 0, entries...), s, indexfile.Offset)
	if len(findings) != 1 || findings[0].Slot != 3 || findings[0].EndPosition != 72 || findings[0].Detail.Count != 6 || findings[0].Detail.LastSlot != 8 {
		t.Errorf("%+v", findings)
	}
}

// Any bytes can be checked, and every entry is counted once.
func FuzzJudge(f *testing.F) {
	profile := batchtest.Plain()
	profile.Batches, profile.MaxRecords = 6, 2
	s := batchtest.Generate(3, profile)
	entries, times := s.Layout.RebuiltIndexes(0)
	f.Add(s.Data, batchtest.AppendIndex(nil, 0, entries...))
	f.Add(s.Data, batchtest.AppendTimeIndex(nil, 0, times...))
	txns, txnIndex := aborted()
	f.Add(txns.Data, txnIndex)
	f.Fuzz(func(t *testing.T, log, index []byte) {
		for _, kind := range []indexfile.Kind{indexfile.Offset, indexfile.Time, indexfile.Txn} {
			for _, l := range []io.ReaderAt{nil, bytes.NewReader(log)} {
				list, findings, sum := judge(t, index, l, int64(len(log)), 0, kind)
				findings = slices.DeleteFunc(findings, func(f finding.Finding) bool { return f.Slot < 0 })
				if sum.Entries != len(list) || sum.Right+sum.Wrong+sum.Stale+sum.Unchecked != len(list) || sum.Wrong < len(findings) {
					t.Fatalf("%v: %d entries: %+v, %d findings", kind, len(list), sum, len(findings))
				}
				if l == nil && sum.Right+sum.Stale > 0 {
					t.Fatalf("%v: judged without a log: %+v", kind, sum)
				}
			}
		}
	})
}

func BenchmarkOffsets(b *testing.B) {
	log := batchtest.Uniform(256<<20, 16<<10, batchtest.Codec(0))
	entries, _ := log.RebuiltIndexes(4096)
	data := batchtest.AppendIndex(nil, 0, entries...)
	b.SetBytes(log.Size())
	b.ReportAllocs()
	for b.Loop() {
		if _, _, s := judge(b, data, log, log.Size(), 0, indexfile.Offset); s.Right != len(entries) {
			b.Fatalf("%+v", s)
		}
	}
}
