package replay

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// littleRoom overflows with the first key in question.
var littleRoom = memoryLimits{pile: 3}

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

// A result that has passed vouches only for the same batches.
func TestPassedVouchesOnlyForTheSameBatches(t *testing.T) {
	log := func(values ...string) Copy {
		dir := filepath.Join(t.TempDir(), "t-0")
		var data []byte
		for offset, value := range values {
			data = batchtest.NewBatch(int64(offset), 1, batchtest.KV(value, value)).Append(data)
		}
		if err := errors.Join(os.Mkdir(dir, 0o755), os.WriteFile(filepath.Join(dir, batchtest.FileName(0, ".log")), data, 0o600)); err != nil {
			t.Fatal(err)
		}
		return copyAt(dir)
	}
	r := Repair{Before: log("a"), Others: []Copy{log("a", "b", "c")}, Compacted: true, Reach: Whole, Passed: new(Passed)}
	for _, c := range []struct {
		result Copy
		passes bool
	}{{log("a", "b", "c"), true}, {log("a", "b", "c"), true}, {log("a", "x", "c"), false}, {log("a", "b"), false}} {
		r.Result = c.result
		if err := Check(t.Context(), r); (err == nil) != c.passes {
			t.Errorf("%s: %v", c.result.Path, err)
		}
	}
}

func TestSieveForgetsNothingAndClaimsLittle(t *testing.T) {
	const hashes = smallFilterHashes + 10_000
	s := newGrowingBloomFilter(hashes)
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
			offset: offset, key: random.Uint64(), value: random.Uint64(), holders: logSet(random.Uint64()),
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
