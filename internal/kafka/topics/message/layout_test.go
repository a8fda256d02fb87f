package message_test

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/kafka/topics/message/messagetest"
)

// A layout accepts every valid message, and no message that Read refuses.
func TestLayoutAgreesWithRead(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, schema := range slices.Concat(message.Offsets(), message.Transactions(), message.Shares(), message.Metadata(), message.Tiers()) {
		for version := int16(schema.Valid.Begin); schema.Valid.Has(version); version++ {
			layout := schema.Layout(version)
			for range 20 {
				valid := messagetest.Generator{Rand: random}.Message(nil, &schema, version)
				if size, ok := layout.Size(valid); !ok || size != len(valid) {
					t.Fatalf("%s %d: size %d, %v for %x", schema.Name, version, size, ok, valid)
				}
				for _, b := range append(damagedCopies(random, valid), valid) {
					_, want, err := schema.Read(b, version)
					if size, ok := layout.Size(b); ok && (err != nil || size != want) {
						t.Fatalf("%s %d: size %d for %x, but Read returns %d, %v", schema.Name, version, size, b, want, err)
					}
				}
			}
		}
	}
}

func damagedCopies(random *rand.Rand, valid []byte) (copies [][]byte) {
	for range min(len(valid), 20) {
		at := random.IntN(len(valid))
		changed := slices.Clone(valid)
		changed[at] = []byte{0, 1, 2, 0x7f, 0x80, 0xff}[random.IntN(6)]
		copies = append(copies, changed, valid[:at])
	}
	return copies
}

func TestLayoutRefusesAStringThatIsTooLong(t *testing.T) {
	v0 := message.Versions{End: 1}
	schema := message.Schema{Valid: v0, Flexible: v0, Fields: []message.Field{{Kind: message.String, InVersions: v0}}}
	for length, want := range map[int]bool{math.MaxInt16: true, math.MaxInt16 + 1: false} {
		b := append(binary.AppendUvarint(nil, uint64(length+1)), make([]byte, length+1)...)
		if _, ok := schema.Layout(0).Size(b); ok != want {
			t.Errorf("%d bytes: %v", length, ok)
		}
	}
}
