//go:build linux

package previous

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// rareDay has a fault that random ones seldom or never come to.
type rareDay struct {
	name, state string // of the life Elections
	down        int32
	seed        uint64 // 0 repairs with all log dirs, 1 beside the running cluster
	harm        func(*testing.T, *aged.Cluster)
	flags       []string
	prepare     func(t *testing.T, dir string)
}

func rareDays(*testing.T) (days []namedDay) {
	for _, rare := range []rareDay{
		{name: "running", state: "killed", down: 2, harm: badSector, prepare: holdLock},
		{name: "other-user", state: "clean", down: 2, harm: badSector, flags: []string{"--user", "4711"}},
		{name: "segment-gone", state: "clean", down: 2, flags: []string{"--topic", "solo"}, harm: func(_ *testing.T, c *aged.Cluster) {
			c.Replica(2, "solo-0").Remove("83.*")
		}},
		{name: "log-start", state: "clean", down: 2, harm: func(t *testing.T, c *aged.Cluster) {
			write(t, filepath.Join(c.Dirs(2)[0], raw.LogStarts), []byte("0\n1\nplain 0 900000\n"))
		}},
		{name: "lost-log-start", state: "clean", down: 2, harm: func(t *testing.T, c *aged.Cluster) {
			r := c.Replica(2, "solo-0")
			write(t, r.File(raw.Epochs), []byte("0\n1\n0 40\n"))
			r.Remove(filepath.Join("..", raw.LogStarts))
		}},
		{name: "reused-offsets", state: "clean", down: 2, harm: func(t *testing.T, c *aged.Cluster) {
			logs := raw.Files(c.Replica(2, "solo-0").Path, ".log")
			newest := logs[len(logs)-1]
			log := raw.Read(newest)
			last := lastBatch(t, log)
			refused := batchtest.NewBatch(last.Offset, last.MaxTimestamp, batchtest.KV("refused", "by a full disk")).Encode()
			write(t, newest, slices.Insert(log, int(last.Position), refused...))
		}},
		{name: "misnamed-segment", state: "clean", down: 2, harm: func(t *testing.T, c *aged.Cluster) {
			r := c.Replica(2, "solo-0")
			log := raw.Files(r.Path, ".log")[1]
			r.Remove(filepath.Base(raw.Beside(log, ".*index")))
			check(t, os.Rename(log, r.File(fmt.Sprint(raw.BaseOf(log)+100, ".log"))))
		}},
		{name: "swap", state: "clean", down: 2, harm: func(t *testing.T, c *aged.Cluster) {
			r := c.Replica(2, "plain-0")
			first := raw.Files(r.Path, ".log")[0]
			write(t, first+".swap", raw.Read(first))
			badSector(t, c)
		}},
		{name: "new-disk", state: "zk-clean", down: 2, harm: func(t *testing.T, c *aged.Cluster) {
			dir := c.Dirs(2)[0]
			check(t, os.RemoveAll(dir))
			check(t, os.Mkdir(dir, 0o755))
		}},
		{name: "formatted-disk", state: "clean", down: 2, harm: func(t *testing.T, c *aged.Cluster) {
			dir := c.Dirs(2)[0]
			meta := raw.Read(filepath.Join(dir, "meta.properties"))
			check(t, os.RemoveAll(dir))
			check(t, os.Mkdir(dir, 0o755))
			write(t, filepath.Join(dir, "meta.properties"), meta)
		}},
		{name: "no-trace", state: "clean", down: 2, harm: func(_ *testing.T, c *aged.Cluster) {
			r := c.Replica(2, "solo-0")
			r.Remove(filepath.Join("..", "*-checkpoint"))
			r.Remove("")
		}},
		{name: "controller", state: "clean", down: 7, harm: func(t *testing.T, c *aged.Cluster) { spoilMetadata(t, c, 7) }},
		{name: "controller-alone", state: "clean", down: 7, seed: 1, harm: func(t *testing.T, c *aged.Cluster) { spoilMetadata(t, c, 7) }},
		{name: "all-controllers", state: "clean", down: 7, harm: func(t *testing.T, c *aged.Cluster) { spoilMetadata(t, c, 1, 2, 3, 7, 8, 9) }},
		{name: "deposed-leader-left", state: "unclean", down: 3, harm: func(_ *testing.T, c *aged.Cluster) {
			c.Replica(3, "unclean-0").Remove("")
		}},
		{name: "marker-gone", state: "clean", down: 2, harm: func(_ *testing.T, c *aged.Cluster) {
			for _, r := range c.Replicas["txn-0"] {
				r.ZeroBatch(108)
				r.Remove("63.txnindex")
			}
		}},
	} {
		days = append(days, namedDay{rare.name, func(t *testing.T) day {
			c := aged.Copy{Life: aged.Elections, Name: rare.state}.Lay(t)
			rare.harm(t, c)
			d := agedDay(t, c, rare.seed, rare.down, c.Replica(2, "solo-0").Path, rare.flags...)
			d.prepare = rare.prepare
			return d
		}})
	}
	return days
}

func badSector(_ *testing.T, c *aged.Cluster) {
	r := c.Replica(2, "plain-0")
	r.Zero(filepath.Base(raw.Files(r.Path, ".log")[2]), 1024, 512)
}

func spoilMetadata(t *testing.T, c *aged.Cluster, nodes ...int32) {
	for _, node := range nodes {
		log := raw.Files(filepath.Join(c.Dirs(node)[0], "__cluster_metadata-0"), ".log")[0]
		data := raw.Read(log)
		copy(data[3000:], "a bad sector")
		write(t, log, data)
	}
}

// holdLock makes this process the running broker 2.
func holdLock(t *testing.T, dir string) {
	f, err := os.Create(filepath.Join(dir, clusterDir, "b2", "data", ".lock"))
	check(t, err)
	t.Cleanup(func() { f.Close() })
	check(t, syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK, Whence: io.SeekStart}))
}

func write(t *testing.T, path string, data []byte) {
	t.Helper()
	check(t, os.WriteFile(path, data, 0o644))
}
