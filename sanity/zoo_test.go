package sanity

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/finding"
)

func TestZoo(t *testing.T) {
	inputs := map[finding.Code]int{}
	for _, x := range zoo.AllExhibits() {
		inputs[x.Code]++
		t.Run(string(x.Code)+"/"+x.Name, func(t *testing.T) { requireFindingOf(t, &x) })
	}
	for code, n := range inputs {
		if n < 3 {
			t.Errorf("%s: %d inputs", code, n)
		}
	}
	inTables := codesInTables()
	for _, code := range finding.Codes {
		if code.Area() == finding.AreaStart || slices.Contains([]finding.Code{finding.MetadataReference, finding.OwnerMismatch, finding.ReplicaIncomplete, finding.ReplicaDiverged, finding.ReplicaBehind, finding.TransactionAbandoned, finding.CleanerOffsetLeftBehind, finding.UploadBlocked}, code) {
			continue // these need whole brokers: see the tests of internal/outage/status and internal/outage/repair
		}
		if code == finding.DirEmpty {
			continue // no check gets such a path: see testdata/script/empty_dir.txtar
		}
		if code == finding.FileUnread {
			continue // it needs the search below a path: see internal/dev/promises/paths/nothing_is_passed_over_test.go
		}
		if inputs[code] == 0 && !slices.Contains(inTables, string(code)) {
			t.Errorf("%s: no input", code)
		}
	}
}

// codesInTables returns the codes for which the damage tables of batchtest have an
// input. Each is applied to three partitions.
func codesInTables() (codes []string) {
	for _, tables := range zoo.DamageTables(0) {
		files := tables.Partition.Build()
		for _, d := range tables.Damages {
			segment, name := zoo.Hits(tables.Partition, d)
			_, what := d.Apply(files[name], &segment.Layout)
			codes = append(codes, what.Codes...)
		}
	}
	return codes
}

func requireFindingOf(t *testing.T, x *zoo.Exhibit) {
	root := x.Write(t)
	resolved := resolve(t, x.Paths(root)...)
	var all strings.Builder
	found := false
	summary, err := checkTargets(context.Background(), resolved, Options{CleanupPolicy: x.Policy}, func(f *finding.Finding) error {
		all.Write(append(f.AppendJSON(nil), '\n'))
		rel, err := filepath.Rel(root, f.File)
		if err != nil {
			return err
		}
		if f.Code == x.Code && (x.File == "" || filepath.ToSlash(rel) == x.File) && f.Position == x.Position && f.Slot == x.Slot && f.Severity == x.Severity {
			found = true
		} else if x.Quiet && f.Severity > finding.Info && !(x.Code == finding.LogTornTail && f.Code == finding.RecordsMissing) {
			t.Errorf("accused as well: %s", f.AppendJSON(nil))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if !found {
		t.Errorf("want %s %s in %s at %d slot %d; found\n%s", x.Severity, x.Code, x.File, x.Position, x.Slot, &all)
	}
	if x.Code.Unchecked() != (summary.Unchecked > 0) {
		t.Errorf("%d unchecked", summary.Unchecked)
	}
}
