package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// production is a broker with terabytes. Each partition has one large segment and four
// small ones. The large ones are hard links to one file, and so are their indexes.
type production struct {
	partitions int
	inCluster  int   // partitions, also those of other brokers
	large      int64 // bytes
}

func fullSize(partitions int) production { return production{partitions, 50 * partitions, 1 << 30} }

// write writes the log dirs 1, 2, … of brokers that have the same replicas.
func (p production) write(root string, brokers int) error {
	content := batchtest.Uniform(p.large, 8<<10, batchtest.None)
	if err := writeSegment(root, content); err != nil {
		return err
	}
	first := content.Batch(content.Len()-1).LastOffset + 1
	var small []*batchtest.Segment
	for base := first; len(small) < 4; base += 10 {
		s := batchtest.NewSegment(base)
		for offset := range int64(10) {
			s.Add(event(base + offset))
		}
		small = append(small, s)
	}
	epochs := map[string][]byte{"leader-epoch-checkpoint": batchtest.EpochCheckpoint(batchtest.EpochStart{})}
	for node := 1; node <= brokers; node++ {
		dir := filepath.Join(root, text.Int(node))
		err := broker{node: node, replicas: brokers, partitions: p.partitions, elsewhere: p.inCluster - p.partitions, segments: small, files: epochs}.write(dir)
		for n := 0; n < p.partitions && err == nil; n++ {
			for _, suffix := range []string{".log", ".index", ".timeindex"} {
				name := batchtest.FileName(0, suffix)
				err = errors.Join(err, os.Link(filepath.Join(root, name), filepath.Join(dir, fmt.Sprint("t-", n), name)))
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fault is the damage of one file in a log dir.
type fault struct {
	title, file string
	from, to    int // bytes that become garbage
}

var faults = []fault{
	{"a page of an index", "t-1/" + batchtest.FileName(0, ".index"), 4096, 8192},
	{"`partition.metadata`", "t-2/partition.metadata", 0, 43},
}

// cause damages the file, and none of its links.
func (f fault) cause(dir string) error {
	path := filepath.Join(dir, f.file)
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	for i := f.from; i < f.to; i++ {
		content[i] = byte(i * 151)
	}
	return errors.Join(os.Remove(path), os.WriteFile(path, content, 0o644))
}

// runner runs kafsck.
type runner func(args []string) (said []byte, code int)

var advised = regexp.MustCompile(`(?m)^next: kafsck (.*)$`)

// follow runs status, and then the advice until the broker may start. It returns the
// commands. out is a new directory for old files.
func follow(dir, out string, run runner) (commands []string, err error) {
	const most = 5
	for args := []string{"status", dir}; len(commands) < most; {
		said, code := run(args)
		commands = append(commands, args[0])
		next := advised.FindSubmatch(said)
		switch {
		case args[0] == "status" && code == 0:
			return commands, nil
		case next == nil:
			return nil, fmt.Errorf("%s: exit %d, and no advice:\n%s", args, code, said)
		}
		if args = strings.Fields(string(next[1])); slices.Contains(args, "OUT") {
			args[slices.Index(args, "OUT")] = out
		}
	}
	return nil, fmt.Errorf("no start after %s", commands)
}

// printProduction prints what it costs to get a large broker started.
func (b *bench) printProduction() error {
	root, err := b.built(input{"production", 4000})
	if err != nil {
		return err
	}
	fmt.Println(waysHeader)
	dir := filepath.Join(root, "1")
	toStart := func(run runner, out string) ([]string, error) { return follow(dir, out, run) }
	err = b.printWay("none", toStart)
	for _, f := range faults {
		err = errors.Join(err, f.cause(dir), b.printWay(f.title, toStart))
	}
	return errors.Join(err, b.printWay("none, three brokers", func(run runner, _ string) ([]string, error) {
		if said, code := run([]string{"repair", "--quick", dir, filepath.Join(root, "2"), filepath.Join(root, "3")}); code != 0 {
			return nil, fmt.Errorf("repair: exit %d:\n%s", code, said)
		}
		return []string{"repair --quick"}, nil
	}))
}

const waysHeader = "\n|fault|commands|read|read calls|written|CPU s|MiB|\n|---|---|---|---|---|---|---|"

// printWay prints the cost of all commands that way runs.
func (b *bench) printWay(title string, way func(run runner, out string) ([]string, error)) (err error) {
	scratch, err := os.MkdirTemp(b.dir, "out")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	var total cost
	before, _ := readsSoFar() // zero where the kernel doesn't count
	commands, err := way(func(args []string) ([]byte, int) {
		process := exec.Command(b.kafsck, args...)
		said, err := process.CombinedOutput()
		state := process.ProcessState
		if state == nil {
			return []byte(err.Error()), -1
		}
		total.cpu += state.UserTime() + state.SystemTime()
		total.memory = max(total.memory, peakMemory(state))
		return said, state.ExitCode()
	}, filepath.Join(scratch, "kept"))
	if err != nil {
		return err
	}
	after, _ := readsSoFar()
	fmt.Printf("|%s|`%s`|%s|%s|%s|%.0f|%d|\n", title, strings.Join(commands, "`, `"),
		text.Size(after.bytes-before.bytes), text.Number(after.reads-before.reads), text.Size(after.written-before.written),
		total.cpu.Seconds(), total.memory>>20)
	return nil
}
