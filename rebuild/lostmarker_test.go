package rebuild_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/sanity"
)

// withoutMarker writes a compacted partition of randomTransactions whose cleaner has wrongly removed the marker at an
// offset. The .txnindex files, and the producer snapshots if they are kept, are those of the complete log.
func withoutMarker(t *testing.T, seed uint64, marker int64, keepSnapshots bool) *store.Store {
	complete, _ := randomTransactions(seed, noOffset)
	p, _ := randomTransactions(seed, marker)
	for name := range p.Build() {
		if kind := filepath.Ext(name); kind == ".txnindex" || kind == ".snapshot" {
			p.Files[name] = nil
		}
	}
	for name, content := range complete.Build() {
		if kind := filepath.Ext(name); kind == ".txnindex" || kind == ".snapshot" && keepSnapshots {
			p.Files[name] = content
		}
	}
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return storetest.With(t, store.Options{TopicFlags: store.TopicFlags{Policy: sanity.PolicyCompact}}, dir)
}

func TestALostMarkerDoesNotChangeWhichRecordsAreAborted(t *testing.T) {
	refusals := 0
	for seed := range fixture.Seeds(t, 20) {
		_, producerAt := randomTransactions(seed, noOffset)
		for marker := range int64(3 * segmentOffsets) { // the cleaner doesn't touch the newest segment
			if _, isRecord := producerAt[marker]; isRecord {
				continue
			}
			t.Run(fmt.Sprintf("seed %d, marker %d", seed, marker), func(t *testing.T) {
				keepSnapshots := seed%2 == 0
				s := withoutMarker(t, seed, marker, keepSnapshots)
				if refusesOrKeepsAborts(t, s, producerAt) {
					refusals++
					requireLostMarker(t, s)
				}
			})
		}
	}
	if refusals == 0 {
		t.Error("no lost marker has mattered")
	}
}

// refusesOrKeepsAborts fails the test if a rebuilt .txnindex hides other records than the old one. It reports whether
// the rebuild of one was refused.
func refusesOrKeepsAborts(t *testing.T, s *store.Store, producerAt map[int64]int64) (refused bool) {
	p := s.Targets()[0].Partition
	o := rebuild.Options{Kinds: []indexfile.Kind{indexfile.Txn}, Content: true}
	for plan, err := range rebuild.In(s, o).Partition(t.Context(), p, p.Segments, 0) {
		if err != nil || plan.Err != nil && !errors.Is(plan.Err, rebuild.ErrUnknownTransactions) {
			t.Fatal(err, plan)
		}
		refused = refused || plan.Err != nil
		for _, x := range plan.Files {
			original, _ := os.ReadFile(x.File) // a segment without aborts has none
			for offset, producer := range producerAt {
				if got := hides(x.Content(), producer, offset); got != hides(original, producer, offset) {
					t.Errorf("%s: offset %d is hidden: %v", filepath.Base(x.File), offset, got)
				}
			}
		}
	}
	return refused
}

// requireLostMarker fails the test unless a check reports the lost marker, and doesn't blame an index.
func requireLostMarker(t *testing.T, s *store.Store) {
	var codes []finding.Code
	_, err := sanity.In(s).Check(t.Context(), sanity.Options{}, func(f *finding.Finding) error {
		codes = append(codes, f.Code)
		return nil
	})
	if err != nil || !slices.Contains(codes, finding.TxnMarkerMissing) || slices.Contains(codes, finding.TxnIndexMismatch) {
		t.Errorf("%v, %v", codes, err)
	}
}
