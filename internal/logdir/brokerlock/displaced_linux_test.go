package brokerlock_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/logdir/brokerlock/locktest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Whatever happens to .lock, the broker runs until it exits. Another broker, which merely has that file open, never
// counts, and a search from before the changes gives the same answers as a new one.
func TestABrokerRunsWhateverHappensToItsLock(t *testing.T) {
	for seed := range uint64(16) {
		random := rand.New(rand.NewPCG(seed, 0))
		logDir := t.TempDir()
		unused := t.TempDir()
		lock := filepath.Join(logDir, brokerlock.Name)
		pid, stop := locktest.Hold(t, logDir)
		_, stopOther := locktest.Hold(t, t.TempDir(), lock)
		var earlier brokerlock.Search
		want := func(dir string, holder brokerlock.Holder) {
			t.Helper()
			for _, of := range []func(string) (brokerlock.Holder, error){brokerlock.Of, earlier.Of} {
				if got, err := of(dir); got != holder || err != nil {
					t.Fatalf("seed %d: got %+v (%v), want %+v", seed, got, err, holder)
				}
			}
		}
		want(unused, brokerlock.Holder{})
		want(logDir, brokerlock.Holder{Held: true, PID: pid})

		displaced := brokerlock.Holder{Held: true, PID: pid, IsDisplaced: true}
		for range 3 {
			names := []string{"", ".lock.bak", ".lock~", fmt.Sprintf(".nfs%024x", random.Uint64())}
			if name := names[random.IntN(len(names))]; name == "" {
				must(t, os.Remove(lock))
			} else {
				must(t, os.Rename(lock, filepath.Join(logDir, name)))
			}
			want(logDir, displaced)
			must(t, os.WriteFile(lock, nil, 0o600))
			want(logDir, displaced)
			want(unused, brokerlock.Holder{})
		}
		stop()
		want(logDir, brokerlock.Holder{})
		stopOther()
	}
}
