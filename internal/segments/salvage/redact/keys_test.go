package redact

import (
	"bytes"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"regexp"
	"testing"
)

var printable = regexp.MustCompile(`^[ -~]*$`)

func image(p keyCipher, key []byte) []byte {
	key = bytes.Clone(key)
	p.apply(key)
	return key
}

func seeded(seed byte) keyCipher { return newKeyCipher(rand.NewChaCha8([32]byte{seed})) }

func TestShortKeysArePermuted(t *testing.T) {
	p, other := seeded(1), seeded(2)
	for length := range 3 {
		count := 1 << (8 * length)
		images := map[string]bool{}
		unchanged, sameForBoth := 0, 0
		for n := range count {
			key := []byte{byte(n), byte(n >> 8)}[:length]
			got := image(p, key)
			images[string(got)] = true
			if printable.Match(got) != printable.Match(key) {
				t.Fatalf("%q becomes %q", key, got)
			}
			if bytes.Equal(got, key) {
				unchanged++
			}
			if bytes.Equal(got, image(other, key)) {
				sameForBoth++
			}
		}
		// Text and binary keys are permuted separately, and a random permutation has one fixed point on average.
		if len(images) != count || unchanged > 7 || sameForBoth > 7 {
			t.Errorf("%d keys of %d bytes: %d images, %d unchanged, %d the same with another secret", count, length, len(images), unchanged, sameForBoth)
		}
	}
}

// Keys often differ only in one digit. Their images must not show that.
func TestEveryBitOfAKeyChangesItsWholeImage(t *testing.T) {
	p := seeded(1)
	for _, length := range []int{15, 16, 17, 31, 32, 33, 65, 200} {
		key := make([]byte, length)
		first := image(p, key)
		if !bytes.Equal(first, image(p, key)) {
			t.Fatalf("a key of %d bytes has two images", length)
		}
		for bit := range 8 * length {
			key[bit/8] ^= 1 << (bit % 8)
			differing := 0
			for i, b := range image(p, key) {
				differing += bits.OnesCount8(b ^ first[i])
			}
			key[bit/8] = 0
			if share := float64(differing) / float64(8*length); share < 0.3 || share > 0.7 {
				t.Errorf("bit %d of %d bytes changes %d bits of the image", bit, length, differing)
			}
		}
	}
}

func TestTextKeysStayTextAndShowNothing(t *testing.T) {
	const count = 2000
	p := seeded(1)
	for _, length := range []int{4, 5, 16, 33, 100} {
		images := map[string]bool{}
		characters := make([]map[byte]bool, length) // that occur at each position
		for i := range characters {
			characters[i] = map[byte]bool{}
		}
		for n := range count {
			got := image(p, fmt.Appendf(nil, "%0*d", length, n))
			if !printable.Match(got) || images[string(got)] {
				t.Fatalf("key %d of %d bytes becomes %q, which is binary or taken", n, length, got)
			}
			images[string(got)] = true
			for i, c := range got {
				characters[i][c] = true
			}
		}
		for i, seen := range characters {
			if len(seen) != 95 {
				t.Errorf("position %d of %d has only %d different characters", i, length, len(seen))
			}
		}
	}
}
