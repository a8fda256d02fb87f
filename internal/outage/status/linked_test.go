//go:build unix

package status_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/status"
)

// linkPartition moves the first replica out of its log dir, and returns the link to it.
func linkPartition(t *testing.T, c *drawn.Cluster) string {
	link, target := filepath.Join(c.Dirs[0], "t-0"), filepath.Join(t.TempDir(), "t-0")
	c.Must(os.Rename(link, target))
	c.Must(os.Symlink(target, link))
	return link
}

func TestALinkedPartitionNeedsRoomOnItsOwnDisk(t *testing.T) {
	c := drawn.New(t, "abc|d")
	link := linkPartition(t, c)
	space := func(path string) (logdir.Space, error) {
		if strings.HasPrefix(path, link) {
			return logdir.Space{ID: "full", Size: 1 << 20, Block: 4096}, nil
		}
		return logdir.Space{ID: "other", Size: 1 << 40, Free: 1 << 40, Block: 4096}, nil
	}
	s := storetest.With(t, store.Options{Space: space}, c.Dirs...)
	report, err := status.Read(t.Context(), s, unasked, facts.Options{})
	c.Must(err)
	if report.Start != facts.No || !strings.HasSuffix(report.Next.Line(), link) {
		t.Errorf("%v: %s; next: %s", report.Start, report.Reason, report.Next.Line())
	}
}

func TestALinkedPartitionIsEmptiedOnItsOwnDisk(t *testing.T) {
	c := drawn.New(t, "abc|d")
	c.Zero(0, 1)
	link, o, kept := linkPartition(t, c), ledByAnother(c), t.TempDir()
	_, err := repair.Apply(t.Context(), c.Open(), o, kept, journal.Options{})
	c.Must(err)
	if _, err := os.Readlink(link); err != nil {
		t.Error("the link is gone:", err)
	}
	if left, _ := os.ReadDir(link); len(left) != 2 { // an empty log and partition.metadata
		t.Error("the directory still has", left)
	}
	report, err := status.Read(t.Context(), c.Open(), o, facts.Options{})
	c.Must(err)
	if report.Start != facts.Yes {
		t.Error(report.Reason)
	}
}
