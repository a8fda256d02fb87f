package deletedlogs

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The broker writes a log in pieces that end anywhere, so the rescue also sees halves of intact batches.
func TestADamagedLogKeepsItsIndexAndForbidsARestart(t *testing.T) {
	const index = "data/t-0/00000000000000000100.index"
	for name, damage := range map[string]func(batch []byte){
		"intact":   nil,
		"a record": func(batch []byte) { batch[len(batch)-2] ^= 1 },
		"a length": func(batch []byte) { batch[9] ^= 1 },
		"offsets":  func(batch []byte) { batch[5] ^= 1 },
		"zeros":    func(batch []byte) { clear(batch) },
	} {
		for seed := range uint64(8) {
			random := rand.New(rand.NewPCG(seed, 0))
			var batches [][]byte
			for i := range int64(6) {
				batches = append(batches, batchtest.OneRecord(100+i))
			}
			isDamaged := damage != nil
			if isDamaged {
				damage(batches[random.IntN(len(batches)-1)])
			}
			s := newScene(t)
			s.truncate(newest, 0)
			if isPreallocated := seed%2 == 0; isPreallocated {
				check(t, s.files[newest].Truncate(1<<16))
			}
			s.remove(newest)
			s.write(index, nil)
			var writes []func()
			for piece := range slices.Chunk(slices.Concat(batches...), 30+random.IntN(200)) {
				writes = append(writes, func() { s.produce(newest, piece) })
			}

			result := s.rescue(writes...)
			s.wantCopy(newest, newest)
			if s.exists(index) != isDamaged {
				t.Errorf("%s, seed %d: the index exists: %t", name, seed, s.exists(index))
			}
			if s.ready.LeavesDamage() != isDamaged || result.LeavesDamage() != isDamaged {
				t.Errorf("%s, seed %d: the rescue says %+v, and then %+v", name, seed, s.ready.Logs, result.Logs)
			}
		}
	}
}
