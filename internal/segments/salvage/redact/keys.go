package redact

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/subtle"
	"encoding/binary"
	"math/rand/v2"
	"slices"
)

// keyCipher replaces keys so that text stays text, and different keys stay different.
type keyCipher struct{ text, binary *permutation }

func newKeyCipher(random *rand.ChaCha8) keyCipher {
	return keyCipher{text: newPermutation(random, ' ', '~'), binary: newPermutation(random, 0, 0xff)}
}

// apply replaces a key by its image.
func (c keyCipher) apply(key []byte) {
	if c.text.covers(key) {
		c.text.apply(key)
		return
	}
	// A printable image may already belong to a text key, so follow the permutation until the image is binary again.
	// That ends at the latest when its cycle returns to the key.
	c.binary.apply(key)
	for c.text.covers(key) {
		c.binary.apply(key)
	}
}

// rounds is the number of Feistel rounds, as in the format-preserving cipher FF1 (NIST SP 800-38G). Long keys would need
// only four.
const rounds = 10

// permutation is a secret permutation of the strings of each length, over an alphabet of consecutive bytes.
//
// It is a Feistel network: each round adds a pseudorandom function of one half of the string to the other half, modulo
// the size of the alphabet. That can be undone, so no two strings have the same image. A single byte has no halves, and
// is looked up in a table.
type permutation struct {
	first, last byte // of the alphabet
	aes         cipher.Block
	oneByte     []int

	// These are fields only because arguments of cipher.Block would be allocated for each call.
	mac, mask [aes.BlockSize]byte
}

func newPermutation(random *rand.ChaCha8, first, last byte) *permutation {
	var key [32]byte
	_, _ = random.Read(key[:])        // never fails
	block, _ := aes.NewCipher(key[:]) // fails only for a wrong key size
	return &permutation{first: first, last: last, aes: block, oneByte: rand.New(random).Perm(int(last-first) + 1)}
}

// covers reports whether all bytes of s are in the alphabet.
func (p *permutation) covers(s []byte) bool {
	return !slices.ContainsFunc(s, func(c byte) bool { return c < p.first || c > p.last })
}

// apply replaces s, which the alphabet must cover, by its image.
func (p *permutation) apply(s []byte) {
	if len(s) == 1 {
		s[0] = p.first + byte(p.oneByte[s[0]-p.first])
		return
	}
	changed, other := s[:len(s)/2], s[len(s)/2:]
	for round := range byte(rounds) {
		p.authenticate(round, len(s), other)
		p.addMask(changed)
		changed, other = other, changed
	}
}

// authenticate sets p.mac to the CBC-MAC of a half. Its first block has the round and the length of the whole string,
// so no input is a prefix of another, which a CBC-MAC needs to be pseudorandom.
func (p *permutation) authenticate(round byte, length int, half []byte) {
	p.mac = [aes.BlockSize]byte{round}
	binary.BigEndian.PutUint64(p.mac[8:], uint64(length))
	p.aes.Encrypt(p.mac[:], p.mac[:])
	for len(half) > 0 {
		n := subtle.XORBytes(p.mac[:], p.mac[:], half)
		p.aes.Encrypt(p.mac[:], p.mac[:])
		half = half[n:]
	}
}

// addMask adds the key stream of counter mode to a half, starting at the counter p.mac.
func (p *permutation) addMask(half []byte) {
	size := uint32(p.last-p.first) + 1
	unbiased := 256 - 256%size // higher bytes of the stream would make some summands more likely than others
	for counter := binary.BigEndian.Uint64(p.mac[8:]); len(half) > 0; counter++ {
		binary.BigEndian.PutUint64(p.mac[8:], counter)
		p.aes.Encrypt(p.mask[:], p.mac[:])
		for _, summand := range p.mask {
			if len(half) > 0 && uint32(summand) < unbiased {
				half[0] = p.first + byte((uint32(half[0]-p.first)+uint32(summand))%size)
				half = half[1:]
			}
		}
	}
}
