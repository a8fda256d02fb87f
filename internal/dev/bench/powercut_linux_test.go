package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/cmd"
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
