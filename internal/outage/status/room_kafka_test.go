//go:build kafka && linux

package status_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// With the least room that status accepts, a broker recovers from a crash and rebuilds all indexes.
func TestBrokerStartsInTheLeastRoom(t *testing.T) {
	d := newSmallDisk(t, filepath.Join(fixture.State(t, "usage", "a/after"), "a/after/d1"))
	d.dropIndexes()
	if err := os.Remove(filepath.Join(d.data, ".kafka_cleanshutdown")); err != nil {
		t.Fatal(err)
	}
	blocks := d.least(func(n int64) { d.leave(n, plenty, 0) })
	inodes := d.least(func(n int64) { d.leave(plenty, n, 0) })
	if max(blocks, inodes) == plenty {
		t.Fatal("no room is enough:", d.status().Reason)
	}
	d.leave(blocks, inodes, 0)
	r := oracle.Open(t).BrokerCheck(d.data, oracle.BrokerOpts{Topics: []string{"kept"}})
	if !r.OK || r.Partitions["kept-0"].Records != 300 {
		t.Errorf("with %d blocks and %d inodes: %v\n%s", blocks, inodes, r.Failure, strings.Join(r.Warnings, "\n"))
	}
	t.Logf("%d blocks and %d inodes were free", blocks, inodes)
}
