package pattern

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"testing"
)

func mustCompile(t testing.TB, expression string) *Pattern {
	t.Helper()
	p, err := Compile(expression)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestRequiredLiterals(t *testing.T) {
	for expression, want := range map[string]string{
		`timeout`:                        `[["timeout"]]`,
		`(?i)TimeOut`:                    `[["timeout"]]`,
		`^\b4711\b$`:                     `[["4711"]]`,
		`(?:4711)|(?:4850)`:              `[["4711" "4850"]]`,
		`order-152[19]`:                  `[["order-1521" "order-1529"]]`,
		`colou?r`:                        `[["color" "colour"]]`,
		`error|errors`:                   `[["error"]]`,
		`[a-z.]+@mail\.test`:             `[["@mail.test"]]`,
		`(Timeout|Refused) after \w+ ms`: `[["Refused after " "Timeout after "] [" ms"]]`,
		`id=\w+;name|x.*zone`:            `[[";name" "zone"]]`,
		`(abc)+(de){2}(fg){0,2}(hi)*`:    `[["abc"] ["de"]]`,
		`(?i)ask`:                        `[["ask" "as⤪" "a\xe5\xbfk" "a\xe5\xbf⤪"]]`,
		`abc\x{fffd}de`:                  `[["abc"] ["de"]]`,
		`abc|\w+`:                        `[]`,
		`abc|`:                           `[]`,
		``:                               `[]`,
	} {
		var got [][]string
		for _, f := range mustCompile(t, expression).required {
			got = append(got, f.literals)
		}
		if text := fmt.Sprintf("%q", got); text != want {
			t.Errorf("%s: %s, want %s", expression, text, want)
		}
	}
}

// agreesWithRegexp compares all methods with Go's regexp, and returns whether the text matches.
func agreesWithRegexp(t *testing.T, p *Pattern, reference *regexp.Regexp, text []byte) bool {
	t.Helper()
	want := reference.Match(text)
	if p.Match(text) != want {
		t.Fatalf("%q in %q: Match isn't %v", p, text, want)
	}
	// These bytes form a character with a cut one at either end of the text.
	if batch := slices.Concat([]byte("batch\xc3"), text, []byte("\xbcend")); want && !p.MayMatchIn(batch) {
		t.Fatalf("%q matches %q, but not within a batch", p, text)
	}
	return want
}

// characters have unusual cases, differ from each other only in the caseBit, or stand for invalid UTF-8.
var characters = []string{
	"a", "A", "b", "k", "K", "\u212a", "s", "S", "\u017f", "ü", "Ü", "ß", "\u1e9e", "i", "\u0130", "σ", "ς", "Σ", "р", "Р",
	"1", "@", "`", "\ufffd", "\n",
}

var invalidUTF8 = []string{"\xff", "\xc3", "\xbc", "\xe2\x84", "\xed\xa0\x80"}

func draw(random *rand.Rand, most int, from []string) string {
	var b strings.Builder
	for range random.IntN(most + 1) {
		b.WriteString(from[random.IntN(len(from))])
	}
	return b.String()
}

// nearMatch returns a text that usually matches a pattern, and otherwise narrowly fails to.
func nearMatch(random *rand.Rand, re *syntax.Regexp) string {
	anything := slices.Concat(characters, invalidUTF8)
	var b strings.Builder
	switch re.Op {
	case syntax.OpLiteral:
		for _, r := range re.Rune {
			same := regexp.MustCompile("(?i)^" + regexp.QuoteMeta(string(r)) + "$")
			if other := anything[random.IntN(len(anything))]; same.MatchString(other) || random.IntN(30) == 0 {
				b.WriteString(other)
			} else {
				b.WriteRune(r)
			}
		}
	case syntax.OpCharClass:
		if len(re.Rune) > 0 {
			b.WriteRune(re.Rune[random.IntN(len(re.Rune))])
		}
	case syntax.OpAlternate:
		return nearMatch(random, re.Sub[random.IntN(len(re.Sub))])
	case syntax.OpConcat, syntax.OpCapture:
		for _, sub := range re.Sub {
			b.WriteString(nearMatch(random, sub))
		}
	case syntax.OpStar, syntax.OpPlus, syntax.OpQuest, syntax.OpRepeat:
		for range random.IntN(3) {
			b.WriteString(nearMatch(random, re.Sub[0]))
		}
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return draw(random, 1, anything)
	}
	return b.String()
}

func TestTheLiteralsNeverChangeAMatch(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	operators := []string{
		"(?i)", "(?i)", "(?-i)", "(?i:ks)", "(a|bk)", "(üs|)", "(", ")", "|", "|", "*", "+", "?", "{0,2}", "{2}", ".", `\b`, `\B`, "^", "$",
		"[aA]", "[kK]", "[a-c]", `\d`, "[^a]", `[a\x{fffd}]`, `[^\x00-\x{10ffff}]`, `\x{d800}`, `\xfc`, "kasks1aksaskka1ksakas",
	}
	tokens, anything := slices.Concat(operators, characters), slices.Concat(characters, invalidUTF8)
	matched, ruledOut := 0, 0
	for range 2000 {
		expression := draw(random, 10, tokens)
		reference, err := regexp.Compile(expression)
		if err != nil {
			continue
		}
		p := mustCompile(t, expression)
		tree, _ := syntax.Parse(expression, syntax.Perl)
		for range 8 {
			text := []byte(draw(random, 2, anything) + nearMatch(random, tree) + draw(random, 2, anything))
			if agreesWithRegexp(t, p, reference, text) {
				matched++
			} else if !p.MayMatchIn(text) {
				ruledOut++
			}
		}
	}
	if matched < 1000 || ruledOut < 1000 {
		t.Errorf("the test is weak: %d texts match, and %d are ruled out", matched, ruledOut)
	}
}

// The texts are long and differ in how rare the bytes of the literals are, so that a finder uses both of its methods.
func TestAFinderAgreesWithBytesContains(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	letters := []string{"a", "b", "c", "A", "B", "C"}
	for round := range 3000 {
		ignoredBits, canonical := byte(0), func(s string) string { return s }
		if round%2 == 0 {
			ignoredBits, canonical = caseBit, strings.ToLower
		}
		text := bytes.Repeat([]byte("."), random.IntN(2<<random.IntN(14)))
		for range random.IntN(1 + len(text)>>random.IntN(10)) {
			text[random.IntN(len(text))] = letters[random.IntN(len(letters))][0]
		}
		var literals []string
		for range 1 + random.IntN(5) {
			literal := "a" + draw(random, 24, letters)
			literals = append(literals, canonical(literal))
			// The literal may be cut short by the end of the text.
			places := []int{0, random.IntN(len(text) + 1), max(0, len(text)-len(literal)+random.IntN(2))}
			if random.IntN(4) == 0 {
				copy(text[places[random.IntN(len(places))]:], literal)
			}
		}
		searched := canonical(string(text))
		want := slices.ContainsFunc(literals, func(literal string) bool { return strings.Contains(searched, literal) })
		if f := newFinder(newChoice(literals), ignoredBits); f.isIn(text) != want || f.sample(text) != want {
			t.Fatalf("round %d: %q in %q: want %v", round, literals, text, want)
		}
	}
}

func TestALongLiteralIsSplit(t *testing.T) {
	for length, want := range map[int]int{longEnough: 1, longEnough + 1: 2} {
		expression := strings.Repeat("a", length-1) + "b"
		if got := len(mustCompile(t, expression).required); got != want {
			t.Errorf("%d bytes become %d literals, want %d", length, got, want)
		}
	}
}

func TestALongListOfAlternativesKeepsItsLiterals(t *testing.T) {
	var ids []string
	for i := range 1000 {
		ids = append(ids, fmt.Sprintf("order-%06d", i*997))
	}
	p := mustCompile(t, strings.Join(ids, "|"))
	for _, id := range ids {
		if !p.Match([]byte("<" + id + ">")) {
			t.Errorf("%s isn't found", id)
		}
	}
	if p.MayMatchIn([]byte("<order-000998>")) {
		t.Error("another id isn't ruled out")
	}
}

func FuzzMatch(f *testing.F) {
	f.Add(`(?i)kafka`, []byte("\u212aafka"))
	f.Add(`(?i)MESSAGE|münchen`, []byte("me\u017f\u017fage"))
	f.Add(`\ba\x{fffd}b`, []byte("a\xffb"))
	f.Add(`^a(zzz){0,2}[b-d]+$`, []byte("ac"))
	f.Add(`(?i:x)@Y`, []byte("X`Y"))
	f.Fuzz(func(t *testing.T, expression string, text []byte) {
		if reference, err := regexp.Compile(expression); err == nil {
			agreesWithRegexp(t, mustCompile(t, expression), reference, text)
		}
	})
}

// BenchmarkMatch searches the values of a batch, and one value, neither of which has a match.
func BenchmarkMatch(b *testing.B) {
	random := rand.New(rand.NewPCG(5, 6))
	var batch []byte
	for len(batch) < 1<<20 {
		batch = fmt.Appendf(batch, `{"id":"%016x","customer":%d,"city":"%s","note":"%s"}`, random.Uint64(), random.IntN(400_000),
			draw(random, 1, []string{"Berlin", "Lisbon", "Austin"}), draw(random, 9, []string{"please ", "leave ", "at ", "the ", "door ", "with ", "your "}))
	}
	for _, expression := range []string{`zzqq`, `timeout`, `(?i)zzqq`, `(?i)timeout`, `\b471100\b`, `zzqq|yyww`, `timeout|refused|471100`, `(?i)session`} {
		p := mustCompile(b, expression)
		for _, size := range []int{16 << 10, 128} {
			b.Run(fmt.Sprint(expression, "/", size), func(b *testing.B) {
				b.SetBytes(int64(len(batch)))
				for b.Loop() {
					for text := range slices.Chunk(batch, size) {
						p.Match(text)
					}
				}
			})
		}
	}
}
