package salvage

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// wreck changes a log at random places: flipped bits, runs of zeros and noise,
// bytes removed and added.
func wreck(r *rand.Rand, data []byte) []byte {
	data = bytes.Clone(data)
	for range r.IntN(6) {
		if len(data) < 100 {
			break
		}
		at := r.IntN(len(data))
		n := min(1+r.IntN(400), len(data)-at)
		switch r.IntN(6) {
		case 0, 1:
			data[at] ^= 1 << r.IntN(8)
		case 2:
			clear(data[at : at+n])
		case 3:
			copy(data[at:], batchtest.Noise(r.Uint64(), n))
		case 4:
			data = append(data[:at:at], data[at+n:]...)
		case 5:
			data = append(data[:at:at], append(batchtest.Noise(r.Uint64(), n), data[at:]...)...)
		}
	}
	return data
}

// Whatever happens to one or several replicas, the salvaged log is one that a
// recovering broker doesn't change (otherwise the salvage would fail). It
// contains only batches that exist in a replica, in order, and every batch that
// is whole in some replica.
func TestRandomDamage(t *testing.T) {
	profiles := []batchtest.Profile{batchtest.Plain(), batchtest.Transactional(), batchtest.Compacted(), batchtest.Wild(), batchtest.Legacy()}
	for seed := range uint64(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(seed, 1))
			p := batchtest.GeneratePartition(seed, profiles[seed%5], 1+r.IntN(3))
			p.Topic, p.TopicID = "t", [16]byte{1}
			var request call
			var sources []byte
			for i := range 1 + r.IntN(3) {
				p.Files = map[string][]byte{}
				for _, s := range p.Segments {
					data := wreck(r, s.Data)
					p.Files[batchtest.FileName(s.Layout.BaseOffset, ".log")] = data
					sources = append(sources, data...)
				}
				dir, err := p.Write(t.TempDir())
				if err != nil {
					t.Fatal(err)
				}
				if i == 0 {
					request.Paths = []string{dir}
				} else {
					request.From = append(request.From, dir)
				}
			}
			request.Store.TopicFlags.SegmentBytes = new(1 + r.Int64N(100_000))
			result := salvage(t, request)
			kept := map[string]bool{}
			for _, b := range result.copied(t) {
				kept[string(b)] = true
				if !bytes.Contains(sources, b) {
					t.Fatalf("a batch of %d bytes from nowhere", len(b))
				}
			}
			missing := 0
			for _, s := range p.Segments {
				for i := range s.Layout.Batches {
					if b := s.Layout.Bytes(s.Data, i); bytes.Contains(sources, b) && !kept[string(b)] {
						missing++
					}
				}
			}
			if missing > 0 {
				t.Errorf("%d whole batches are missing", missing)
			}
			for _, dir := range append(request.Paths, request.From...) {
				checkAccount(t, dir, &result)
			}
		})
	}
}

var errStop = errors.New("stop")

// An interrupted run leaves nothing of the unfinished partition.
func TestInterrupted(t *testing.T) {
	p := batchtest.GeneratePartition(3, batchtest.Plain(), 3)
	p.Topic = "t"
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for at := 1; ; at++ {
		base := filepath.Join(t.TempDir(), "out")
		ctx, cancel := context.WithCancel(t.Context())
		n := 0
		err := call{Paths: []string{dir}, Request: Request{OutDir: base}}.run(ctx, nil, func(Event) error {
			if n++; n == at {
				if at%2 == 0 {
					cancel()
				} else {
					return errStop
				}
			}
			return nil
		})
		cancel()
		entries, readErr := os.ReadDir(base)
		if readErr != nil && !errors.Is(readErr, os.ErrNotExist) { // a directory that stays empty is removed
			t.Fatal(readErr)
		}
		if n < at {
			if err != nil || len(entries) < 2 {
				t.Errorf("done, with %v: %v", entries, err)
			}
			return
		}
		if errors.Is(err, context.Canceled) && len(entries) == 2 && entries[0].Name() == "t-0" {
			continue // cancelled when the partition was complete
		}
		if len(entries) != 0 {
			t.Errorf("stopped at object %d (%v): %v is left", at, err, entries)
		}
	}
}
