package heal

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Two different pairs of bits that both fit the checksum can't be told apart. Finding the first pair again,
// starting from its other bit, must not make it the only solution.
func TestTwoSolutionsStayAmbiguous(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	first := sample(rng, 3, 20, batchtest.None)
	second := sample(rng, 3, 20, batchtest.None)

	var corrected Batch
	offer := func(solution []byte) {
		b := batch{data: bytes.Clone(solution)}
		b.data[len(b.data)-3] ^= 1
		b.findSecondBit(0, 0, &corrected)
	}
	offer(first)
	offer(first)
	if corrected.To != len(first) || !bytes.Equal(corrected.Data, first) {
		t.Fatalf("the same solution twice: got %+v", corrected)
	}
	offer(second)
	offer(first)
	if corrected.To >= 0 {
		t.Errorf("two solutions: the first was accepted: %s", corrected.Detail)
	}
}
