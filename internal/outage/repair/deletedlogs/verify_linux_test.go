package deletedlogs

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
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

// The rescue agrees with a walk over the whole log, whatever is wrong, and wherever the broker's writes end.
func TestTheRescueFindsTheDamageThatAWalkFinds(t *testing.T) {
	const index = "data/t-0/00000000000000000100.index"
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 1))
		var content []byte
		var positions []int
		for i := range int64(4) {
			positions = append(positions, len(content))
			content = append(content, batch(100+i, 100)...)
		}
		content[positions[seed%4]+random.IntN(20)] ^= 1 << random.IntN(8) // in the offset, the length, the epoch, the magic or the checksum
		walk := logcheck.NewWalk(t.Context(), logcheck.Log{
			Base: 100, Next: -1, Reader: bytes.NewReader(content), Size: int64(len(content)),
		})
		seen, err := walk.Finish(walk.Steps())
		check(t, err)
		isDamaged := slices.ContainsFunc(seen.Holes, func(h logcheck.Hole) bool { return !h.Finding.Code.IsTail() })

		s := newScene(t)
		s.truncate(newest, 0)
		s.remove(newest)
		s.write(index, nil)
		cut := random.IntN(len(content))
		result := s.rescue(func() { s.produce(newest, content[:cut]) }, func() { s.produce(newest, content[cut:]) })
		if result.LeavesDamage() != isDamaged || s.exists(index) != isDamaged {
			t.Errorf("seed %d: the result is %+v, but the walk has found %+v", seed, result.Logs, seen.Holes)
		}
	}
}

func TestALogMustFitItsSegment(t *testing.T) {
	const size = 200
	torn := batch(1, size)[:size/2]
	for _, c := range []struct {
		name, log string
		content   [][]byte
		isDamaged bool
	}{
		{"a first offset below the base", newest, [][]byte{batch(99, size), batch(101, size)}, true},
		{"a last offset that overflows", newest, [][]byte{batch(100, size), batch(1<<40, size)}, true},
		{"an offset twice", newest, [][]byte{batch(100, size), batch(100, size)}, true},
		{"compacted", newest, [][]byte{batch(105, size), batch(300, size)}, false},
		{"the last offset before the next segment", closed, [][]byte{batch(0, size), batch(99, size)}, false},
		{"an offset of the next segment", closed, [][]byte{batch(0, size), batch(100, size)}, true},
		{"a torn batch in the newest log", newest, [][]byte{batch(100, size), torn}, false},
		{"a torn batch in an older log", closed, [][]byte{batch(0, size), torn}, true},
	} {
		for _, isNextDeleted := range []bool{false, true} {
			s := newScene(t)
			s.open("data/t-0/00000000000000000050.log.deleted", nil)
			s.open("data/u-0/00000000000000000050.log", nil)
			s.truncate(c.log, 0)
			s.remove(c.log)
			if isNextDeleted {
				s.remove(newest)
			}
			result := s.rescue(func() { s.produce(c.log, c.content[0]) }, func() { s.produce(c.log, c.content[1]) })
			if result.LeavesDamage() != c.isDamaged {
				t.Errorf("%s: the result is %+v", c.name, result.Logs)
			}
		}
	}
}

// While the broker has a log open, its final zeros may be preallocated, so the copy lacks them at first.
func TestZerosThatAreHeldBackDoNotTearAnOlderLog(t *testing.T) {
	s := newScene(t)
	s.truncate(closed, 0)
	_, err := s.files[closed].WriteAt(batchWithValue(0, make([]byte, 500)), 0)
	check(t, err)
	s.remove(closed)
	if result := s.rescue(); result.LeavesDamage() || s.ready.LeavesDamage() {
		t.Errorf("the result is %+v", result.Logs)
	}
}
