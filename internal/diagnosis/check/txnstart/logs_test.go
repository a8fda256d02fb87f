package txnstart_test

import (
	"os"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/txnstart"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// removeLogs makes any further read of a log fail.
func removeLogs(t *testing.T, p *logdir.Partition) {
	for _, log := range p.Logs() {
		if err := os.Remove(log.Path); err != nil {
			t.Fatal(err)
		}
	}
}

func TestNoLogIsReadIfAWitnessConfirmsTheReplay(t *testing.T) {
	for _, witness := range []string{".snapshot", ".txnindex"} {
		p := write(t, draw("AA|aa|A-"), []int64{2}, witness)
		removeLogs(t, p)
		if got := describe(txnstart.New(t.Context(), p).Of(1, 0, 5)); got != "0 witnessed" {
			t.Errorf("%s: got %q", witness, got)
		}
	}
}

func TestNoLogIsReadTwice(t *testing.T) {
	p := write(t, draw("AA'|++'|--'"), []int64{2})
	f := txnstart.New(t.Context(), p)
	if _, err := f.Of(1, 0, 4); err != nil {
		t.Fatal(err)
	}
	removeLogs(t, p)
	if got, want := describe(f.Of(2, 1, 5)), "3 without 1-1"; got != want {
		t.Errorf("the second producer: got %q, want %q", got, want)
	}
}

func TestAnUnreadableMarkerIsNoCommit(t *testing.T) {
	marker := batchtest.Marker(4, 1000, 1, 0, true, 0)
	marker.Records[0].Value = []byte{0}
	p := draw("AA|aa|+")
	p.Files[batchtest.FileName(4, ".log")] = marker.Encode()
	if got, want := describe(finder(t, p, []int64{2}).Of(1, 0, 4)), "3 without 0-1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDamageIsPassedOver(t *testing.T) {
	p := draw("AA|+a|A-")
	p.Files[batchtest.FileName(0, ".log")] = slices.Concat(p.Segments[0].Data, []byte("a torn tail"))
	if got, want := describe(finder(t, p, []int64{2}).Of(1, 0, 5)), "3 without 0-1 resumes at 4"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
