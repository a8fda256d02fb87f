package pattern

import (
	"encoding/base64"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestWhichPatternsMayMatchBase64(t *testing.T) {
	const data = "some \xff\x00 bytes"
	for expression, want := range map[string]bool{
		`timeout`:      false,
		`(?i)timeout`:  false,
		`order-\d+`:    false,
		`\b4711\b`:     false,
		`^/wA=$`:       true,
		`(?i)4711ab==`: true,
		`order\w+`:     true,
		`.*`:           true,
	} {
		if got := mustCompile(t, expression).MayMatchBase64In([]byte(data)); got != want {
			t.Errorf("%s: %v, want %v", expression, got, want)
		}
	}
}

func TestNoMatchOfBase64IsRuledOut(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 2000 {
		raw := make([]byte, 1+random.IntN(40))
		for i := range raw {
			raw[i] = byte(random.Uint32())
		}
		text := base64.StdEncoding.EncodeToString(raw)
		cut := random.IntN(len(text))
		whole, head, tail := regexp.QuoteMeta(text), regexp.QuoteMeta(text[:cut]), regexp.QuoteMeta(text[cut+1:])
		for _, expression := range []string{
			whole, "^" + whole + "$", "a-b|" + whole, "(?i)" + strings.ToLower(whole), "-?" + whole,
			head + "." + tail, head + ".+", "(?i)-*" + whole, "(a-b.*|" + head + ").+",
		} {
			p := mustCompile(t, expression)
			if !p.MatchWhole([]byte(text)) || !p.MayMatchBase64In(slices.Concat([]byte("batch"), raw, []byte("end"))) {
				t.Fatalf("%s misses %s", expression, text)
			}
		}
	}
}
