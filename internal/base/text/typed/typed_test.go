package typed_test

import (
	"fmt"
	"math"
	"math/rand"
	"slices"
	"strings"
	"testing"
	"testing/quick"
	"time"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/typed"
)

var now = time.UnixMilli(1_700_003_600_000).In(time.FixedZone("", 3600))

func parseTime(s string) (int64, string, error) { return typed.Time(s, now) }

func noNote[T any](parse func(string) (T, error)) func(string) (T, string, error) {
	return func(s string) (T, string, error) {
		v, err := parse(s)
		return v, "", err
	}
}

// spellings are inputs by their meaning: plain ones, those that need a note, and wrong ones.
type spellings[T comparable] struct {
	plain, noted map[T][]string
	refused      []string
}

func (c spellings[T]) check(t *testing.T, parse func(string) (T, string, error)) {
	t.Helper()
	for noted, table := range map[bool]map[T][]string{false: c.plain, true: c.noted} {
		for want, inputs := range table {
			for _, s := range inputs {
				if got, note, err := parse(s); got != want || err != nil || (note != "") != noted {
					t.Errorf("%q: %v, note %q, %v; want %v, a note: %v", s, got, note, err, want, noted)
				}
			}
		}
	}
	for _, s := range append(c.refused, "", " ", "x", "99999999999999999999") {
		if got, _, err := parse(s); err == nil {
			t.Errorf("%q is taken as %v", s, got)
		}
	}
}

func TestNumber(t *testing.T) {
	spellings[int64]{
		plain:   map[int64][]string{450: {"00000000000000000450", "+450", " 450\r", "0x1c2"}, 1341: {"1,341", "1_341", "1\u202f341"}, -1: {"-1"}},
		refused: []string{"1,34", "13,41", "0,341", "1.341", "1e3", "_1"},
	}.check(t, noNote(typed.Number))
}

func TestSizeAndRate(t *testing.T) {
	sizes := spellings[int64]{
		plain: map[int64][]string{
			1024: {"01024", "1KiB", "1Ki", "1 kib", "1,024 bytes", "1024B"}, 50 << 30: {"50Gi"},
			1_500_000: {"1.5MB", "1,500 kB", "1.5e+06"}, 4_100_000: {"4.1MB"},
		},
		noted:   map[int64][]string{50 << 30: {"50G", "50g"}, 3 << 29: {"1.5G", "1,5G"}},
		refused: []string{"4.096", "1.2.3MB", "MB", "-1MB", "9000000TiB", "1Mbit", "NaN"},
	}
	sizes.check(t, typed.Size)
	sizes.refused = append(sizes.refused, "0", "0MB/s", "0.4B/s", "/s", "inf", "1MBps", "100M B/s", "1MB/h")
	sizes.plain[3<<40] = []string{" 3 TiB/s "}
	sizes.plain[1e8] = []string{"100MB/s", "100 mb/S", "100 MB/sec"}
	sizes.check(t, typed.Rate)
}

func TestPeriod(t *testing.T) {
	spellings[time.Duration]{
		plain: map[time.Duration][]string{
			168 * time.Hour: {"1w", "7d", "168h0m0s", "7 days", "P7D", "604800000ms"}, 36 * time.Hour: {"1d12h", "1.5d", "P1DT12H"},
			6 * time.Minute: {"6m", "PT6M", "6 minutes"}, 8760 * time.Hour: {"1y"}, typed.Forever: {"-1", "9223372036854775807"},
		},
		noted:   map[time.Duration][]string{168 * time.Hour: {"604800000"}},
		refused: []string{"168", "604800", "0", "0s", "-1d", "6M", "6mo", "P6M", "P", "300y", "200y200y", "1d2"},
	}.check(t, typed.Period)
}

func TestTime(t *testing.T) {
	spellings[int64]{
		plain: map[int64][]string{-1: {"-1"}, 1_700_000_000_000: {
			"1700000000000", "1700000000s", "@1700000000", "1700000000.000", "1700000000000000us", "2023-11-14T22:13:20Z",
			"2023-11-14 23:13:20+0100", "2023-11-14 23:13:20.000000000 +0100 CET", "2023-11-14 22:13:20.000 UTC", "2023-11-14T14:13:20-08",
			"Tue Nov 14 22:13:20 UTC 2023", "Tue, 14 Nov 2023 23:13:20 +0100",
		}},
		noted: map[int64][]string{
			1_700_000_000_000: {"[2023-11-14 22:13:20,000]", "2023-11-14T22:13:20.000", "1h", "1 hour ago", "now-1h", "-60m"},
			1_699_920_000_000: {"2023-11-14", "2023/11/14 00:00"}, 1_700_000_000: {"1700000000"}, 17e14: {"1700000000000000"}, 20231114: {"20231114"},
		},
		refused: []string{"2023-02-30", "11/12/2023", "2023-11-14 22:13:20 CST", "now+1h"},
	}.check(t, parseTime)
	if _, note, _ := parseTime("2023-11-14 22:13"); !strings.Contains(note, "UTC") || !strings.Contains(note, "+01:00") {
		t.Errorf("the note %q doesn't name both zones", note)
	}
}

func TestMoment(t *testing.T) {
	const none = math.MaxInt64
	spellings[typed.Moment]{
		plain: map[typed.Moment][]string{
			{Offset: 30, Time: none}: {"30", "00000000000000000030"}, {Offset: 17e11, Time: none}: {"00000001700000000000"},
			{Offset: none, Time: 17e11}: {"1700000000000", "1700000000s"},
		},
		noted:   map[typed.Moment][]string{{Offset: 17e8, Time: none}: {"1700000000"}},
		refused: []string{"-2"},
	}.check(t, func(s string) (typed.Moment, string, error) { return typed.ParseMoment(s, now) })
}

func TestRelease(t *testing.T) {
	spellings[kafkaversion.Version]{
		plain: map[kafkaversion.Version][]string{{4}: {"4"}, {0, 10, 2, 2}: {"0.10.2.2"}, {3, 9}: {
			"3.9", "v3.9.0", "3.9-IV0", "kafka_2.13-3.9.0.tgz", "3.9.0 (Commit:84caaa6e)", "Kafka version: 3.9.0", "3.9.x.kraft", "apache/kafka:3.9.0", "0.45.0-kafka-3.9.0",
		}},
		noted:   map[kafkaversion.Version][]string{{3, 9}: {"7.9.1-ccs", "confluentinc/cp-kafka:7.9.1"}, {2, 8}: {"6.2.0-ce"}, {5, 0, 4}: {"5.0.4"}},
		refused: []string{"0.7", "4.x", "1.2.3.4.5", "4.1.0-ccs"},
	}.check(t, typed.Release)
}

func TestRangesAndLists(t *testing.T) {
	spellings[typed.Range]{
		plain: map[typed.Range][]string{
			{First: 8, Last: 1200}: {"8-1200", "008–1,200", "8..1200", "8 to 1200"}, {First: 8, Last: 8}: {"8"}, {First: 8, Last: math.MaxInt64}: {"8-"},
		},
		refused: []string{"9-8", "-8", "1-2-3"},
	}.check(t, noNote(typed.ParseRange))
	if _, _, err := typed.Numbers("1024,4,096"); err == nil {
		t.Error("4,096 is taken as two numbers")
	}
	for list, noted := range map[string]bool{"16,384": true, "1024,4096": false, "[0, 1]": false} {
		if items, note, err := typed.Numbers(list); len(items) != 2 || (note != "") != noted || err != nil {
			t.Errorf("%s: %q, %q, %v", list, items, note, err)
		}
	}
}

func itself(s string) string { return s }

func TestChoose(t *testing.T) {
	names := []string{"app1", "app[1]", "team/app", `CORP\svc`}
	for selectors, want := range map[string]string{
		"app[1]": "[app[1]] []", "app[12]": "[app1] []", `CORP\svc app1 app?`: `[app1 CORP\svc] []`, "*app x[": "[team/app] [x[]",
	} {
		if got := fmt.Sprint(typed.Choose(strings.Fields(selectors), names, itself)); got != want {
			t.Errorf("%s: %s, want %s", selectors, got, want)
		}
	}
}

// means reports whether all spellings are parsed as want.
func means[T comparable](parse func(string) (T, string, error), want T, spellings ...string) bool {
	return !slices.ContainsFunc(spellings, func(s string) bool {
		got, _, err := parse(s)
		return got != want || err != nil
	})
}

func TestWhatIsPrintedCanBeTypedBack(t *testing.T) {
	for name, law := range map[string]any{
		"number": func(n int64, shift uint8) bool {
			n >>= shift % 64
			return means(noNote(typed.Number), n, text.Int(n), text.Number(n), fmt.Sprintf("%020d", n))
		},
		"size": func(u uint64, shift uint8) bool {
			n := int64(u >> (2 + shift%62))
			rounded, _, err := typed.Size(text.Size(n))
			return err == nil && text.Size(rounded) == text.Size(n) && means(typed.Size, n, text.Count(n, "byte"))
		},
		"period": func(u uint64, shift uint8) bool {
			d := time.Duration(u>>(1+shift%63)) | 1
			return means(typed.Period, d, text.Period(d), d.String())
		},
		"time": func(u uint64, zone int8) bool {
			at := time.UnixMilli(int64(u % 1e14)).In(time.FixedZone("ZONE", int(zone)*300))
			ms := at.UnixMilli()
			return means(parseTime, ms, text.Int(ms), text.Time(ms), text.Timestamp(ms), at.Format(time.RFC3339Nano), at.String(), at.UTC().Format("[2006-01-02 15:04:05,000]"))
		},
		"release": func(major, minor, patch uint8) bool {
			v := kafkaversion.Version{1 + int(major%4), int(minor % 10), int(patch % 4)}
			return means(typed.Release, v, v.String(), v.Name(), "Kafka "+v.Name())
		},
		"name": func(name string) bool {
			chosen, _ := typed.Choose([]string{name + "*"}, []string{name + "x", name + "*"}, itself)
			return slices.Equal(chosen, []string{name + "*"})
		},
	} {
		if err := quick.Check(law, &quick.Config{MaxCount: 1000, Rand: rand.New(rand.NewSource(1))}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Whatever a parser accepts means the same when it is printed and typed again.
func FuzzParse(f *testing.F) {
	for _, s := range []string{"1,341", "1,5G", "1e9/s", "P1DT12H", "1d12h", "[2023-11-14 22:13:20,5]", "now-1h", "7.9.1-ccs", "8–12", "a[,]b,c"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		again(t, s, noNote(typed.Number), text.Number)
		again(t, s, typed.Size, text.Int)
		again(t, s, typed.Rate, text.Int)
		again(t, s, typed.Period, text.Period)
		again(t, s, parseTime, text.Timestamp)
		again(t, s, typed.Release, func(v kafkaversion.Version) string { return v.Name() })
		again(t, s, noNote(typed.ParseRange), func(r typed.Range) string { return fmt.Sprint(r.First, "-", r.Last) })
		if !typed.Match(s, s) || !typed.Match("*", s) || len(typed.Split(s)) > 1+strings.Count(s, ",") {
			t.Errorf("%q is no name", s)
		}
	})
}

func again[T comparable](t *testing.T, s string, parse func(string) (T, string, error), show func(T) string) {
	t.Helper()
	if v, _, err := parse(s); err == nil && !means(parse, v, show(v)) {
		t.Errorf("%q is %v, but %q isn't", s, v, show(v))
	}
}

func TestNegationInPatterns(t *testing.T) {
	for _, c := range []struct{ pattern, matches, other string }{
		{"[!_]*", "orders", "__consumer_offsets"},
		{"[^_]*", "orders", "__consumer_offsets"},
		{"[!a][!0-4]", "b5", "b4"},
		{"[a!]", "!", "b"},
		{"[[!]", "!", "^"},
		{`\[!a`, "[!a", "[^a"},
	} {
		if !typed.Match(c.pattern, c.matches) || typed.Match(c.pattern, c.other) {
			t.Errorf("%s must match %s, and not %s", c.pattern, c.matches, c.other)
		}
	}
}
