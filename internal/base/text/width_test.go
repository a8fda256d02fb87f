package text

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestTextIsShortenedInColumns(t *testing.T) {
	for _, c := range [][2]string{
		{Pad("東京", 6), "東京  "}, {Pad("東京", 3), "東京"}, {Pad("e\u0301", 2), "e\u0301 "},
		{Truncate("one two three", 10), "one two t…"}, {Truncate("東京都", 6), "東京都"}, {Truncate("東京都", 4), "東…"},
		{Truncate("東京都", 0), "東京都"}, {Truncate("\x00\x00\x00\x00", 3), "\x00\x00…"},
		{Cut("東京 の倉庫から", 10), "東京 の倉…"}, {Cut("東京都 倉庫から", 10), "東京都 …"},
		{Shorten("東京都の倉庫", 9), "東京…倉庫"}, {Shorten("\x00\x00\x00\x00", 3), "\x00…\x00"},
		{ShortenPath("東京/倉庫/a", 8), "…/倉庫/a"}, {ShortenPath("東京/倉庫/a", 7), "…/a"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}

func TestShortenedTextFillsItsColumnsWithWholeLetters(t *testing.T) {
	letters := []string{"a", "ü", "e\u0301", "東", "👍", "👍🏽", "🇯🇵"}
	columns := []int{1, 1, 1, 2, 2, 2, 2}
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		whole, total, boundaries := "", 0, []int{0}
		for range random.IntN(30) {
			i := random.IntN(len(letters))
			whole, total = whole+letters[i], total+columns[i]
			boundaries = append(boundaries, len(whole))
		}
		if Width(whole) != total {
			t.Fatalf("%s takes %d columns, want %d", whole, Width(whole), total)
		}
		width := 1 + random.IntN(40)
		for _, short := range []string{
			Truncate(whole, width), Cut(whole, width), Shorten(whole, width), ShortenPath(whole, width), ShortenAll([]string{whole}, width)[0],
		} {
			start, end, isShortened := strings.Cut(short, ellipsis)
			isPart := strings.HasPrefix(whole, start) && strings.HasSuffix(whole, end)
			hasWholeLetters := slices.Contains(boundaries, len(start)) && slices.Contains(boundaries, len(whole)-len(end))
			fills := min(total, width-2) <= Width(short) && Width(short) <= width
			if isShortened != (total > width) || !isPart || !hasWholeLetters || !fills {
				t.Errorf("%s becomes %s in %d columns", whole, short, width)
			}
		}
	}
}

func TestShortenedNamesStayDistinct(t *testing.T) {
	for _, c := range []struct{ names, want []string }{
		{[]string{"orders-0", "payments-fraud-store-changelog-7"}, []string{"orders-0", "payments-f…angelog-7"}},
		{
			[]string{"payments-app1-store-changelog-7", "payments-app2-store-changelog-7", "payments-app2-store-changelog-8"},
			[]string{"payments-app1…elog-7", "payments-app2…elog-7", "payments-a…angelog-8"},
		},
		{ // the difference is too far from both ends
			[]string{"payments-fraud-detector-1-aggregate-changelog-7", "payments-fraud-detector-2-aggregate-changelog-7"},
			[]string{"payments-fraud-detector-1-aggregate-changelog-7", "payments-fraud-detector-2-aggregate-changelog-7"},
		},
	} {
		if got := ShortenAll(c.names, 20); !slices.Equal(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
