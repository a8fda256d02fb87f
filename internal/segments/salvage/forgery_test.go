package salvage

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// original is a log as written by brokers.
type original struct {
	name    string
	data    []byte
	records map[string]bool
}

// originals returns logs of all kinds: uncompressed, with all codecs, of old
// formats, and of a topic that stores the segments of another one.
func originals() []original {
	random := rand.New(rand.NewPCG(1, 2))
	batch := func(offset int64, n int, value func(i int) string) batchtest.Batch {
		records := make([]batchtest.Record, n)
		for i := range records {
			records[i] = batchtest.KV(fmt.Sprint("key-", random.IntN(50)), value(i))
			records[i].TimestampDelta = int64(i)
		}
		return batchtest.NewBatch(offset, 1_700_000_000_000+offset, records...).WithProducer(5, 0, int32(offset))
	}
	text := func(int) string { return strings.Repeat(fmt.Sprintf("%x ", random.Uint32()), 1+random.IntN(9)) }
	var plain, codecs, segments, legacy []batchtest.Entry
	for i := range int64(12) {
		plain = append(plain, batch(20*i, 20, text))
		codecs = append(codecs, batch(20*i, 20, text).WithCodec(batchtest.Codec(i%5), batchtest.Compression{}))
		// The stored segments have the offsets that come next.
		var stored []byte
		for k := range int64(3) {
			stored = batch(4*i+4+k, 1+random.IntN(3), func(int) string { return "stored " + text(0) }).Append(stored)
		}
		segments = append(segments, batch(4*i, 4, func(i int) string {
			if i == 1 {
				return string(stored)
			}
			return text(0)
		}))
	}
	old := batchtest.Generate(3, batchtest.Legacy())
	for i := range min(40, len(old.Layout.Batches)) {
		legacy = append(legacy, batchtest.Raw(old.Layout.Bytes(old.Data, i)))
	}
	var all []original
	for i, entries := range [][]batchtest.Entry{plain, codecs, legacy, segments} {
		o := original{name: []string{"uncompressed", "all codecs", "old formats", "stored segments"}[i]}
		for _, e := range entries {
			o.data = e.Append(o.data)
		}
		o.records = make(map[string]bool)
		for _, r := range recordsIn(o.data) {
			o.records[r.content] = true
		}
		all = append(all, o)
	}
	return all
}

type recordIn struct {
	offset  int64
	content string
}

// recordsIn returns the records of all batches, by their offsets and the bytes
// that the checksum covers.
func recordsIn(log []byte) (all []recordIn) {
	var d recordbatch.Decoder
	for b, err := range recordbatch.NewScanner(bytes.NewReader(log), int64(len(log)), recordbatch.Options{}).Batches() {
		if err != nil {
			continue
		}
		for r, err := range d.Records(b) {
			if err == nil {
				all = append(all, recordIn{r.Offset, fmt.Sprintf("%d %q %.60q", r.Timestamp, r.Key, r.Value)})
			}
		}
	}
	return all
}

// change damages a log according to the bytes of a script: 7 for each damage.
func change(log, how []byte) []byte {
	log = bytes.Clone(log)
	for ; len(how) >= 7 && len(log) > 0; how = how[7:] {
		at := (int(how[1])<<8 | int(how[2])) % len(log)
		from := (int(how[3])<<8 | int(how[4])) % len(log)
		n := min(int(how[5])<<4|int(how[6])>>4, len(log)-at, len(log)-from)
		switch how[0] % 8 {
		case 0, 1:
			log[at] ^= 1 << (how[6] % 8)
		case 2:
			clear(log[at : at+n])
		case 3:
			copy(log[at:at+n], batchtest.Noise(uint64(how[6]), n))
		case 4: // a block of the disk is elsewhere
			copy(log[at:at+n], bytes.Clone(log[from:from+n]))
		case 5:
			copied := bytes.Clone(log[from : from+n])
			log = slices.Insert(log, at, copied...)
		case 6:
			log = slices.Delete(log, at, at+n)
		case 7:
			log = log[:at]
		}
	}
	return log
}

// saved counts the records that salvage writes: the right ones, and those that
// no producer wrote, without and with a mark in the manifest.
type saved struct {
	right            int
	unmarked, marked []recordIn
}

// forged salvages a damaged log and compares the result with the original.
func forged(t testing.TB, dir string, log []byte, o *original, heal bool) (found saved) {
	t.Helper()
	source, target := filepath.Join(dir, "t-0"), filepath.Join(dir, "out")
	for _, path := range []string{source, target} {
		if err := errors.Join(os.RemoveAll(path), os.Mkdir(path, 0o700)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(source, "00000000000000000000.log"), log, 0o600); err != nil {
		t.Fatal(err)
	}
	var marks []offsets.Span
	tell := func(object Event) error {
		switch o := object.(type) {
		case *Healed:
			marks = append(marks, offsets.Span{First: int64(o.FirstOffset), Last: int64(o.LastOffset)})
		case *Salvaged:
			if o.Alone {
				marks = append(marks, offsets.Span{First: int64(o.FirstOffset), Last: int64(o.LastOffset)})
			}
		}
		return nil
	}
	c := call{Paths: []string{source}, Request: Request{OutDir: target, Options: Options{Heal: heal, Undecided: Abort}}}
	if err := c.run(t.Context(), nil, tell); err != nil {
		t.Fatal(err)
	}
	logs, err := filepath.Glob(filepath.Join(target, "t-0", "*.log"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range logs {
		written, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range recordsIn(written) {
			switch {
			case o.records[r.content]:
				found.right++
			case slices.ContainsFunc(marks, func(m offsets.Span) bool { return m.First <= r.offset && r.offset <= m.Last }):
				found.marked = append(found.marked, r)
			default:
				found.unmarked = append(found.unmarked, r)
			}
		}
	}
	return found
}

// Whatever happens to a log, every record that no producer wrote has a mark in
// the manifest.
func FuzzForgery(f *testing.F) {
	all := originals()
	f.Add(byte(0), true, []byte{0, 3, 4, 0, 0, 0, 5})
	f.Add(byte(3), true, []byte{2, 3, 4, 0, 0, 20, 0, 0, 1, 1, 1, 1, 1, 1})
	f.Add(byte(3), false, []byte{3, 7, 7, 0, 0, 3, 5})
	f.Add(byte(1), true, []byte{4, 3, 4, 9, 9, 32, 0, 5, 1, 1, 1, 1, 9, 1})
	f.Add(byte(3), true, []byte("%0000Z07x000000000000%0020X00000000")) // a stored batch is where the next one should begin
	f.Fuzz(func(t *testing.T, which byte, heal bool, how []byte) {
		o := &all[int(which)%len(all)]
		if unmarked := forged(t, chaos.TempDir(t), change(o.data, how[:min(len(how), 42)]), o, heal).unmarked; len(unmarked) > 0 {
			t.Errorf("%d records that no producer wrote, such as %.200v", len(unmarked), unmarked[0])
		}
	})
}

// TestForgery damages logs at random, one to four times each. For a larger sample, run:
//
//	KAFSCK_SEEDS=800 go test -run TestForgery -v ./internal/segments/salvage
func TestForgery(t *testing.T) {
	type outcome struct{ damaged, kept, of, marked, unmarked int }
	all, dir := originals(), chaos.TempDir(t)
	outcomes := make([]outcome, 2*len(all))
	for seed := range uint64(int(fixture.Seeds(t, 80))) {
		r := rand.New(rand.NewPCG(seed, 5))
		which, heal := seed%uint64(len(all)), seed/uint64(len(all))%2
		o, count := &all[which], &outcomes[2*which+heal]
		how := batchtest.Noise(r.Uint64(), 7*(1+r.IntN(4)))
		found := forged(t, dir, change(o.data, how), o, heal == 1)
		count.damaged++
		count.kept += found.right
		count.of += len(o.records)
		count.marked += min(len(found.marked), 1)
		if len(found.unmarked) > 0 {
			count.unmarked++
			t.Errorf("seed %d: %d records that no producer wrote, such as %.200v", seed, len(found.unmarked), found.unmarked[0])
		}
	}
	for i, o := range outcomes {
		name := all[i/2].name + []string{"", ", `--heal`"}[i%2]
		t.Logf("| %s | %d | %d%% | %d | %d |", name, o.damaged, 100*o.kept/max(o.of, 1), o.marked, o.unmarked)
	}
}
