// Package secret makes the random key with which a run redacts keys, values and names. The key only exists in memory, so
// that nobody can test a guess against the output.
package secret

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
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

// Hash returns the HMAC-SHA-256 of data.
func (k Key) Hash(data []byte) []byte {
	hash := hmac.New(sha256.New, k[:])
	hash.Write(data)
	return hash.Sum(nil)
}
