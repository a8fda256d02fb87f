package carve

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"reflect"
	"testing"
)

var errKilled = errors.New("killed")

// A search that is stopped repeatedly finds the same as one that isn't.
func TestFindGoesOn(t *testing.T) {
	stops := 0
	for seed := range uint64(30) {
		d := &disk{rng: rand.New(rand.NewPCG(9, seed))}
		for range 1 + d.rng.IntN(3) {
			d.logs = append(d.logs, d.log(50_000+d.rng.IntN(200_000), d.rng.IntN(3), d.rng.IntN(2) == 0))
		}
		d.write(d.rng.IntN(2), d.rng.IntN(2) == 0)
		half := len(d.image) / 2 / block * block
		var sources []Source
		for i, part := range [][]byte{d.image[:half], d.image[half:]} {
			sources = append(sources, Source{Path: string(rune('a' + i)), Reader: bytes.NewReader(part), Size: int64(len(part))})
		}
		want, err := Find(t.Context(), sources, nil)
		if err != nil {
			t.Fatal(err)
		}
		var got []Partition
		memory := Memory{every: 1}
		for err = errKilled; errors.Is(err, errKilled); {
			left := 1 + d.rng.IntN(4)
			memory.Save = func(data []byte) error {
				if left--; left < 0 {
					stops++
					return errKilled
				}
				memory.Saved = data
				return nil
			}
			got, err = Find(t.Context(), sources, &memory)
		}
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("seed %d: %d partitions, want %d", seed, len(got), len(want))
		}
		// Saved progress that is damaged or belongs to other files is ignored.
		memory.Saved[len(memory.Saved)/2] ^= 1
		memory.Save = func([]byte) error { return nil }
		if got, err = Find(t.Context(), sources, &memory); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("seed %d, damaged: %d partitions, %v", seed, len(got), err)
		}
		memory.Save = func(data []byte) error { memory.Saved = data; return nil }
		if _, err = Find(t.Context(), sources, &memory); err != nil {
			t.Fatal(err)
		}
		want, err = Find(t.Context(), sources[:1], nil)
		if got, again := Find(t.Context(), sources[:1], &memory); errors.Join(err, again) != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("seed %d, of other sources: %v %v", seed, err, again)
		}
	}
	if stops < 100 {
		t.Errorf("stopped only %d times", stops)
	}
}
