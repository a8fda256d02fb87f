//go:build linux

package previous

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/compat"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// clusterDir holds the log dirs of a day. What the operator writes lies beside it.
const clusterDir = "cluster"

// namedDay makes its files only when it is its turn.
type namedDay struct {
	name string
	lay  func(*testing.T) day
}

var writingFlag = regexp.MustCompile(` --(out|state|digest|in-place|apply|undo)`)

// callsDay has the calls of package compat, in JSON and as text.
func callsDay(t *testing.T) day {
	compat.EnterInputs(t)
	files, err := os.Getwd()
	check(t, err)
	return day{files: files, operate: func(s *session) {
		for _, format := range []string{" -f json", ""} {
			for _, call := range compat.Calls(t) {
				for _, out := range []string{"out", "out.tar.gz"} {
					check(t, os.RemoveAll(filepath.Join(s.dir, out)))
				}
				call = strings.Replace(call, " --redact-names", "", 1) // its hashes differ in each run
				run := s.ask
				if writingFlag.MatchString(call) {
					run = s.do
				}
				run(strings.Fields(strings.Replace(call, " -f json", format, 1))...)
			}
		}
	}}
}

// stateDays ask about each log dir that a real broker has left on a bad day.
func stateDays(t *testing.T) (days []namedDay) {
	for _, name := range fixture.States(t) {
		days = append(days, namedDay{name, func(t *testing.T) day {
			files := fixture.State(t, name)
			return day{files: files, operate: func(s *session) {
				for _, dir := range relative(t, files, fixture.LogDirs(t, files)) {
					for _, command := range []string{"status", "status -f json --all", "recovery", "repair"} {
						s.ask(append(strings.Fields(command), dir)...)
					}
					s.read(s.subject(largestPartition(t, files, dir), ""), someReadings(uint64(len(name)+len(s.calls))))
				}
			}}
		}})
	}
	return days
}

// largestPartition returns the directory with the most files in a log dir below files.
func largestPartition(t *testing.T, files, logDir string) string {
	entries, err := os.ReadDir(filepath.Join(files, logDir))
	check(t, err)
	largest, most := "none-0", 0
	for _, e := range entries {
		if inside, _ := os.ReadDir(filepath.Join(files, logDir, e.Name())); len(inside) > most { // a plain file has none
			largest, most = e.Name(), len(inside)
		}
	}
	return filepath.Join(logDir, largest)
}

func relative(t *testing.T, dir string, paths []string) (names []string) {
	for _, path := range paths {
		name, err := filepath.Rel(dir, path)
		check(t, err)
		names = append(names, name)
	}
	return names
}

// chaosDays are generated clusters of any shape. One in three is on a disk with a trouble.
func chaosDays(t *testing.T) (days []namedDay) {
	for seed := range fixture.Seeds(t, 72) {
		name := fmt.Sprint(seed)
		var prepare func(*testing.T, string)
		if troubled := seed/6%3 == 2; troubled {
			disk := disks[seed/18%uint64(len(disks))]
			name += "-" + disk.name
			prepare = disk.prepare
		}
		days = append(days, namedDay{name, func(t *testing.T) day {
			d := chaosDay(t, seed)
			d.prepare = prepare
			return d
		}})
	}
	return days
}

func chaosDay(t *testing.T, seed uint64) day {
	dice := rand.New(rand.NewPCG(seed, 1))
	sometimes := func() bool { return dice.IntN(3) == 0 }
	shape := chaos.Shape{Compacted: sometimes(), ZooKeeper: sometimes(), TwoDisks: sometimes(), Quorum: !sometimes()}
	shape.Diverged = sometimes()
	shape.Lived = !shape.Diverged && sometimes()
	files := chaos.TempDir(t)
	generated := chaos.New(t, filepath.Join(files, clusterDir), seed, shape)
	generated.Hurt()
	c := cluster{nodes: map[int32][]string{}, replicas: map[string][]int32{}}
	for _, n := range generated.Nodes {
		c.nodes[n.ID] = relative(t, files, n.Dirs())
		if shape.Quorum && !shape.ZooKeeper {
			c.voters = append(c.voters, n.ID)
		}
	}
	down := 1 + dice.Int32N(3)
	for _, p := range generated.Partitions {
		for _, r := range p.Replicas {
			c.replicas[p.Name()] = append(c.replicas[p.Name()], r.Node())
			if r.Hurt {
				down = r.Node()
			}
			if r.Hurt || c.partition == "" {
				c.partition = relative(t, files, []string{r.Path})[0]
			}
		}
	}
	return day{files: files, operate: c.operate(seed, down)}
}

// agedDays are real clusters that have lived. Most replicas of two partitions are hurt.
func agedDays(t *testing.T) (days []namedDay) {
	copies := append(aged.Copies(t, aged.Elections), aged.Copy{Life: aged.BusyZooKeeper, Name: "09-stopped"})
	for seed := range fixture.Seeds(t, uint64(len(copies))) {
		each := copies[seed%uint64(len(copies))]
		days = append(days, namedDay{fmt.Sprint(seed, "-", each.Name), func(t *testing.T) day {
			c := each.Lay(t)
			dice := rand.New(rand.NewPCG(seed, 2))
			names := c.Names()
			var down int32
			var only []string
			var last string
			for range 2 {
				name := names[dice.IntN(len(names))]
				only = append(only, "--topic", name[:strings.LastIndex(name, "-")])
				for _, r := range c.Replicas[name] {
					for range dice.IntN(3) {
						r.Hurt(dice, true)
					}
					down, last = r.Node, r.Path
				}
			}
			return agedDay(t, c, seed, down, last, only...)
		}})
	}
	return days
}

func agedDay(t *testing.T, lived *aged.Cluster, seed uint64, down int32, replica string, flags ...string) day {
	files := filepath.Dir(lived.Root)
	c := cluster{nodes: map[int32][]string{}, replicas: map[string][]int32{}}
	c.partition = relative(t, files, []string{replica})[0]
	c.flags = slices.Concat([]string{"--kafka-version", lived.Release()}, flags)
	for _, node := range lived.NodeIDs() {
		c.nodes[node] = relative(t, files, lived.Dirs(node))
	}
	for name, replicas := range lived.Replicas {
		for _, r := range replicas {
			c.replicas[name] = append(c.replicas[name], r.Node)
		}
	}
	switch {
	case lived.ZooKeeper():
	case lived.Life == aged.Elections:
		c.voters = []int32{7, 8, 9}
	default:
		c.voters = []int32{1, 2, 3}
	}
	return day{files: files, operate: c.operate(seed, down)}
}
