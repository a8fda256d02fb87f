package logcheck

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// The log is several times as long as what one scan reads ahead, so that faults are also at the ends of these scans.
func TestEveryFaultOfALongLogIsLocated(t *testing.T) {
	const batches = 40_000
	firsts := make([]int64, batches)
	for i := range firsts {
		firsts[i] = 2 * int64(i)
	}
	intact, size := logOf(firsts...)
	for seed := range fixture.Seeds(t, 1) {
		random := rand.New(rand.NewPCG(seed, 4))
		data := bytes.Clone(intact)
		var want []string
		for i := int64(1); i < batches-3; i += 3 + random.Int64N(150) {
			batch := data[i*size : (i+1)*size]
			switch random.IntN(3) {
			case 0:
				batch[size-2]++
			case 1:
				binary.BigEndian.PutUint64(batch, uint64(2*i+1<<20))
			default:
				binary.BigEndian.PutUint64(batch, uint64(2*i-1))
			}
			want = append(want, fmt.Sprintf("#%d %d-%d then %d", i, 2*i, 2*i+1, 2*i+2))
		}
		_, found := walkOver(t, Segment{Next: 2 * batches}, data, 0)
		if got := summary(found, size); got != strings.Join(want, ", ") {
			t.Errorf("seed %d: %d findings differ from the %d faults", seed, len(found), len(want))
		}
	}
}

func TestReadingAheadEndsWithItsBudget(t *testing.T) {
	ahead := newLookahead(t.Context(), bytes.NewReader(make([]byte, 100)), 100)
	ahead.log.limit = 150
	for i, want := range []error{nil, nil, nil, errBudget} {
		if _, err := ahead.log.ReadAt(make([]byte, 50), 0); !errors.Is(err, want) {
			t.Errorf("read %d: %v, want %v", i, err, want)
		}
	}
}
