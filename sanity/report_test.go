package sanity

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// However often zeros cut into a batch, each finding describes one case, and
// the last counts the others.
func TestManyZeroHolesInBatchesAreTold(t *testing.T) {
	log := batchtest.ClaimLogs["between zeros"](60_000, 500)
	findings, _ := newMemory(t, "zeros-0", map[string][]byte{logFile: log}).check(Options{}, nil)
	holes, folded := 0, int64(0)
	for _, f := range findings {
		if f.Code != finding.LogZeroHole {
			continue
		}
		holes++
		folded += f.Count()
		if len(f.Message) > 100 {
			t.Fatalf("a message of %d bytes: %.300s", len(f.Message), f.Message)
		}
	}
	if holes != finding.MostOfCode || folded < 300 {
		t.Errorf("%d findings of %d holes", holes, folded)
	}
}

// A finding that stands for many batches has the message of the first.
func TestManyRepeatedBatchesAreTold(t *testing.T) {
	const batches = 5 * finding.MostOfCode
	var log []byte
	for offset := range int64(batches) {
		batch := batchtest.NewBatch(offset, 1, batchtest.KV("k", "v")).Encode()
		log = append(log, batch...)
		log = append(log, batch...)
	}
	findings, _ := newMemory(t, "twice-0", map[string][]byte{logFile: log}).check(Options{}, nil)
	folded := int64(0)
	for _, f := range findings {
		if f.Code != finding.OffsetNotIncreasing {
			continue
		}
		folded += f.Count()
		if strings.Count(f.Message, "twice") != 1 {
			t.Fatalf("a message of %d bytes: %.300s", len(f.Message), f.Message)
		}
	}
	if folded != batches {
		t.Errorf("%d of %d repeated batches", folded, batches)
	}
}
