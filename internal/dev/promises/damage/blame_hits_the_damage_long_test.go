//go:build long

package damage

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Each seed flips one bit in the header of a random batch. The bits take turns, beginning with the fields that no
// checksum covers, so that KAFSCK_SEEDS=488 flips each bit in each partition.
func TestCommandsBlameTheBatchWithAFlippedBit(t *testing.T) {
	partitions := []string{
		blamedCapture + "/many-0", blamedCapture + "/txn-0", blamedCapture + "/compacted-0",
		blamedCapture + "/__consumer_offsets-0", blamedCapture + "/__cluster_metadata-0",
		blamedV0 + "/mixed-0", blamedV0 + "/compact-gzip-0",
		blamedV1 + "/mixed-0", blamedV1 + "/mixmagic-0", blamedV1 + "/compact-gzip-0",
		"legacy/4.0.0/closed/compact-0", blamedAborts,
	}
	for i, partition := range partitions {
		t.Run(partition, func(t *testing.T) {
			t.Parallel()
			b := newBlamedLog(t, partition)
			for seed := range fixture.Seeds(t, 10) {
				random := rand.New(rand.NewPCG(seed, uint64(i)))
				b.choose(t, random)
				batches := b.layout.Batches
				batch := []int{0, len(batches) - 1, random.IntN(len(batches))}[random.IntN(3)]
				headerBits := 8 * headerSizes[batches[batch].Magic]
				bit := int64(seed) % headerBits
				if !fixture.SeedsAreSet() {
					bit = random.Int64N([]int64{64, min(27*8, headerBits), headerBits}[seed%3]) // the base offset, up to the last offset, or any
				}
				data := bytes.Clone(b.intact)
				data[batches[batch].Position+bit/8] ^= 0x80 >> (bit % 8)
				b.check(t, fmt.Sprintf("seed %d, bit %d of batch %d", seed, bit, batch), data, b.damageOf(batch))
			}
		})
	}
}

// headerSizes are the bytes before the first key, by magic.
var headerSizes = [...]int64{18, 26, recordbatch.HeaderSize}

// Each seed moves a random batch by a few offsets. That is the hardest fault to place, because the batch then overlaps
// a neighbour or fits into a gap, and the header of a v0 or v1 wrapper doesn't even show the overlap.
func TestCommandsBlameTheBatchThatMovedSlightly(t *testing.T) {
	partitions := []string{
		blamedV0 + "/mixed-0", blamedV0 + "/compact-gzip-0", blamedV0 + "/compact-0",
		blamedV1 + "/gzip-0", blamedV1 + "/mixed-0", blamedV1 + "/compact-gzip-0",
		"legacy/3.9.1/closed/compact-0", "legacy/4.0.0/closed/compact-0", blamedCapture + "/compacted-0",
		blamedCapture + "/txn-0", blamedAborts,
	}
	for i, partition := range partitions {
		t.Run(partition, func(t *testing.T) {
			t.Parallel()
			b := newBlamedLog(t, partition)
			for seed := range fixture.Seeds(t, 8) {
				random := rand.New(rand.NewPCG(seed, uint64(i)))
				data, batch, distance := b.moveSlightly(t, random)
				truth := b.damageOf(batch)
				if isCompacted := strings.Contains(partition, "compact"); !isCompacted {
					truth.Codes = []string{string(finding.OffsetNotIncreasing)} // any finding, but not none
				}
				b.check(t, fmt.Sprintf("seed %d, batch %d moved by %d", seed, batch, distance), data, truth)
			}
		})
	}
}

// Each seed gives each damage of the zoo one of the partitions.
func TestCommandsBlameTheDamagedPlace(t *testing.T) {
	partitions := []string{blamedCapture + "/many-0", blamedCapture + "/__cluster_metadata-0"}
	for i, partition := range partitions {
		t.Run(partition, func(t *testing.T) {
			t.Parallel()
			b := newBlamedLog(t, partition)
			for seed := range fixture.Seeds(t, 1) {
				for n, damage := range batchtest.LogDamages() {
					if (n+int(seed))%len(partitions) != i {
						continue
					}
					b.choose(t, rand.New(rand.NewPCG(seed, uint64(n))))
					data, truth := damage.Apply(b.intact, &b.layout)
					b.check(t, fmt.Sprintf("seed %d, %s", seed, damage.Name), data, truth)
				}
			}
		})
	}
}
