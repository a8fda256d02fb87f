package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestPowerCutCostsTwoReadsAndNoCopy(t *testing.T) {
	for _, transactional := range []bool{false, true} {
		p := powerCut{partitions: 3, size: 8e6, transactional: transactional}
		root := filepath.Join(t.TempDir(), "data")
		out := filepath.Join(t.TempDir(), "out")
		if err := p.write(root); err != nil {
			t.Fatal(err)
		}
		// run returns what a command reads and writes, in multiples of the logs' size.
		run := func(line string, want int) (read, written float64) {
			var said bytes.Buffer
			before := mustCount(t)
			if code := cmd.Run(t.Context(), arguments(line, root, out), cmd.Streams{Out: &said, Err: &said}); code != want {
				t.Fatalf("%+v: %s: exit %d\n%s", p, line, code, &said)
			}
			after := mustCount(t)
			size := float64(p.partitions * p.size)
			return float64(after.bytes-before.bytes) / size, float64(after.written-before.written) / size
		}
		for _, line := range []string{"status DIR", "status --full DIR"} {
			if read, _ := run(line, 3); read > 2.4 { // besides the two passes, about 2 MB of each log are read
				t.Errorf("%+v: %s reads the logs %.2f times", p, line, read)
			}
		}
		if transactional { // the repair would ask for the outcomes
			continue
		}
		log := filepath.Join(root, "t-0", batchtest.FileName(0, ".log"))
		torn, _ := os.ReadFile(log)
		if _, written := run(afterPowerCut+" DIR", 3); written > 0.05 {
			t.Errorf("the repair writes %.2f times the size of the logs", written)
		}
		run("status --full DIR", 0)
		run("repair --undo OUT", 0)
		if now, err := os.ReadFile(log); err != nil || !bytes.Equal(now, torn) {
			t.Errorf("the undo hasn't restored the log: %v", err)
		}
	}
}
