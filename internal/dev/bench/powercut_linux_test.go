package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// counter writes the log dir, and returns a function that runs a command on it, and expects an exit code.
func (p powerCut) counter(t *testing.T) (count func(line string, code int) counts, root string) {
	root = filepath.Join(t.TempDir(), "data")
	out := filepath.Join(t.TempDir(), "out")
	if err := p.write(root); err != nil {
		t.Fatal(err)
	}
	return func(line string, want int) counts {
		var said bytes.Buffer
		before := mustCount(t)
		if code := cmd.Run(t.Context(), arguments(line, root, out), cmd.Streams{Out: &said, Err: &said}); code != want {
			t.Fatalf("%+v: %s: exit %d\n%s", p, line, code, &said)
		}
		after := mustCount(t)
		return counts{bytes: after.bytes - before.bytes, written: after.written - before.written}
	}, root
}

// Each log also costs a few megabytes whatever its size, so the test compares two sizes.
func TestPowerCutCostsStatusTwoReads(t *testing.T) {
	const partitions, size = 3, 5e6
	for _, kind := range []topicKind{plainTopic, transactionalTopic} {
		small, _ := powerCut{kind: kind, replicas: 1, partitions: partitions, size: size}.counter(t)
		large, _ := powerCut{kind: kind, replicas: 1, partitions: partitions, size: 2 * size}.counter(t)
		for _, line := range []string{"status DIR", "status --full DIR"} {
			if reads := float64(large(line, 3).bytes-small(line, 3).bytes) / (partitions * size); reads > 2.3 {
				t.Errorf("%s reads the logs %.2f times (%s)", line, reads, kind)
			}
		}
	}
}

// extraPasses returns how often a repair reads the bytes by which one cluster is larger than another.
func extraPasses(t *testing.T, flags string, small, large powerCut) float64 {
	read := func(p powerCut) int64 {
		count, _ := p.counter(t)
		defer count("status --full DIRS", 0)
		return count(afterPowerCut+flags+" DIRS", 3).bytes
	}
	return float64(read(large)-read(small)) / float64(large.logBytes()-small.logBytes())
}

func TestRepairAfterPowerCutSparesOldSegments(t *testing.T) {
	fixture.SkipIfShort(t)
	const sampled = 8 // so many segments show the index interval
	for _, kind := range topicKinds {
		few := powerCut{kind: kind, replicas: 2, partitions: 1, oldSegments: sampled, size: 2e6}
		many := few
		many.oldSegments += 3
		limits := map[string]float64{" --quick": 0.3, "": 1.3}
		if kind == compactedTopic { // the plan reads it again, to see how far it is compacted
			limits[""]++
		}
		for flags, limit := range limits {
			if passes := extraPasses(t, flags, few, many); passes > limit {
				t.Errorf("%s%s: an old segment is read %.2f times", kind, flags, passes)
			}
		}
	}
}

// docs/dev/performance.md lists these passes.
func TestPassesOfAQuickRepairOverAChangedSegment(t *testing.T) {
	fixture.SkipIfShort(t)
	const want = 8
	for _, kind := range topicKinds {
		small := powerCut{kind: kind, replicas: 1, partitions: 2, oldSegments: 2, size: 5e6}
		large := small
		large.size *= 2
		if passes := extraPasses(t, " --quick", small, large) * float64(small.oldSegments+1); passes > want+0.5 {
			t.Errorf("%s: %.2f passes", kind, passes)
		}
	}
}

func TestPowerCutCostsRepairNoCopy(t *testing.T) {
	const partitions, size = 3, 2e6
	count, root := powerCut{kind: plainTopic, replicas: 1, partitions: partitions, size: size}.counter(t)
	log := filepath.Join(root, "1", "t-0", batchtest.FileName(0, ".log"))
	torn, _ := os.ReadFile(log)
	if written := count(afterPowerCut+" DIR", 3).written; written > partitions*size/20 {
		t.Errorf("the repair writes %d bytes", written)
	}
	count("status --full DIR", 0)
	count("repair --undo OUT", 0)
	if now, err := os.ReadFile(log); err != nil || !bytes.Equal(now, torn) {
		t.Errorf("the undo hasn't restored the log: %v", err)
	}
}
