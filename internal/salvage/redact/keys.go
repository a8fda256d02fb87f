package redact

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/subtle"
	"encoding/binary"
	"math/rand/v2"
)

// rounds is the number of Feistel rounds, as in the format-preserving cipher FF1 (NIST SP 800-38G). Long keys would need
// only four.
const rounds = 10

// permutation is a secret permutation of the byte strings of each length.
//
// It is a Feistel network: each round XORs one half of the string with a pseudorandom function of the other half. That
// can be undone, so no two strings have the same image. A single byte has no halves, and is looked up in a table.
type permutation struct {
	aes     cipher.Block
	oneByte []int

	// These are fields only because arguments of cipher.Block would be allocated for each call.
	mac, mask [aes.BlockSize]byte
}

func newPermutation(random *rand.ChaCha8) *permutation {
	var key [32]byte
	_, _ = random.Read(key[:])        // never fails
	block, _ := aes.NewCipher(key[:]) // fails only for a wrong key size
	return &permutation{aes: block, oneByte: rand.New(random).Perm(256)}
}

// apply replaces s by its image.
func (p *permutation) apply(s []byte) {
	if len(s) == 1 {
		s[0] = byte(p.oneByte[s[0]])
		return
	}
	changed, other := s[:len(s)/2], s[len(s)/2:]
	for round := range byte(rounds) {
		p.authenticate(round, len(s), other)
		p.xorMask(changed)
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

// xorMask XORs a half with the key stream of counter mode, starting at the counter p.mac.
func (p *permutation) xorMask(half []byte) {
	for counter := binary.BigEndian.Uint64(p.mac[8:]); len(half) > 0; counter++ {
		binary.BigEndian.PutUint64(p.mac[8:], counter)
		p.aes.Encrypt(p.mask[:], p.mac[:])
		n := subtle.XORBytes(half, half, p.mask[:])
		half = half[n:]
	}
}
