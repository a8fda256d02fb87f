package triage

import (
	"bytes"
	"encoding/json"
	"io"
	"runtime"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/finding"
)

func sample(code finding.Code) *finding.Finding {
	f := finding.At(code, "orders-0/00000000000000000000.log")
	f.Position, f.EndPosition, f.Offset, f.LastOffset = 1234, 1302, 567, 580
	f.Detail = finding.Detail{Count: 3}
	return &f
}

func baselineOf(t *testing.T, findings ...*finding.Finding) *Baseline {
	t.Helper()
	var b []byte
	for _, f := range findings {
		b = append(f.AppendJSON(b), '\n')
	}
	b = append(b, `{"type":"summary","exit":3}`...)
	baseline, err := readBaseline(strings.NewReader(string(b)))
	if err != nil {
		t.Fatal(err)
	}
	return baseline
}

func TestJudge(t *testing.T) {
	warn, info, unread := sample(finding.EpochDecreased), sample(finding.OffsetGap), sample(finding.IOError)
	damage := sample(finding.BatchCRCMismatch)
	doubt, atRisk := sample(finding.OffsetGap), sample(finding.CheckpointOffsetOutOfRange)
	doubt.Severity = finding.Warning
	atRisk.Severity, atRisk.Detail.RecordsAtRisk = finding.Warning, true
	for _, c := range []struct {
		name  string
		rules Rules
		f     *finding.Finding
		want  Decision
	}{
		{"error at the default", Rules{FailOn: finding.Error}, damage, Decision{Shown: true, Outcome: outcome.Damage}},
		{"warning at the default", Rules{FailOn: finding.Error}, warn, Decision{Shown: true}},
		{"records at risk", Rules{FailOn: finding.Error}, atRisk, Decision{Shown: true, Outcome: outcome.Damage}},
		{"a doubt", Rules{FailOn: finding.Error}, doubt, Decision{Shown: true, Outcome: outcome.Incomplete}},
		{"a doubt at warning", Rules{FailOn: finding.Warning}, doubt, Decision{Shown: true, Outcome: outcome.Damage}},
		{"an ignored doubt", Rules{FailOn: finding.Error, Ignore: []finding.Code{finding.OffsetGap}}, doubt, Decision{}},
		{"a gap that was a note is worse now", Rules{FailOn: finding.Error, Baseline: baselineOf(t, info)}, doubt, Decision{Shown: true, Outcome: outcome.Incomplete}},
		{"warning at warning", Rules{FailOn: finding.Warning}, warn, Decision{Shown: true, Outcome: outcome.Damage}},
		{"info at info", Rules{FailOn: finding.Info}, info, Decision{Shown: true, Outcome: outcome.Damage}},
		{"info at warning", Rules{FailOn: finding.Warning}, info, Decision{Shown: true}},
		{"only it", Rules{FailOn: finding.Error, Only: []finding.Code{finding.BatchCRCMismatch}}, damage, Decision{Shown: true, Outcome: outcome.Damage}},
		{"only another", Rules{FailOn: finding.Error, Only: []finding.Code{finding.OffsetGap}}, damage, Decision{}},
		{"ignored", Rules{FailOn: finding.Error, Ignore: []finding.Code{finding.BatchCRCMismatch}}, damage, Decision{}},
		{"ignoring wins", Rules{Only: []finding.Code{finding.BatchCRCMismatch}, Ignore: []finding.Code{finding.BatchCRCMismatch}}, damage, Decision{}},
		{"unread with only another", Rules{FailOn: finding.Error, Only: []finding.Code{finding.OffsetGap}}, unread, Decision{Shown: true, Outcome: outcome.Failed}},
		{"unread and ignored", Rules{FailOn: finding.Error, Ignore: []finding.Code{finding.IOError}}, unread, Decision{Outcome: outcome.Failed}},
		{"known", Rules{FailOn: finding.Error, Baseline: baselineOf(t, damage)}, damage, Decision{Shown: true, Known: true}},
		{"not known", Rules{FailOn: finding.Error, Baseline: baselineOf(t, warn)}, damage, Decision{Shown: true, Outcome: outcome.Damage}},
		{"unread is never known", Rules{FailOn: finding.Error, Baseline: baselineOf(t, unread)}, unread, Decision{Shown: true, Outcome: outcome.Failed}},
	} {
		f := *c.f
		if got := c.rules.Decide(&f); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
		if marked := f.Detail.Baseline; marked != c.want.Known {
			t.Errorf("%s: detail %v", c.name, f.Detail)
		}
		if c.f.Detail.Baseline {
			t.Fatalf("%s: the finding's own detail was changed", c.name)
		}
		if c.want.Shown {
			if got := c.rules.OutcomeOf(&f); got != c.want.Outcome {
				t.Errorf("%s: outcome %v", c.name, got)
			}
		}
	}
}

func TestTally(t *testing.T) {
	shown, hidden := Decision{Shown: true}, Decision{}
	fails, unread := Decision{Shown: true, Outcome: outcome.Damage}, Decision{Outcome: outcome.Failed}
	for _, c := range []struct {
		verdicts []Decision
		want     Tally
	}{
		{nil, Tally{}},
		{[]Decision{shown, hidden}, Tally{Hidden: 1}},
		{[]Decision{shown, fails}, Tally{Worst: outcome.Damage}},
		{[]Decision{fails, unread, shown}, Tally{Worst: outcome.Failed, Unchecked: 1, Hidden: 1}},
		{[]Decision{unread}, Tally{Worst: outcome.Failed, Unchecked: 1, Hidden: 1}},
		{[]Decision{{Shown: true, Known: true}}, Tally{Known: 1}},
	} {
		var tally Tally
		for _, v := range c.verdicts {
			tally.Add(v)
		}
		if tally != c.want {
			t.Errorf("%+v: %+v, want %+v", c.verdicts, tally, c.want)
		}
	}
}

// A finding is known only at the same place, and only if it is no worse.
func TestBaselineMatches(t *testing.T) {
	b := baselineOf(t, sample(finding.EpochDecreased))
	for name, c := range map[string]struct {
		change func(*finding.Finding)
		known  bool
	}{
		"the same":          {func(*finding.Finding) {}, true},
		"another message":   {func(f *finding.Finding) { f.Message, f.Broker = "x", "y" }, true},
		"less bad":          {func(f *finding.Finding) { f.Severity = finding.Info }, true},
		"a shorter range":   {func(f *finding.Finding) { f.EndPosition, f.LastOffset = 1300, 570 }, true},
		"the same path":     {func(f *finding.Finding) { f.File = "./orders-0//00000000000000000000.log" }, true},
		"another code":      {func(f *finding.Finding) { f.Code = finding.EpochUnknown }, false},
		"another file":      {func(f *finding.Finding) { f.File = "orders-1/00000000000000000000.log" }, false},
		"another position":  {func(f *finding.Finding) { f.Position = 1235 }, false},
		"no position":       {func(f *finding.Finding) { f.Position = -1 }, false},
		"another slot":      {func(f *finding.Finding) { f.Slot = 0 }, false},
		"another offset":    {func(f *finding.Finding) { f.Offset = 568 }, false},
		"worse":             {func(f *finding.Finding) { f.Severity = finding.Error }, false},
		"a longer range":    {func(f *finding.Finding) { f.EndPosition = 1303 }, false},
		"more offsets":      {func(f *finding.Finding) { f.LastOffset = 581 }, false},
		"more of them":      {func(f *finding.Finding) { f.Detail = finding.Detail{Count: 4} }, false},
		"more slots of it":  {func(f *finding.Finding) { f.Detail = finding.Detail{LastSlot: 4} }, false},
		"fewer, no details": {func(f *finding.Finding) { f.Detail = finding.Detail{} }, true},
	} {
		f := sample(finding.EpochDecreased)
		c.change(f)
		if got := b.Has(f); got != c.known {
			t.Errorf("%s: known %v, want %v", name, got, c.known)
		}
	}
}

// A finding is "known" if --baseline has it from an earlier run. The test saves one, and then adds 100 to its offsets, which can change
// with the neighbours although the fault is the same. It stays known if its byte position or its index slot identifies it. Without
// either, and for lost records, other offsets make it a new finding.
func TestWhichFindingsStayKnownIfTheirOffsetsChange(t *testing.T) {
	const none = -1
	for _, c := range []struct {
		name           string
		code           finding.Code
		position, slot int64
		known          bool
	}{
		{"the first entry of an index", finding.IndexNotIncreasing, none, 0, true},
		{"an index as a whole", finding.IndexNotIncreasing, none, none, false},
		{"damaged bytes at the start of a log", finding.BatchCRCMismatch, 0, none, true},
		{"damaged bytes without a position", finding.BatchCRCMismatch, none, none, false},
		{"a batch with a wrong last offset", finding.BatchLastOffsetMismatch, 0, none, true},
		{"lost records", finding.RecordsMissing, 0, none, false},
	} {
		f := sample(c.code)
		f.Position, f.Slot = c.position, c.slot
		b := baselineOf(t, f)
		f.Offset += 100
		f.LastOffset += 100
		if got := b.Has(f); got != c.known {
			t.Errorf("%s: known %t, want %t", c.name, got, c.known)
		}
	}
}

// A finding is "known" if --baseline has it from an earlier run. In that run, the next segment began at offset 600. A torn end that now
// includes this offset has lost more records, and is no longer known.
func TestATornEndIsWorseIfTheNextSegmentIsGoneToo(t *testing.T) {
	for _, c := range []struct {
		name       string
		code       finding.Code
		lastOffset int64
		known      bool
	}{
		{"the torn end still stops before the next segment", finding.LogTornTail, 599, true},
		{"the torn end now includes the next segment", finding.LogTornTail, 600, false},
		{"the offsets of a damaged batch never count", finding.BatchCRCMismatch, 600, true},
	} {
		f := sample(c.code)
		f.Detail.ContinueOffset = new(int64(600))
		b := baselineOf(t, f)
		f.LastOffset = c.lastOffset
		if got := b.Has(f); got != c.known {
			t.Errorf("%s: known %t, want %t", c.name, got, c.known)
		}
	}
}

// --baseline accepts the findings of an earlier run, here one warning, with or without that run's summary line. A new finding at the same
// place is only accepted if it has the same code and is at most a warning. A code that says that data couldn't be checked is never
// accepted.
func TestABaselineOnlyExcusesTheSameCodeAndNothingWorse(t *testing.T) {
	var codes []finding.Code
	for _, e := range finding.Explanations() {
		codes = append(codes, e.Code)
	}
	for _, was := range codes {
		known := sample(was)
		known.Severity = finding.Warning
		for _, summary := range []string{"", `{"type":"summary"}`, `{"type":"summary","version":1}`} {
			b, err := readBaseline(strings.NewReader(string(known.AppendJSON(nil)) + "\n" + summary))
			if err != nil {
				t.Fatal(err)
			}
			for _, code := range codes {
				for _, severity := range []finding.Severity{finding.Info, finding.Warning, finding.Error} {
					f := sample(code)
					f.Severity = severity
					if want := code == was && severity <= known.Severity && !code.Unchecked(); b.Has(f) != want {
						t.Errorf("a warning %s and the summary %q: the %s %s is known: %t", was, summary, severity, code, !want)
					}
				}
			}
		}
	}
}

// The summary line of a --baseline file has the version of its format. This kafsck only knows version 1, so it refuses a later one
// instead of misreading its findings.
func TestNewerBaselineIsRefused(t *testing.T) {
	if _, err := readBaseline(strings.NewReader(`{"type":"summary","version":2}`)); err == nil || !strings.Contains(err.Error(), "version 2") {
		t.Error(err)
	}
}

// If two findings have the same place, both are known up to the worse of them.
func TestBaselineKeepsTheWorse(t *testing.T) {
	longer := sample(finding.LogGarbage)
	longer.EndPosition = 5000
	for _, order := range [][]*finding.Finding{{longer, sample(finding.LogGarbage)}, {sample(finding.LogGarbage), longer}} {
		b := baselineOf(t, order...)
		if len(b.known) != 1 || !b.Has(longer) {
			t.Errorf("%d kept, the longer is known: %v", len(b.known), b.Has(longer))
		}
	}
}

func TestBaselineSurvivesAnyName(t *testing.T) {
	for _, name := range []string{"a\nb", `q"uote`, "\x00", "日本", strings.Repeat("x", 100000)} {
		f := sample(finding.LogGarbage)
		f.File, f.Message = name, name
		if !baselineOf(t, f).Has(f) {
			t.Errorf("%.20q isn't known again", name)
		}
	}
}

func TestReadBaselineRefuses(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"nothing":                  {"", "a baseline; create one"},
		"text":                     {"kafsck: all is well\n", "line 1: no JSON object"},
		"other objects":            {`{"type":"batch"}` + "\n", "a baseline; create one"},
		"an empty array":           {"[]\n", "this isn't a baseline"},
		"an array of numbers":      {"[1]\n", "line 1: no JSON object (found: number)"},
		"nested arrays":            {`[[{"type":"summary"}]]`, "line 1: no JSON object (found: array)"},
		"an array without its end": {`[{"type":"summary"}`, "line 1: no JSON object"},
		"text after an object":     {`{"type":"summary"} done`, "line 1: no JSON object"},
		"indented and cut":         {"{\n  \"type\": \"summary\"\n}\n{\n  \"type\":\n", "line 5: no JSON object"},
		"a line break in a string": {"{\"type\":\"sum\nmary\"}", "line 1: no JSON object"},
		"an endless object":        {"{\n" + strings.Repeat(`"a":"`+strings.Repeat("x", 1<<10)+"\",\n", 2<<10), "exceeds kafsck's limit of 1 MiB"},
		"cut":                      {`{"type":"summary"}` + "\n" + `{"type":"finding","co`, "line 2: no JSON object"},
		"no code":                  {`{"type":"finding","severity":"error","file":"a"}`, "without code or file"},
		"no file":                  {`{"type":"finding","severity":"error","code":"log-garbage"}`, "without code or file"},
		"no severity":              {`{"type":"finding","code":"log-garbage","file":"a"}`, "unknown severity"},
		"an endless line":          {`{"type":"` + strings.Repeat("x", 1<<20) + `"}`, "line 1: exceeds kafsck's limit of 1 MiB"},
		"a fractional byte":        {`{"type":"finding","code":"c","severity":"info","file":"a","position":1.5}`, "line 1: the field position has the wrong type"},
	} {
		if _, err := readBaseline(strings.NewReader(c.text)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
	b, err := readBaseline(strings.NewReader("\n" + `{"type":"summary","exit":0}` + "\r\n\n"))
	if err != nil || len(b.known) != 0 {
		t.Errorf("a clean run is a baseline: %v, %d", err, len(b.known))
	}
}

func TestABaselineMayBeLaidOutInAnyWay(t *testing.T) {
	known := []*finding.Finding{sample(finding.LogGarbage), sample(finding.BatchCRCMismatch)}
	for name, layOut := range map[string]func(to *bytes.Buffer, object []byte) error{
		"indented":    func(to *bytes.Buffer, object []byte) error { return json.Indent(to, append(object, '\n'), "", "\t") },
		"on one line": json.Compact,
	} {
		var text bytes.Buffer
		for _, f := range known {
			if err := layOut(&text, f.AppendJSON(nil)); err != nil {
				t.Fatal(err)
			}
		}
		if b, err := readBaseline(&text); err != nil || !b.Has(known[0]) || !b.Has(known[1]) {
			t.Errorf("%s: a finding isn't known: %v", name, err)
		}
	}
}

// The memory for a finding doesn't grow with its text.
func TestBaselineIsBounded(t *testing.T) {
	const findings, said = 500, 20000
	text := strings.Repeat("m", said)
	r, w := make(chan []byte), &chanReader{}
	w.lines = r
	go func() {
		defer close(r)
		for i := range findings {
			f := sample(finding.LogGarbage)
			f.Position, f.Message = int64(i), text
			r <- append(f.AppendJSON(nil), '\n')
		}
	}()
	before := heap()
	b, err := readBaseline(w)
	if err != nil || len(b.known) != findings {
		t.Fatalf("%d findings, %v", len(b.known), err)
	}
	if grown := int64(heap()) - int64(before); grown > findings*said/10 {
		t.Errorf("%d bytes are kept of %d findings of %d bytes", grown, findings, said)
	}
	runtime.KeepAlive(b)
}

func heap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

type chanReader struct {
	lines <-chan []byte
	rest  []byte
}

func (c *chanReader) Read(p []byte) (int, error) {
	if len(c.rest) == 0 {
		next, ok := <-c.lines
		if !ok {
			return 0, io.EOF
		}
		c.rest = next
	}
	n := copy(p, c.rest)
	c.rest = c.rest[n:]
	return n, nil
}

func TestParseSeverity(t *testing.T) {
	for _, s := range []finding.Severity{finding.Info, finding.Warning, finding.Error} {
		if got, err := finding.ParseSeverity(s.String()); got != s || err != nil {
			t.Errorf("%s: %v, %v", s, got, err)
		}
	}
	for _, bad := range []string{"", "ERROR", "fatal", "errors"} {
		if _, err := finding.ParseSeverity(bad); err == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
}

func FuzzReadBaseline(f *testing.F) {
	f.Add([]byte(`{"type":"summary"}`))
	f.Add(append(sample(finding.LogGarbage).AppendJSON(nil), '\n'))
	f.Add([]byte("{\"type\":\"finding\",\"code\":\"c\",\"severity\":\"info\",\"file\":\"a\",\"detail\":{\"count\":1e400}}"))
	f.Fuzz(func(t *testing.T, text []byte) {
		b, err := readBaseline(strings.NewReader(string(text)))
		if err != nil {
			return
		}
		if len(b.known) > strings.Count(string(text), "\n")+1 {
			t.Errorf("%d findings in %d lines", len(b.known), strings.Count(string(text), "\n")+1)
		}
		// Valid lines stay valid when they are combined.
		again, err := readBaseline(strings.NewReader(string(text) + "\n" + string(text)))
		if err != nil || len(again.known) != len(b.known) {
			t.Errorf("twice: %v", err)
		}
	})
}

func readBaseline(r io.Reader) (*Baseline, error) {
	b := newBaseline()
	return b, b.read(r)
}
