package sanity

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

var profiles = map[string]func() batchtest.Profile{
	"plain": batchtest.Plain, "compressed": batchtest.Compressed, "transactional": batchtest.Transactional,
	"compacted": batchtest.Compacted, "legacy": batchtest.Legacy, "wild": batchtest.Wild,
}

// TestGeneratedAreClean: nothing legal is reported.
func TestGeneratedAreClean(t *testing.T) {
	for name, profile := range profiles {
		for seed := range uint64(12) {
			p := batchtest.GeneratePartition(seed, profile(), 1+int(seed%3))
			switch seed % 4 {
			case 1:
				p.IndexInterval = -1
			case 2:
				p.Preallocated = 4096
			}
			dir, err := p.Write(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			for _, depth := range []Depth{Records, Checksums} {
				r := check(t, Options{Depth: depth}, dir)
				if loud := r.loud(); len(loud) > 0 {
					t.Errorf("%s seed %d: %s, first %s", name, seed, codes(loud), loud[0].AppendJSON(nil))
				}
				batches, records := 0, 0
				for _, s := range p.Segments {
					batches += len(s.Layout.Batches)
					records += s.Layout.Records()
				}
				if r.summary.Batches != int64(batches) || depth == Records && r.summary.Records != int64(records) {
					t.Errorf("%s seed %d: %d batches, %d records of %d, %d", name, seed, r.summary.Batches, r.summary.Records, batches, records)
				}
			}
		}
	}
}

// TestDamageIsFound applies every damage of the tables to three partitions.
func TestDamageIsFound(t *testing.T) {
	for seed := range fixture.Seeds(t, 3) {
		for _, tables := range zoo.DamageTables(seed) {
			files := tables.Partition.Build()
			for _, d := range tables.Damages {
				t.Run(fmt.Sprintf("%d/%s/%s", seed, d.File, d.Name), func(t *testing.T) {
					damageIsFound(t, tables.Partition, files, d)
				})
			}
		}
	}
}

func damageIsFound(t *testing.T, p *batchtest.Partition, files map[string][]byte, d batchtest.Damage) {
	segment, name := zoo.Hits(p, d)
	out, what := d.Apply(files[name], &segment.Layout)
	// The table describes each file by itself. Here, the .timeindex shows that an .index without entries has lost them.
	if d.File == ".index" && len(bytes.Trim(out, "\x00")) == 0 {
		what.Codes = []string{string(finding.IndexEntriesMissing)}
		what.At = -1 // the finding is about the whole file
	}
	damaged := *p
	damaged.Files = map[string][]byte{name: out}
	if out == nil {
		damaged.Files[name] = []byte{}
	}
	dir, err := damaged.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	r := checkWithin(tight(), t, Options{}, dir)
	intact := len(what.Intact)
	for _, s := range p.Segments {
		if s != segment {
			intact += len(s.Layout.Batches)
		}
	}
	if r.summary.Batches < int64(intact) {
		t.Errorf("%d sound batches of %d", r.summary.Batches, intact)
	}
	if len(what.Codes) == 0 {
		loud := r.loud()
		// A log cut between two batches looks complete; only the index shows
		// that records are missing.
		loud = slices.DeleteFunc(loud, func(f *finding.Finding) bool {
			return d.File == ".log" && (f.Code == finding.IndexBeyondLog || f.Code == finding.RecordsMissing)
		})
		if len(loud) > 0 {
			t.Errorf("legal, but accused of %s", r)
		}
		return
	}
	hit := slices.ContainsFunc(r.findings, func(f *finding.Finding) bool {
		last := f.LastSlot()
		return slices.Contains(what.Codes, string(f.Code)) && f.File == dir+"/"+name &&
			(what.At < 0 || f.Position == what.At || f.Slot >= 0) &&
			(what.Slot < 0 || f.Slot < 0 || f.Slot <= int64(what.LastSlot) && last >= int64(what.Slot))
	})
	if !hit {
		t.Errorf("want %v at %d, slot %d to %d; got\n%s", what.Codes, what.At, what.Slot, what.LastSlot, r)
	}
	most := 2
	if d.Name == "batch removed" {
		most = 3 // two indexes have the batch, and the following ones moved
	}
	loud := slices.DeleteFunc(r.loud(), func(f *finding.Finding) bool { return f.Code == finding.RecordsMissing && d.File == ".log" })
	if len(loud) > most {
		t.Errorf("%d findings for one damage:\n%s", len(loud), r)
	}
}
