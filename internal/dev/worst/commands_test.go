//go:build cost && unix

package worst

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// commands are run on the log dir D with the partition P; OTHER is P with other
// timestamps, OUT is a new path for each.
var commands = []string{
	"status --full D",
	"dump --print-data-log --deep-iteration --decode auto P",
	"dump --format json --print-data-log P",
	"sanity-check D",
	"sanity-check --format html D",
	"recovery D",
	"recovery --unclean --no-recovery-point D",
	"index P",
	"lookup --offset 1 --verify P",
	"lookup --timestamp 1600000000001 --verify P",
	"rebuild-index P",
	"rebuild-index --kinds snapshot P",
	"transactions D",
	"transactions --producers P",
	"compare P OTHER",
	"compare D D",
	"salvage --heal --undecided abort --out-dir OUT D",
	"salvage --records 0-9 P",
	"salvage --carve LOG --undecided abort --out-dir OUT",
	"report --records --out OUT D",
	"groups D",
	"cluster D",
	"usage D",
	"scrub --state OUT D",
	"rebuild-metadata D",
}

func TestWorstInputs(t *testing.T) {
	for _, in := range inputs {
		t.Run(in.name, func(t *testing.T) {
			base := t.TempDir()
			dir := filepath.Join(base, "data")
			if err := os.Mkdir(dir, 0o700); err != nil {
				t.Fatal(err)
			}
			in.write(t, dir)
			partitions, _ := filepath.Glob(filepath.Join(dir, "*-0"))
			logs, _ := filepath.Glob(filepath.Join(partitions[0], "*.log"))
			other := otherTimes(t, partitions[0])
			for _, command := range commands {
				args := []string{"--workers", "16"}
				for word := range strings.FieldsSeq(command) {
					switch word {
					case "D":
						word = dir
					case "P":
						word = partitions[0]
					case "OTHER":
						word = other
					case "LOG":
						word = logs[len(logs)-1]
					case "OUT":
						word = filepath.Join(t.TempDir(), "out")
					}
					args = append(args, word)
				}
				run(t, command, args)
			}
		})
	}
}

// otherTimes writes a copy of a partition in which every record has a different
// time.
func otherTimes(t *testing.T, partition string) string {
	t.Helper()
	dir := t.TempDir()
	logs, _ := filepath.Glob(filepath.Join(partition, "*.log"))
	for _, name := range logs {
		log, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for b := range recordbatch.NewScanner(bytes.NewReader(log), int64(len(log)), recordbatch.Options{}).Batches() {
			if b != nil && b.Valid() {
				batch := log[b.Position:][:b.Size]
				batch[34]++ // the last byte of the base timestamp
				batchtest.FixCRC(batch)
			}
		}
		put(t, filepath.Join(dir, filepath.Base(name)), log)
	}
	return dir
}
