package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
)

// coldRun is a cluster after a power cut, on which commands begin with none of its files in the page cache.
type coldRun struct {
	powerCut
	// cacheLimit is how many bytes of the logs may stay in the page cache, or 0 for any number.
	cacheLimit int64
}

func coldRuns() (runs []coldRun) {
	const oldSegments, size = 3, 64e6
	for _, replicas := range []int{1, 3} {
		for _, kind := range topicKinds {
			runs = append(runs, coldRun{powerCut: powerCut{kind, replicas, 9 / replicas, oldSegments, size}})
		}
	}
	return append(runs, coldRun{powerCut: runs[0].powerCut, cacheLimit: 200e6})
}

func (r coldRun) title() string {
	title := fmt.Sprintf("%s, %s", r.kind, text.Count(r.replicas, "replica"))
	if r.cacheLimit > 0 {
		title += ", " + text.Size(r.cacheLimit) + " of cache"
	}
	return title
}

// printPowerCut prints what it costs to check and to repair brokers after a power cut.
func (b *bench) printPowerCut() error {
	fmt.Println("|topic|logs|Kafka must read|command|from the device|ratio|with rereads|CPU s|MiB|\n|---|---|---|---|---|---|---|---|---|")
	for number, r := range coldRuns() {
		if !strings.Contains(r.title(), b.only) {
			continue
		}
		root, err := b.built(input{"power-cut", number})
		if err != nil {
			return err
		}
		if err := errors.Join(b.printColdRun(r, root), os.RemoveAll(root)); err != nil {
			return err
		}
	}
	return nil
}

func (b *bench) printColdRun(r coldRun, root string) error {
	title := fmt.Sprintf("%s|%s|%s", r.title(), text.Size(r.logBytes()), text.Size(r.recoveredBytes()))
	quickRepair := strings.Replace(afterPowerCut, "--apply", "--apply --quick", 1)
	for _, line := range []string{"status", quickRepair, afterPowerCut} {
		c, err := b.bestCold(r, line, root)
		if err != nil {
			return fmt.Errorf("%s: %s: %w", r.title(), line, err)
		}
		toKafka := float64(c.fromDevice) / float64(r.recoveredBytes())
		fmt.Printf("|%s|%s|%s|%.2f|%s|%.1f|%d|\n", title, label(line), text.Size(c.fromDevice), toKafka, text.Size(c.read), c.cpu.Seconds(), c.memory>>20)
		title = "||"
	}
	return nil
}

// bestCold returns the run that reads least, because a system may reclaim idle pages although it has free memory.
func (b *bench) bestCold(r coldRun, line, root string) (best cost, err error) {
	for run := range max(1, b.runs) {
		c, err := b.measureCold(r, line, root)
		if err != nil {
			return c, err
		}
		if run == 0 || c.fromDevice < best.fromDevice {
			best = c
		}
	}
	return best, nil
}

// measureCold runs a command once. It checks the result of a repair, and undoes it.
func (b *bench) measureCold(r coldRun, line, root string) (cost, error) {
	const recordsLost = 3
	out := filepath.Join(root, "kept")
	command := func(line string) *exec.Cmd { return exec.Command(b.kafsck, arguments(line, root, out)...) }
	stopLimiting, err := emptyCache(root, r.cacheLimit)
	if err != nil {
		return cost{}, err
	}
	c, code, err := measure(command(line + " DIRS"))
	if err = errors.Join(err, stopLimiting()); err != nil || code != recordsLost {
		return c, errors.Join(err, fmt.Errorf("exit %d", code))
	}
	if c.fromDevice == 0 {
		return c, errors.New("nothing was read from a device: give -dir a directory on a disk")
	}
	if !strings.Contains(line, "--apply") {
		return c, nil
	}
	for _, next := range []string{"status --full DIRS", "repair --undo OUT"} {
		if said, err := command(next).CombinedOutput(); err != nil {
			return c, fmt.Errorf("%s: %w:\n%s", next, err, said)
		}
	}
	return c, os.RemoveAll(out)
}
