package indexcheck

import (
	"bytes"
	"errors"
	"math"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
)

func TestSeriesOfWrongEntries(t *testing.T) {
	runOffsetRows(t, []indexRow{
		{"adjacent", validLog(5), pairs{{15, 100}, {25, 200}}, rolled, "", "mismatch at slots 0-1"},
		{"another fault between them", validLog(5), pairs{{15, 100}, {}, {35, 300}}, rolled, "", "mismatch at slots 0-2"},
		{"a right entry between them", validLog(5), pairs{{15, 100}, {29, 200}, {35, 300}}, rolled, "", "slots 0-0|slots 2-2"},
	})
}

func TestFindingsOfOneCodeAreLimited(t *testing.T) {
	var entries pairs
	for n := int64(1); n < 4*finding.MostOfCode; n++ {
		entries = append(entries, [2]int64{10*n + 9 - n%2, 100 * n})
	}
	findings := validLog(len(entries)+1).check(offsetsOf(t, entries.offsets()), rolled)
	if len(findings) != finding.MostOfCode || findings[0].Detail.Count != 0 {
		t.Errorf("%d findings; the first is %+v", len(findings), findings[0])
	}
}

func TestIncompleteLastEntry(t *testing.T) {
	requireText(t, offsetsOf(t, []byte{1}).End(&End{}), "error index-size")
	requireText(t, txnsOf(t, 0, []byte{1}).End(&End{}), "txnindex-size")
}

// failsLater is a file whose reads fail after some have worked.
type failsLater struct {
	data []byte
	left int
}

func (f *failsLater) ReadAt(p []byte, position int64) (int, error) {
	if f.left--; f.left < 0 {
		return 0, errors.New("input/output error")
	}
	return bytes.NewReader(f.data).ReadAt(p, position)
}

func TestAnUnreadableIndexNeverPasses(t *testing.T) {
	for reads := range 4 {
		file := &failsLater{aborts{{1, 0, 1, 2}}.encode(), reads}
		x, err := NewTxns("0.txnindex", indexfile.NewTxnReader(file, int64(len(file.data)), 0))
		if err == nil && file.left < 0 {
			requireText(t, x.End(&End{Damaged: true}), "io-error")
		}
	}
}

func TestOnlyAMappedIndexCanBeTooLarge(t *testing.T) {
	for _, c := range []struct {
		kind     indexfile.Kind
		bytes    int64
		findings int
	}{
		{indexfile.Offset, math.MaxInt32, 0},
		{indexfile.Offset, math.MaxInt32 + 1, 1},
		{indexfile.Txn, math.MaxInt32 + 1, 0},
	} {
		s := slots{Kind: c.kind, Layout: indexfile.Layout{FileBytes: c.bytes}}
		if found := s.sizeFindings(&rolled); len(found) != c.findings {
			t.Errorf("%v of %d bytes: %+v, want %d findings", c.kind, c.bytes, found, c.findings)
		}
	}
}

func TestEntriesBeyondTheLimitAreUnsupportedAndNotSearched(t *testing.T) {
	s := slots{Kind: indexfile.Offset, Layout: indexfile.Layout{Entries: 5, Slots: 5}, states: []state{right, right}}
	requireText(t, s.report(&rolled, nil), string(finding.Unsupported)+" at slots 2-4")
	if got := s.searched(); got != 2 {
		t.Errorf("%d slots are searched, want the 2 that were read", got)
	}
}
