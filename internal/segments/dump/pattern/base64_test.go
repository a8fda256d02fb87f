package pattern

import (
	"encoding/base64"
	"encoding/binary"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestWhichPatternsMatchBase64(t *testing.T) {
	const raw = "\xe3\xbd\x75" // 4711 in base64
	for expression, want := range map[string]bool{
		`4711`:          true,
		`^4711$`:        true,
		`\b4711\b`:      true,
		`4710|4711`:     true,
		`(4711)|a.*`:    true,
		`47[01][01]`:    true,
		`471\w`:         true,
		`47\d\d`:        false,
		`471`:           false,
		`47111234`:      false,
		`^\w+$`:         false,
		`\d\d\d\d`:      false,
		`47.*`:          false,
		`4711(timeout)`: false,
	} {
		p := mustCompile(t, expression)
		if p.MatchBase64([]byte(raw)) != want || p.MayMatchBase64In([]byte("some "+raw+" bytes")) != want {
			t.Errorf("%s: want %v", expression, want)
		}
	}
	if mustCompile(t, "dGV4dA==").MatchBase64([]byte("text")) {
		t.Error("a text matches by its base64, which no format prints")
	}
}

func TestBinaryDataMatchesItsBase64(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 500 {
		raw := []byte{0xff}
		for range random.IntN(60) {
			raw = append(raw, byte(random.Uint32()))
		}
		sibling := slices.Clone(raw)
		sibling[random.IntN(len(raw))] ^= 1
		whole := regexp.QuoteMeta(base64.StdEncoding.EncodeToString(raw))
		other := regexp.QuoteMeta(base64.StdEncoding.EncodeToString(sibling))
		for _, expression := range []string{whole, "^" + whole + "$", "a-b.*|" + whole, "(?:" + other + ")|(?:" + whole + ")"} {
			exact := mustCompile(t, expression)
			folded, err := exact.IgnoringCase()
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range []*Pattern{exact, folded} {
				if !p.MatchBase64(raw) || !p.MayMatchBase64In(slices.Concat([]byte("batch"), raw, []byte("end"))) {
					t.Fatalf("%s misses %x", p, raw)
				}
				if p.MatchBase64(append(slices.Clone(raw), 0)) {
					t.Fatalf("%s matches more than %x", p, raw)
				}
			}
		}
	}
}

// The parser merges texts with a common beginning into one that ends in a class of characters, or in further alternatives.
func TestEveryEntryOfAListMatchesItsBase64(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	for range 100 {
		prefix := []byte{0xff}
		for range random.IntN(12) {
			prefix = append(prefix, byte(random.Uint32()))
		}
		first, step, anchored := random.IntN(1<<15), 1+random.IntN(30), random.IntN(2) == 0
		var keys [][]byte
		var texts []string
		for i := range 2 + random.IntN(1<<random.IntN(10)) {
			key := binary.BigEndian.AppendUint16(slices.Clone(prefix), uint16(first+i*step))
			text := regexp.QuoteMeta(base64.StdEncoding.EncodeToString(key))
			if anchored {
				text = "^" + text + "$"
			}
			keys, texts = append(keys, key), append(texts, "(?:"+text+")")
		}
		p := mustCompile(t, strings.Join(texts, "|"))
		for _, key := range keys {
			if !p.MatchBase64(key) || !p.MayMatchBase64In(key) {
				t.Fatalf("%s misses %x", p, key)
			}
		}
		if other := binary.BigEndian.AppendUint16(prefix, uint16(first-1)); p.MatchBase64(other) {
			t.Fatalf("%s matches %x", p, other)
		}
	}
}
