package salvage

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/triage"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

// logWithFaultInside writes offsets 0 to 3. A batch with the offsets 1 and 2 is between two intact ones.
func logWithFaultInside(t *testing.T, middle batchtest.Entry) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "t-0")
	log := batchtest.V1(3, 1000, nil, []byte("last")).Append(middle.Append(batchtest.V1(0, 1000, nil, []byte("first")).Append(nil)))
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "00000000000000000000.log"), log, 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func wrapperWithWrongChecksumInside() batchtest.Entry {
	wrong := batchtest.V1(2, 1000, nil, []byte("two"))
	wrong.CRC = new(uint32(1))
	return batchtest.NewWrapper(1, batchtest.Gzip, batchtest.Compression{}, batchtest.V1(1, 1000, nil, []byte("one")), wrong)
}

func TestDecodeLeavesOutWhatStopsConsumers(t *testing.T) {
	miscounted := batchtest.NewBatch(1, 1000, batchtest.KV("k", "one"), batchtest.KV("k", "two"))
	miscounted.Count = new(int32(1))
	for _, c := range []struct {
		middle batchtest.Entry
		codes  []finding.Code
	}{
		{wrapperWithWrongChecksumInside(), []finding.Code{finding.BatchCRCMismatch}},
		{miscounted, []finding.Code{finding.BatchCountMismatch, finding.BatchTrailingBytes}},
	} {
		for decode, batches := range map[bool]int64{false: 3, true: 2} {
			var r result
			request := Request{Decode: decode, OutDir: filepath.Join(t.TempDir(), "out")}
			if err := (call{Paths: []string{logWithFaultInside(t, c.middle)}, Request: request}).run(t.Context(), nil, r.tell); err != nil {
				t.Fatal(err)
			}
			if got := r.summaries[0].Batches; got != batches {
				t.Errorf("%s, decode %v: kept %d batches, want %d", c.codes, decode, got, batches)
			}
			if !decode {
				continue
			}
			if len(r.left) != 1 || !slices.Contains(c.codes, finding.Code(r.left[0].Reason)) {
				t.Errorf("%s: left out %+v", c.codes, r.left)
			}
			if len(r.gaps) != 1 || r.gaps[0].FirstOffset != 1 || r.gaps[0].LastOffset != 2 {
				t.Errorf("%s: lost %+v, want offsets 1 to 2", c.codes, r.gaps)
			}
		}
	}
}

func TestRecordWithWrongChecksumIsNotChecked(t *testing.T) {
	var checked []bool
	visitRecords(t, call{Paths: []string{logWithFaultInside(t, wrapperWithWrongChecksumInside())}}, false, func(f *Found) error {
		checked = append(checked, f.Checked)
		return nil
	})
	if want := []bool{true, true, false, true}; !slices.Equal(checked, want) {
		t.Errorf("checked %v, want %v", checked, want)
	}
}

func TestAdviceDecodesOnlyForFaultsInside(t *testing.T) {
	damaged := batchtest.V1(1, 1000, nil, []byte("one"))
	damaged.CRC = new(uint32(1))
	for dir, want := range map[string]bool{logWithFaultInside(t, wrapperWithWrongChecksumInside()): true, logWithFaultInside(t, damaged): false} {
		var found []*finding.Finding
		summary, err := sanity.CheckPaths(t.Context(), []string{dir}, sanity.Options{Depth: sanity.Records}, func(f *finding.Finding) error {
			found = append(found, new(*f))
			return nil
		})
		if err != nil || summary.Errors == 0 {
			t.Fatalf("%d errors, %v", summary.Errors, err)
		}
		if flags := triage.SalvageFlags(found); (flags != nil) != want {
			t.Errorf("flags %v for %v", flags, found)
		}
	}
}

func TestAdvisedSalvageLeavesOutWhatACoordinatorCantDecode(t *testing.T) {
	const key = "\x00\x00\x00\x02tx"
	tombstone := batchtest.Record{Key: []byte(key)}
	log := slices.Concat(
		batchtest.NewBatch(0, 1000, tombstone).Encode(),
		batchtest.NewBatch(1, 1000, batchtest.KV(key, "\x00\x00cut")).Encode(),
		batchtest.NewBatch(2, 1000, batchtest.KV("\x00\x63 an unknown type", "")).Encode(),
	)
	dir := filepath.Join(t.TempDir(), "__transaction_state-0")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, batchtest.FileName(0, ".log")), log, 0o600); err != nil {
		t.Fatal(err)
	}
	if triage.SalvageFlags([]*finding.Finding{new(finding.At(finding.RecordUndecodable, dir))}) == nil {
		t.Error("the advice lacks --decode")
	}
	r := salvage(t, call{Paths: []string{dir}, Request: Request{Options: Options{Decode: true}}})
	if len(r.gaps) != 1 || r.gaps[0].FirstOffset != 1 || r.gaps[0].LastOffset != 1 {
		t.Errorf("lost %+v, want offset 1", r.gaps)
	}
	if found := complaints(t, r.dir); found != nil {
		t.Errorf("sanity-check finds %q", found)
	}
}

func TestDecodeKeepsAMiscountedAbortMarker(t *testing.T) {
	dir := replicaOf(t, "A=1 - B=1 +")
	all := batches(t, dir)
	const crcAt, attributesAt, countAt = 17, 21, 57
	abort := all[1]
	binary.BigEndian.PutUint32(abort[countAt:], 2)
	binary.BigEndian.PutUint32(abort[crcAt:], crc32.Checksum(abort[attributesAt:], crc32.MakeTable(crc32.Castagnoli)))
	if err := os.WriteFile(filepath.Join(dir, batchtest.FileName(0, ".log")), slices.Concat(all...), 0o600); err != nil {
		t.Fatal(err)
	}
	r := salvage(t, call{Paths: []string{dir}, Request: Request{Options: Options{Decode: true}}})
	if got, want := consumed(t, r.dir), "2:b=1"; got != want {
		t.Errorf("committed records: %q, want %q", got, want)
	}
	if found := complaints(t, r.dir); found != nil || r.summaries[0].Healed != 1 {
		t.Errorf("healed %d batches, and sanity-check finds %q", r.summaries[0].Healed, found)
	}
}
