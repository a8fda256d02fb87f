package status_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/repair"
	"github.com/kafsck/kafsck/internal/status"
)

var unasked = repair.Options{}

func TestIntactBatchesThatDifferHoldTheStart(t *testing.T) {
	for _, picture := range []string{"axcd", "abx"} {
		if report := read(t, facts.Auto, drawn.New(t, picture, "abcd").Dirs...); report.Start == facts.Yes {
			t.Errorf("status overlooks %s beside abcd", picture)
		}
	}
}

func TestIncompleteSwapIsMovedAway(t *testing.T) {
	c := drawn.New(t, "abc|d", "abc|d")
	name := c.Files(0, "*.log")[0]
	c.Must(os.WriteFile(name+".swap", c.Read(name)[:700], 0o600))
	if next := read(t, facts.Auto, c.Dirs...).Next.Line(); !strings.Contains(next, ".log.swap OUT") {
		t.Errorf("next: %s", next)
	}
}

func TestRecordsOfAnotherReplicaAreNotCalledLost(t *testing.T) {
	c := drawn.New(t, "abcde", "abc")
	c.Must(os.RemoveAll(c.Replica(0)))
	report, err := status.Read(t.Context(), c.Open(), unasked, facts.Options{})
	if c.Must(err); !strings.Contains(report.Reason, "lacks 2 records") {
		t.Error(report.Reason)
	}
}

func TestDiagnosisReadsADamagedLogOnceMore(t *testing.T) {
	c := drawn.New(t, strings.Repeat("a", 2000))
	c.Must(os.Remove(filepath.Join(c.Dirs[0], "cleaner-offset-checkpoint")))
	c.Edit(0, 1000, func(b []byte) { b[100] ^= 1 })
	checked, diagnosed := c.Open(), c.Open()
	_, err := facts.Read(t.Context(), checked, facts.Options{})
	c.Must(err)
	_, err = status.Read(t.Context(), diagnosed, unasked, facts.Options{})
	c.Must(err)
	if more, size := diagnosed.FS().Counts().Bytes-checked.FS().Counts().Bytes, int64(len(c.Log(0))); more > size*19/10 {
		t.Errorf("the plan reads %d bytes of a log of %d", more, size)
	}
}
