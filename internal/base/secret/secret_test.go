package secret

import (
	"crypto/hmac"
	"crypto/sha256"
	"testing"
	"testing/quick"
)

func TestEarlierDataDoesNotChangeAHash(t *testing.T) {
	key := New(t.Context())
	hasher := key.Hasher()
	isHMAC := func(data []byte) bool {
		fresh := hmac.New(sha256.New, key[:])
		fresh.Write(data)
		return hasher.Hash(data) == [sha256.Size]byte(fresh.Sum(nil))
	}
	if err := quick.Check(isHMAC, nil); err != nil {
		t.Error(err)
	}
}
