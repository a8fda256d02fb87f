package salvage

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// commitsAfterPowerCut reports whether salvage commits the record a=1, if the .txnindex has only its first entries and then
// some zeros. The high watermark proves that the log was longer than any of these drawings.
func commitsAfterPowerCut(t *testing.T, log string, entries, zeros int) bool {
	t.Helper()
	dir := replicaOf(t, log, ".snapshot")
	index := filepath.Join(dir, batchtest.FileName(0, ".txnindex"))
	written, err := os.ReadFile(index)
	if err != nil {
		t.Fatal(err)
	}
	for path, content := range map[string]string{
		index: string(written[:entries*indexfile.TxnEntrySize]) + strings.Repeat("\x00", zeros),
		filepath.Join(dir, "..", "meta.properties"):               "version=0\nbroker.id=1\n",
		filepath.Join(dir, "..", "replication-offset-checkpoint"): "0\n1\nt 0 100\n",
	} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r := salvage(t, call{Paths: []string{dir}, Request: Request{Options: Options{Undecided: Abort}}})
	return strings.Contains(consumed(t, r.dir), "a=1")
}

func TestHowMuchOfAnIndexProvesACommit(t *testing.T) {
	for name, c := range map[string]struct {
		log     string
		entries int
		want    bool
	}{
		"the producer's next abort":               {"A=1 +! B=1! -! C=1! -!", 1, true},
		"that, while an older one is open":        {"X=1' A=1 +! B=1! -! -'!", 1, true},
		"the last stable offset of another abort": {"A=1 +! X=1'! -'! Y=1'! -'!", 1, true},
		"an abort before the commit":              {"A=1 X=1'! -'! +! Y=1'! -'!", 1, false},
		"the entry of its own abort is gone":      {"A=1 X=1'! -'! -! B=1! -!", 1, false},
		"no entry is left":                        {"A=1 +! B=1! -!", 0, false},
		"another abort before its next batch":     {"A=1 +! X=1'! -'! B=1 | -", 1, true},
	} {
		for _, zeros := range []int{0, 10, 2 * indexfile.TxnEntrySize} {
			if got := commitsAfterPowerCut(t, c.log, c.entries, zeros); got != c.want {
				t.Errorf("%s, with %d zeros: committed is %t", name, zeros, got)
			}
		}
	}
}

func TestAnEntryThatContradictsTheLogProvesNoCommit(t *testing.T) {
	dir := replicaOf(t, "A=1 X=1' -' b=1! c=1", ".snapshot")
	entry := batchtest.AbortedTxn{ProducerID: 2, FirstOffset: 1, LastOffset: 2, LastStableOffset: 3} // a=1 was still open
	if err := os.WriteFile(filepath.Join(dir, batchtest.FileName(0, ".txnindex")), batchtest.AppendTxnIndex(nil, entry), 0o600); err != nil {
		t.Fatal(err)
	}
	r := salvage(t, call{Paths: []string{dir}, Request: Request{Options: Options{Undecided: Abort}}})
	if got := consumed(t, r.dir); got != "4:c=1" {
		t.Errorf("a consumer gets %q", got)
	}
}

func TestAnIndexProvesACommitIfAndOnlyIfItHasALaterEntry(t *testing.T) {
	for seed := range fixture.Seeds(t, 40) {
		random := rand.New(rand.NewPCG(seed, 0))
		abortsBefore := random.IntN(3)
		abortsAfter := 1 + random.IntN(3)
		committed := random.IntN(3) > 0
		entries := abortsBefore + abortsAfter
		log := "A=1 " + strings.Repeat("X=2'! -'! ", abortsBefore)
		if committed {
			log += "+! "
		} else {
			log += "-! "
			entries++
		}
		for range abortsAfter {
			log += []string{"B=2! -! ", "X=2'! -'! ", "c=2! B=2! +! X=2'! -'! "}[random.IntN(3)]
		}
		kept := random.IntN(entries + 1)
		zeros := random.IntN(2) * random.IntN(100)
		if got, want := commitsAfterPowerCut(t, log, kept, zeros), committed && kept > abortsBefore; got != want {
			t.Errorf("seed %d: %q with %d entries and %d zeros: committed is %t", seed, log, kept, zeros, got)
		}
	}
}
