package main

import (
	"bytes"
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/exits"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// mustCount returns the counts of the process: these tests can't run in parallel.
func mustCount(t *testing.T) counts {
	c, err := readsSoFar()
	if err != nil || c.reads == 0 {
		t.Skipf("this kernel doesn't count reads: %v", err)
	}
	return c
}

// watchOpens returns a function that counts the opens of the files and directories in a
// log dir since this call.
func watchOpens(t *testing.T, root string) func() int64 {
	fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	if err != nil {
		t.Skipf("no inotify: %v", err)
	}
	t.Cleanup(func() { _ = unix.Close(fd) })
	partitions, _ := filepath.Glob(filepath.Join(root, "*-[0-9]*"))
	for _, dir := range append(partitions, root) {
		// Closes keep two opens of one file from merging.
		if _, err := unix.InotifyAddWatch(fd, dir, unix.IN_OPEN|unix.IN_CLOSE); err != nil {
			t.Skipf("no inotify: %v", err)
		}
	}
	buffer := make([]byte, 2<<20)
	return func() (opens int64) {
		n, _ := unix.Read(fd, buffer) // fails if nothing was opened
		for events := buffer[:max(n, 0)]; len(events) > 0; events = events[unix.SizeofInotifyEvent+binary.NativeEndian.Uint32(events[12:]):] {
			switch mask := binary.NativeEndian.Uint32(events[4:]); {
			case mask&unix.IN_Q_OVERFLOW != 0:
				t.Error("too many opens to count")
			case mask&unix.IN_OPEN != 0:
				opens++
			}
		}
		return opens
	}
}

// counter builds an input, and returns a function that runs a command line on it.
func counter(t *testing.T, in input) (count func(line string) counts, root string) {
	root = filepath.Join(t.TempDir(), "data")
	if err := shapes[in.shape](root, in.n); err != nil {
		t.Fatal(err)
	}
	opens := watchOpens(t, root)
	return func(line string) counts {
		var stdout, stderr bytes.Buffer
		args := arguments(line, root, filepath.Join(t.TempDir(), "out"))
		opens()
		before := mustCount(t)
		code := cmd.Run(t.Context(), args, cmd.Streams{Out: &stdout, Err: &stderr})
		after := mustCount(t)
		if !answered(in, line, code) && !exits.HasAnswered(code, stdout.Bytes()) {
			t.Errorf("%s: %s: exit %d\n%.300s", in, line, code, &stderr)
		}
		return counts{bytes: after.bytes - before.bytes, reads: after.reads - before.reads, opens: opens()}
	}, root
}

// noise is how many reads Go's runtime may add by itself.
const noise = 200

func TestEveryCommandIsCounted(t *testing.T) {
	var listed bytes.Buffer
	cmd.Run(t.Context(), []string{"__complete", ""}, cmd.Streams{Out: &listed, Err: io.Discard})
	commands := regexp.MustCompile(`(?m)^([a-z-]+)\t`).FindAllStringSubmatch(listed.String(), -1)
	if len(commands) == 0 {
		t.Fatalf("no commands in %q", &listed)
	}
	known := []string{"explain", "version", "help", "completion"}
	for _, g := range growths {
		known = append(known, g.lines...)
	}
	for _, c := range commands {
		if !slices.ContainsFunc(known, func(line string) bool { return strings.Fields(line)[0] == c[1] }) {
			t.Errorf("add %s to onLogDirs", c[1])
		}
	}
}

func TestOnlyWhatIsNeededIsReadOnce(t *testing.T) {
	const once, twice, little = 1.2, 2.2, 0.15
	for in, shares := range map[input]map[string]float64{
		{"singles", 20_000}: {
			"sanity-check DIR": once, "status --full DIR": once, "dump DIR": once, "dump --key 77 DIR": once, "index DIR": once,
			"rebuild-index --all --interval 4096 DIR": once,
			"status --quick DIR":                      little, "lookup --offset 15000 PART": little, "dump --from-time 1790000019900 DIR": little,
		},
		{"flipped", 20_000}: {"sanity-check DIR": twice},
		{"plain", 6e7}: {
			"salvage --records 200000-200099 PART --out-dir OUT": little, "salvage --records 200000-200099 LOG --out-dir OUT": little,
			"rebuild-index --all DIR": once, // without a setting, it first reads a sample of a fixed size
		},
		{"transactions", 5000}: {"transactions -f json DIR": once, "rebuild-index --all --interval 4096 DIR": once},
		{"commits", 20_000}:    {"groups DIR": once, "status --full DIR": once},
		{"metadata", 50_000}:   {"status PART": little, "sanity-check PART": little, "rebuild-index PART": little},
	} {
		count, root := counter(t, in)
		logs, _ := filepath.Glob(filepath.Join(root, "*", "*.log"))
		size := 0.0
		for _, path := range logs {
			if info, err := os.Stat(path); err == nil {
				size += float64(info.Size())
			}
		}
		for line, most := range shares {
			if share := float64(count(line).bytes) / size; share > most {
				t.Errorf("%s: %s reads %.2f times the logs, not %v", in, line, share, most)
			}
		}
	}
}

func TestOneFlippedBitCostsFewReads(t *testing.T) {
	intact, _ := counter(t, input{"singles", 5000})
	flipped, _ := counter(t, input{"flipped", 5000})
	for _, line := range []string{"status DIR", "sanity-check DIR", "dump DIR", "salvage DIR --out-dir OUT"} {
		if a, b := intact(line), flipped(line); b.reads > 3*a.reads+noise {
			t.Errorf("%s: %d reads, and %d without the damage", line, b.reads, a.reads)
		}
	}
}

func TestPreallocatedZerosAreNotRead(t *testing.T) {
	count, root := counter(t, input{"killed", 3})
	var stat unix.Stat_t
	if err := unix.Stat(filepath.Join(root, "t-0", batchtest.FileName(120, ".index")), &stat); err != nil {
		t.Fatal(err)
	} else if stat.Blocks*512 >= stat.Size {
		t.Skip("this file system has no holes")
	}
	for _, line := range []string{"status DIR", "index DIR", "rebuild-index --all -f json DIR"} {
		if c := count(line); c.bytes > stat.Size {
			t.Errorf("%s reads %d bytes", line, c.bytes)
		}
	}
}

// From status to the start, a fault costs a quick check or two, and its own segment.
func TestOneFaultDoesNotCostTheBroker(t *testing.T) {
	p, root := production{partitions: 20, inCluster: 20, large: 14 << 20}, t.TempDir()
	if err := p.write(root, 1); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(root, "1")
	for _, f := range faults {
		if err := f.cause(dir); err != nil {
			t.Fatal(err)
		}
		before := mustCount(t)
		commands, err := follow(dir, filepath.Join(t.TempDir(), "kept"), func(args []string) ([]byte, int) {
			var said bytes.Buffer
			code := cmd.Run(t.Context(), args, cmd.Streams{Out: &said, Err: &said})
			return said.Bytes(), code
		})
		if read := mustCount(t).bytes - before.bytes; err != nil || len(commands) != 3 || read > 6*p.large {
			t.Errorf("%s: %q read %d bytes: %v", f.title, commands, read, err)
		}
	}
}
