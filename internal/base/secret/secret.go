// Package secret makes the random key with which a run redacts keys, values and names. The key only exists in memory, so
// that nobody can test a guess against the output.
package secret

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"hash"
	"sync"
)

// Key is the secret of one run.
type Key [32]byte

type contextKey struct{}

// New returns a random key, unless a test has fixed one.
func New(ctx context.Context) Key {
	key, isFixed := ctx.Value(contextKey{}).(Key)
	if !isFixed {
		_, _ = rand.Read(key[:]) // never fails
	}
	return key
}

// Fixed returns a context in which New returns key. It is for tests.
func Fixed(ctx context.Context, key Key) context.Context {
	return context.WithValue(ctx, contextKey{}, key)
}

// Hasher computes the HMAC-SHA-256 of data with one key. Several goroutines may use it at once.
type Hasher struct {
	states sync.Pool // preparing an HMAC for a key takes longer than hashing a typical record
}

type hashState struct {
	hmac hash.Hash
	sum  [sha256.Size]byte
}

// Hasher returns the Hasher for k.
func (k Key) Hasher() *Hasher {
	return &Hasher{states: sync.Pool{New: func() any { return &hashState{hmac: hmac.New(sha256.New, k[:])} }}}
}

// Hash returns the hash of data.
func (h *Hasher) Hash(data []byte) [sha256.Size]byte {
	state := h.states.Get().(*hashState)
	defer h.states.Put(state)
	state.hmac.Reset()
	state.hmac.Write(data)
	return [sha256.Size]byte(state.hmac.Sum(state.sum[:0]))
}
