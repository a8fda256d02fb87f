package rebuild_test

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

func release(t *testing.T, name string) rebuild.Version {
	version, err := sanity.ParseVersion(name)
	if err != nil {
		t.Fatal(err)
	}
	return version
}

// logWithOffsets returns a log with one batch at each offset.
func logWithOffsets(offsets ...int64) (log []byte) {
	for _, offset := range offsets {
		log = batchtest.NewBatch(offset, firstTimestamp+offset, batchtest.KV("k", "v")).Append(log)
	}
	return log
}

func TestEachLogIsReadOnce(t *testing.T) {
	for _, c := range []struct {
		name    string
		log     string
		removed []string
		// twice are the segments that were read before their transactions were known to matter.
		twice []int
	}{
		{name: "no producers", log: "aa|aa"},
		{name: "idempotent producers", log: "**|**"},
		{name: "one segment with a transaction", log: "A+"},
		{name: "a .txnindex shows transactions", log: "AA|-A|+", removed: []string{"*.snapshot"}},
		{name: "transactions appear later", log: "aa|AA|+A|+", twice: []int{1}},
	} {
		b := draw(t, c.log)
		b.remove(c.removed...)
		var want int64
		for _, s := range b.partition.Segments {
			want += s.Layout.Size
		}
		for _, i := range c.twice {
			want += b.partition.Segments[i].Layout.Size
		}
		if got := b.bytesRead(rebuild.Options{Fit: true, Workers: 1}); got != want {
			t.Errorf("%s: read %d bytes, want %d", c.name, got, want)
		}
	}
}

func TestVerifyReadsTheLogAgain(t *testing.T) {
	b := draw(t, "aaaa")
	plain := b.bytesRead(rebuild.Options{OutDir: t.TempDir()})
	if verified := b.bytesRead(rebuild.Options{OutDir: t.TempDir(), Verify: true}); verified <= plain {
		t.Errorf("read %d bytes with Verify, and %d without", verified, plain)
	}
}

func TestDryRunYieldsAPlanBeforeItReadsTheNextLog(t *testing.T) {
	opened := 0
	o := rebuild.Options{Reading: func(r io.ReaderAt) io.ReaderAt {
		opened++
		return r
	}}
	for range rebuild.Paths(t.Context(), []string{draw(t, "A-|a|a").root}, o) {
		break
	}
	if opened != 1 {
		t.Errorf("opened %d logs", opened)
	}
}

func TestFirstMisplacedOffsetIsReported(t *testing.T) {
	misplaced := logWithOffsets(0, 1, 66, 3, 4, 5)
	for _, c := range []struct {
		name      string
		log       []byte
		wantFault bool
	}{
		{"offsets in order", logWithOffsets(0, 1, 2, 3, 4, 5), false},
		{"a flipped bit in an offset", misplaced, true},
		{"the same in a log at which recovery stops", misplaced[:len(misplaced)-1], true},
		{"offsets in order in such a log", logWithOffsets(0, 1, 2, 3, 4, 5)[:len(misplaced)-1], false},
	} {
		b := draw(t, "aaaaaa")
		b.write(b.file(0, ".log"), c.log)
		fault := b.plans(rebuild.Options{Interval: 4096})[0].OffsetFault
		if (fault != nil) != c.wantFault {
			t.Errorf("%s: got %v", c.name, fault)
		}
		if fault != nil && fault.Position != int64(len(logWithOffsets(0, 1))) {
			t.Errorf("%s: at position %d", c.name, fault.Position)
		}
	}
}

// OffsetIndex.append throws if an offset is not larger than the previous entry.
func TestPrefixEndsWhereRecoveryThrows(t *testing.T) {
	b := draw(t, "aaa")
	o := rebuild.Options{Interval: 100, Prefix: true, Content: true}
	b.write(b.file(0, ".log"), logWithOffsets(0, 1, 2, 3))
	want := b.mustRebuild(o)[0]
	b.appendTo(b.file(0, ".log"), logWithOffsets(1))
	got := b.mustRebuild(o)[0]
	if got.Damage == nil || got.Damage.Thrown == nil || got.Damage.Position != want.LogBytes {
		t.Fatalf("got %+v", got.Damage)
	}
	if !strings.HasSuffix(got.Damage.Thrown.Class, ".InvalidOffsetException") {
		t.Errorf("got the exception %v", got.Damage.Thrown)
	}
	if !strings.HasSuffix(got.Damage.String(), "a broker's recovery empties the segment") {
		t.Errorf("the consequence is missing: %v", got.Damage)
	}
	for i, x := range got.Files {
		if x.SHA256 != want.Files[i].SHA256 {
			t.Errorf("%s: got %x, want %x", x.File, x.Content(), want.Files[i].Content())
		}
	}
}

func TestNoTransactionIndexWithoutAnAbortedTransaction(t *testing.T) {
	b := draw(t, "A+")
	for _, version := range []string{"4.0", "0.10.2"} {
		o := rebuild.Options{Version: release(t, version), Kinds: []indexfile.Kind{indexfile.Txn}, Prefix: true}
		if got := filesThat(b.mustRebuild(o), arePlanned); got != "" {
			t.Errorf("Kafka %s: got %q", version, got)
		}
	}
}

func TestReleasesWithoutProducersIgnoreSnapshots(t *testing.T) {
	old := batchtest.NewSegment(5, batchtest.V1(5, 1, nil, []byte("v")))
	b := brokerWith(t, true, &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{old}})
	b.startLogAt(0)
	b.spoil(b.file(0, ".snapshot"))
	plans := b.mustRebuild(rebuild.Options{Version: release(t, "0.10.2"), Snapshots: true, Kinds: []indexfile.Kind{indexfile.Offset}})
	if len(plans) != 1 || len(notesOf(plans)) > 0 || filesThat(plans, arePlanned) != "5.index" {
		t.Errorf("got %d plans, with the notes %q", len(plans), notesOf(plans))
	}
}

func TestOversizedOldIndexIsNotLoadedOrReplaced(t *testing.T) {
	b := draw(t, "aaa")
	f, err := os.OpenFile(b.file(0, ".index"), os.O_WRONLY, 0)
	b.must(err)
	_, err = f.WriteAt([]byte{0, 0, 0, 2, 0, 0, 0, 1}, 64<<20)
	b.must(errors.Join(err, f.Close()))
	plan := b.plans(rebuild.Options{SkipOldHashes: true, InPlace: true})[0]
	if x := plan.Files[0]; x.Diff != nil || plan.Err == nil || x.Written != "" {
		t.Errorf("got %+v, and the error %v", x, plan.Err)
	}
}

// An io.ReaderAt may return io.EOF together with the last bytes.
func TestVerifyAcceptsAnEarlyEndOfFile(t *testing.T) {
	b := draw(t, "aaaa")
	b.mustRebuild(rebuild.Options{OutDir: t.TempDir(), Verify: true, Reading: func(r io.ReaderAt) io.ReaderAt {
		return readerFunc(func(p []byte, position int64) (int, error) {
			n, err := r.ReadAt(p, position)
			if position+int64(n) == b.partition.Segments[0].Layout.Size {
				err = io.EOF
			}
			return n, err
		})
	}})
}
