package replay

import (
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"testing"
)

// littleRoom overflows with the first key in question.
var littleRoom = room{pile: 3}

func scratchIn(path string) func() (Scratch, error) {
	return func() (Scratch, error) { return os.CreateTemp(path, "keys") }
}

// checkBothWays is Check, and fails the test if keys in a file lead to another answer.
func checkBothWays(t *testing.T, r Repair) error {
	t.Helper()
	inMemory := Check(t.Context(), r)
	if !r.Compacted {
		return inMemory
	}
	r.Scratch = scratchIn(t.TempDir())
	spilled := check(t.Context(), r, littleRoom)
	if !reflect.DeepEqual(spilled, inMemory) { //nolint:govet // the type and every field must be the same
		t.Errorf("in memory: %v; with a file: %v", inMemory, spilled)
	}
	return inMemory
}

func TestSieveForgetsNothingAndClaimsLittle(t *testing.T) {
	const hashes = 10_000
	s := newSieve(hashes)
	added := rand.New(rand.NewPCG(1, 2))
	for range hashes {
		s.add(added.Uint64())
	}
	again := rand.New(rand.NewPCG(1, 2))
	claimed := 0
	for range hashes {
		if !s.mayHave(again.Uint64()) {
			t.Fatal("a hash is forgotten")
		}
		if s.mayHave(added.Uint64()) {
			claimed++
		}
	}
	if claimed > hashes/100 {
		t.Errorf("it claims %d of %d other hashes", claimed, hashes)
	}
}

func TestPilesKeepEachKeysRecordsInOrder(t *testing.T) {
	const piles = 3
	file, err := scratchIn(t.TempDir())()
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	spilled := newSpill(file, piles)
	random := rand.New(rand.NewPCG(1, 2))
	var want [piles][]record
	for offset := range int64(5000) {
		r := record{
			offset: offset, key: random.Uint64(), value: random.Uint64(), holders: set(random.Uint64()),
			tombstone: random.IntN(2) == 0, transactional: random.IntN(2) == 0,
		}
		want[r.key%piles] = append(want[r.key%piles], r)
		if err := spilled.add(r); err != nil {
			t.Fatal(err)
		}
	}
	for i := range piles {
		var got []record
		err := spilled.read(i, func(r record) { got = append(got, r) })
		if err != nil || !slices.Equal(got, want[i]) {
			t.Errorf("pile %d has %d records, and differs from the %d that were added: %v", i, len(got), len(want[i]), err)
		}
	}
}
