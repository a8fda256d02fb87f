package message_test

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/kafka/topics/message/messagetest"
)

// A message that is written again reads the same, and from then on its bytes don't
// change. The first writing only removes tagged fields with their default, and
// sorts the tags.
func TestAppendIsReadTheSame(t *testing.T) {
	g := messagetest.Generator{Rand: rand.New(rand.NewPCG(9, 9))}
	for _, table := range tables() {
		for i := range table {
			s := &table[i]
			for v := s.Valid.Begin; v < s.Valid.End; v++ {
				for range 20 {
					b := g.Message(nil, s, int16(v))
					m, _, err := s.Read(b, int16(v))
					if err != nil {
						t.Fatal(err)
					}
					written := m.Append(nil)
					again, n, err := s.Read(written, int16(v))
					if err != nil || n != len(written) || len(written) > len(b) {
						t.Fatalf("%s version %d: %d of %d bytes read, %d before, %v", s.Name, v, n, len(written), len(b), err)
					}
					if got, want := again.AppendJSON(nil), m.AppendJSON(nil); !bytes.Equal(got, want) {
						t.Fatalf("%s version %d:\n got %s\nwant %s", s.Name, v, got, want)
					}
					if !bytes.Equal(again.Append(nil), written) {
						t.Fatalf("%s version %d: written in two ways", s.Name, v)
					}
				}
			}
		}
	}
}

func TestNew(t *testing.T) {
	m := schemaNamed(t, "PartitionRecord").New(1)
	m.Get("partitionId").Int = 7
	message.SetUUIDs(m.Get("directories"), [][16]byte{{1}})
	m.Get("isr").SetInts([]int32{3, 4})
	m.Get("leaderRecoveryState").Int = 1
	want := unhex(t, "00000007"+"00000000000000000000000000000000"+"01"+"03 00000003 00000004"+"01"+"01"+"ffffffff"+"ffffffff"+"ffffffff"+
		"02 01000000000000000000000000000000"+"01 00 01 01")
	if got := m.Append(nil); !bytes.Equal(got, want) {
		t.Errorf("\n got %x\nwant %x", got, want)
	}
	topic := schemaNamed(t, "TopicRecord").New(0)
	topic.Get("name").SetText("foo")
	if got, want := topic.Append([]byte("x")), unhex(t, "78 04 666f6f 00000000000000000000000000000000 00"); !bytes.Equal(got, want) {
		t.Errorf("\n got %x\nwant %x", got, want)
	}
}
