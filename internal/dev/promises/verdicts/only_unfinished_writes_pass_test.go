package verdicts

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This is the law about the last batch of a preallocated log after a kill: it passes if it is unfinished, and fails if it is
// damaged, or if another file shows that it was complete.

// unfinishedValue begins the value of that batch.
const unfinishedValue = "never acknowledged"

// preallocatedEnd changes the last batch, which begins at a position of the newest log, and returns what the log has of it.
type preallocatedEnd struct {
	name   string
	passes bool
	apply  func(v *victim, batch []byte, position int) []byte
}

func firstHalf(batch []byte) []byte { return batch[:len(batch)/2] }

var preallocatedEnds = []preallocatedEnd{
	{"written into its header", true, func(v *victim, batch []byte, _ int) []byte { return batch[:1+v.dice.IntN(61)] }},
	{"written into its records", true, func(v *victim, batch []byte, _ int) []byte { return batch[:62+v.dice.IntN(len(batch)-80)] }},
	{"written up to its last sector", true, func(_ *victim, batch []byte, position int) []byte {
		return batch[:(position+len(batch)-2)/512*512-position]
	}},
	{"a flipped bit", false, func(v *victim, batch []byte, _ int) []byte {
		batch[17+v.dice.IntN(len(batch)-17)] ^= 1 << v.dice.IntN(8)
		return batch
	}},
	{"overwritten bytes", false, func(v *victim, batch []byte, _ int) []byte {
		copy(batch[100+v.dice.IntN(400):], "overwritten")
		return batch
	}},
	{"too large a length", false, func(v *victim, batch []byte, _ int) []byte {
		batch[10] += byte(1 + v.dice.IntN(100))
		return batch
	}},
	{"an intact batch follows", false, func(v *victim, batch []byte, _ int) []byte {
		clear(batch[len(batch)/2:])
		return append(batch, batchtest.NewBatch(v.end()+1, 1_800_000_000_000, batchtest.KV("key", "value")).Encode()...)
	}},
	{"below the high watermark", false, func(v *victim, batch []byte, _ int) []byte {
		checkpoint := filepath.Join(filepath.Dir(v.partition), "replication-offset-checkpoint")
		filetest.Must(v.T, os.WriteFile(checkpoint, fmt.Appendf(nil, "0\n1\ndrawn 0 %d\n", v.end()+1), 0o644))
		return firstHalf(batch)
	}},
	{"indexed", false, func(v *victim, batch []byte, position int) []byte {
		entry := batchtest.IndexEntry{Offset: v.end(), Position: int64(position)}
		v.edit(v.newest(), ".index", func(index []byte) []byte { return batchtest.AppendIndex(index, v.newest(), entry) })
		return firstHalf(batch)
	}},
}

func TestOnlyAnUnfinishedWritePassesBeforePreallocatedZeros(t *testing.T) {
	for seed := range fixture.Seeds(t, uint64(2*len(preallocatedEnds))) {
		end := preallocatedEnds[int(seed)%len(preallocatedEnds)]
		t.Run(fmt.Sprint(seed, ", ", end.name), func(t *testing.T) {
			t.Parallel()
			v := &victim{T: t, dice: rand.New(rand.NewPCG(seed, 2))}
			v.drawnLog = drawLog(v.dice)
			v.bases = v.bases[:len(v.batches)] // the newest log has batches
			v.partition = v.write(t)
			killed(t, v.partition)
			logDir := filepath.Dir(v.partition)
			value := unfinishedValue + strings.Repeat("v", 600+v.dice.IntN(2000))
			batch := batchtest.NewBatch(v.end(), 1_800_000_000_000, batchtest.KV("key", value)).Encode()
			v.edit(v.newest(), ".log", func(log []byte) []byte { return append(log, end.apply(v, batch, len(log))...) })
			filetest.Must(t, os.Truncate(v.file(v.newest(), ".log"), []int64{1 << 20, 300_000}[v.dice.IntN(2)]))
			for _, line := range []string{"sanity-check", "dump --print-data-log", "dump --committed", "index", "rebuild-index", "transactions", "salvage --out-dir " + cmdtest.NewPath} {
				exit, said := cmdtest.ExitAndOutput(t, line, logDir)
				if passes := exit == 0; passes != end.passes || passes && strings.Contains(said, unfinishedValue) {
					t.Errorf("%s exits with %d:\n%s", line, exit, said[max(0, len(said)-600):])
				}
			}
			if !end.passes {
				return
			}
			const notFound = 4
			if exit, said := cmdtest.ExitAndOutput(t, "lookup", v.partition, "--offset", fmt.Sprint(v.end())); exit != notFound {
				t.Errorf("the lookup of its offset exits with %d:\n%s", exit, said)
			}
			if _, said := cmdtest.ExitAndOutput(t, "dump --tail 1", v.partition); !strings.Contains(said, fmt.Sprint("| offset: ", v.end()-1, " ")) {
				t.Errorf("the last record is missing:\n%s", said)
			}
		})
	}
}
