package pattern

import (
	"encoding/base64"
	"math/rand/v2"
	"regexp"
	"slices"
	"testing"
)

func TestWhichPatternsMatchBase64(t *testing.T) {
	const binary = "\xe3\xbd\x75" // 4711 in base64
	for expression, want := range map[string]bool{
		`4711`:          true,
		`^4711$`:        true,
		`\b4711\b`:      true,
		`4710|4711`:     true,
		`(4711)|a.*`:    true,
		`471`:           false,
		`47111234`:      false,
		`^\w+$`:         false,
		`\d\d\d\d`:      false,
		`47.*`:          false,
		`4711(timeout)`: false,
	} {
		p := mustCompile(t, expression)
		if p.MatchBase64([]byte(binary)) != want || p.MayMatchBase64In([]byte("some "+binary+" bytes")) != want {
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
