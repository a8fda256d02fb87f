package damage

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/recordbatch"
)

// The tests in this file move one batch by a few offsets, and check that no command which writes harms another batch.

var movedPartitions = []string{
	blamedV0 + "/gzip-0", blamedV0 + "/compact-0", blamedV1 + "/mixed-0", blamedV1 + "/compact-gzip-0",
	"legacy/3.9.1/closed/compact-0", "legacy/3.9.1/closed/compact-gzip-0",
}

func TestHealingNeverChangesAnIntactBatch(t *testing.T) {
	for i, partition := range movedPartitions {
		t.Run(partition, func(t *testing.T) {
			t.Parallel()
			b := newBlamedLog(t, partition)
			original := batchesIn(t, b.original)
			for seed := range fixture.Seeds(t, 8) {
				data, batch, distance := b.moveSlightly(t, rand.New(rand.NewPCG(seed, uint64(i))))
				filetest.Must(t, os.WriteFile(b.path, data, 0o644))
				known := slices.Concat(original, batchesIn(t, b.partition))
				out := filepath.Join(t.TempDir(), "out")
				runForFindings(t, "salvage --heal --out-dir", out, b.partition)
				for _, written := range batchesIn(t, filepath.Join(out, filepath.Base(b.partition))) {
					if !slices.Contains(known, written) {
						t.Errorf("seed %d, batch %d of %s moved by %d: salvage has made up %+v", seed, batch, filepath.Base(b.path), distance, written)
					}
				}
				filetest.Must(t, os.WriteFile(b.path, b.intact, 0o644))
			}
		})
	}
}

// The damaged replica is named first, so that it wins if only the order decides.
func TestRepairNeverSpreadsAWrongOffset(t *testing.T) {
	for i, partition := range movedPartitions {
		t.Run(partition, func(t *testing.T) {
			t.Parallel()
			for seed := range fixture.Seeds(t, 5) {
				damaged, other := newReplica(t, partition, 0), newReplica(t, partition, 1)
				original := batchesIn(t, other.partition)
				data, batch, distance := damaged.moveSlightly(t, rand.New(rand.NewPCG(seed, uint64(i))))
				filetest.Must(t, os.WriteFile(damaged.path, data, 0o644))
				name := fmt.Sprintf("seed %d, batch %d of %s moved by %d", seed, batch, filepath.Base(damaged.path), distance)
				repair := func(flags ...string) reported {
					paths := slices.Concat([]string{filepath.Join(t.TempDir(), "kept")}, flags, []string{damaged.logDir, other.logDir})
					result, _ := runForFindings(t, "repair --apply --keep-in", paths...)
					return result
				}
				result := repair()
				if asks := result.exit != 0; asks {
					result = repair("--prefer", other.partition)
				}
				if !slices.Equal(batchesIn(t, other.partition), original) {
					t.Errorf("%s: the intact replica has changed", name)
				}
				if result.exit != 0 || !slices.Equal(batchesIn(t, damaged.partition), original) {
					t.Errorf("%s: the damage remains, with exit code %d", name, result.exit)
				}
			}
		})
	}
}

// newReplica copies a partition into the log dir of a broker that uses ZooKeeper.
func newReplica(t *testing.T, partition string, broker int) *blamedLog {
	b := newBlamedLog(t, partition)
	filetest.Must(t, os.WriteFile(filepath.Join(b.logDir, "meta.properties"), fmt.Appendf(nil, "version=0\nbroker.id=%d\n", broker), 0o644))
	if topic, isCompacted := strings.TrimSuffix(filepath.Base(partition), "-0"), strings.Contains(partition, "compact"); isCompacted {
		// writeRecoveryPoint has read the newest log.
		checkpoint := fmt.Appendf(nil, "0\n1\n%s 0 %d\n", topic, b.layout.Batches[0].BaseOffset)
		filetest.Must(t, os.WriteFile(filepath.Join(b.logDir, "cleaner-offset-checkpoint"), checkpoint, 0o644))
	}
	return b
}

// storedBatch identifies a batch and its place.
type storedBatch struct {
	offset int64
	crc    uint32
}

// batchesIn returns the batches of a partition, without those that kafsck has put in place of lost ones.
func batchesIn(t *testing.T, partition string) (batches []storedBatch) {
	for _, log := range logsIn(t, partition) {
		data, err := os.ReadFile(log)
		filetest.Must(t, err)
		for header, err := range recordbatch.Headers(bytes.NewReader(data), int64(len(data)), 0) {
			filetest.Must(t, err)
			if !logcheck.SubstitutesLostData(header) {
				batches = append(batches, storedBatch{header.Offset, header.CRC})
			}
		}
	}
	return batches
}
