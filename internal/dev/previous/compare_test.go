//go:build linux

package previous

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

var (
	oldProgram = flag.String("old", "", "the previous build")
	newProgram = flag.String("new", "", "the build to compare with it")
	reworded   = flag.Bool("reworded", false, "ignore text for people, and compare only JSON without its phrases")
	shown      = flag.Int("show", 3, "how many differences to show for each day")
)

// day is some files, and what an operator does with them.
type day struct {
	files string // the directory to copy
	// prepare changes the copy in a way that can't be copied. It may be nil.
	prepare func(t *testing.T, dir string)
	operate func(*session)
}

func TestCompare(t *testing.T) {
	if *oldProgram == "" {
		t.Skip("the script compare runs this")
	}
	seen := newReach()
	t.Run("calls", func(t *testing.T) { seen.compare(t, callsDay(t)) })
	for _, group := range []struct {
		name string
		days func(*testing.T) []namedDay
	}{{"states", stateDays}, {"chaos", chaosDays}, {"aged", agedDays}, {"rare", rareDays}, {"readers", readerDays}} {
		t.Run(group.name, func(t *testing.T) {
			for _, each := range group.days(t) {
				t.Run(each.name, func(t *testing.T) {
					t.Parallel()
					seen.compare(t, each.lay(t))
				})
			}
		})
	}
	seen.report(t)
}

func (r *reach) compare(t *testing.T, d day) {
	dir := t.TempDir()
	old := d.play(t, *oldProgram, dir)
	now := d.play(t, *newProgram, dir)
	r.add(old)
	found := differences(old, now)
	for i, difference := range found[:min(max(1, *shown), len(found))] {
		t.Errorf("%d of %d: %s", i+1, len(found), difference)
	}
}

// play lets one program have the day. Its disk is new, so that both see the same free space.
func (d day) play(t *testing.T, program, dir string) []call {
	mountDisk(t, dir)
	defer func() { check(t, unix.Unmount(dir, unix.MNT_DETACH)) }()
	copyFiles(t, d.files, dir)
	if d.prepare != nil {
		d.prepare(t, dir)
	}
	s := newSession(t, program, dir)
	d.operate(s)
	return s.calls
}

func mountDisk(t *testing.T, dir string) {
	t.Helper()
	check(t, unix.Mount("none", dir, "tmpfs", 0, "size=2g,nr_inodes=100000,mode=755"))
}

// copyFiles keeps times, modes and holes.
func copyFiles(t *testing.T, from, to string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "cp", "-a", from+"/.", to).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// disks are the troubles of the disk that holds a cluster.
var disks = []struct {
	name    string
	prepare func(t *testing.T, dir string)
}{
	{"read-only", func(t *testing.T, dir string) {
		check(t, unix.Mount("", ownDisk(t, dir), "", unix.MS_REMOUNT|unix.MS_RDONLY, ""))
	}},
	{"protected", func(t *testing.T, dir string) {
		cluster := filepath.Join(dir, clusterDir)
		walk(t, cluster, func(name string, info os.FileInfo) { check(t, os.Chmod(cluster+name, info.Mode()&^0o222)) })
	}},
	{"full", func(t *testing.T, dir string) { leaveBlocks(t, ownDisk(t, dir), 0) }},
	{"nearly-full", func(t *testing.T, dir string) { leaveBlocks(t, ownDisk(t, dir), 8) }},
}

// ownDisk moves the cluster to a disk of its own, so that old files can be kept on another.
func ownDisk(t *testing.T, dir string) string {
	cluster := filepath.Join(dir, clusterDir)
	aside := cluster + ".aside"
	check(t, os.Rename(cluster, aside))
	check(t, os.Mkdir(cluster, 0o755))
	mountDisk(t, cluster)
	copyFiles(t, aside, cluster)
	check(t, os.RemoveAll(aside))
	return cluster
}

func leaveBlocks(t *testing.T, mount string, free uint64) {
	var disk unix.Statfs_t
	check(t, unix.Statfs(mount, &disk))
	check(t, unix.Mount("", mount, "", unix.MS_REMOUNT, fmt.Sprint("nr_blocks=", disk.Blocks-disk.Bfree+free)))
}

// The comparison sees each kind of difference, and no difference in the time of day.
func TestDifferencesAreSeen(t *testing.T) {
	const same = "echo a; echo b >&2; echo c > new; date -u +%FT%T; "
	play := func(script string) []call {
		dir := t.TempDir()
		laidFile := filepath.Join(dir, "laid")
		check(t, os.WriteFile(laidFile, []byte("old\n"), 0o644))
		check(t, os.Chtimes(laidFile, time.Time{}, time.Unix(1, 0)))
		t.Setenv("SCRIPT", script)
		s := newSession(t, "sh", dir)
		s.do("-c", `eval "$SCRIPT"`)
		return s.calls
	}
	old := play(same)
	if found := differences(old, play(same)); found != nil || !strings.HasSuffix(mask(old[0].stdout), "NOW\n") {
		t.Errorf("two equal runs: %q, %q", found, old[0].stdout)
	}
	for _, change := range []string{"echo", "echo >&2", "exit 3", "echo d > new", "echo new > laid", "chmod 600 laid", "rm laid", "mkdir more"} {
		if differences(old, play(same+change)) == nil {
			t.Errorf("%q makes no difference", change)
		}
	}
}
