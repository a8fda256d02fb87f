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

	var found solutions
	offer := func(solution []byte) {
		b := batch{data: bytes.Clone(solution)}
		b.data[len(b.data)-3] ^= 1
		b.findSecondBit(0, 0, &found)
	}
	offer(first)
	offer(first)
	if found.ambiguous || found.first.To != len(first) || !bytes.Equal(found.first.Data, first) {
		t.Fatalf("the same solution twice: got %+v", found)
	}
	offer(second)
	offer(first)
	if !found.ambiguous {
		t.Errorf("two solutions: the first was accepted: %s", found.first.Detail)
	}
}
