package dump

import (
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

func TestWhichFindingsCountAsDamageOfAFile(t *testing.T) {
	dir := sample(t, changes{"0.log.cleaned": logOf(batchAt(0))})
	inputs := storetest.Open(t, dir)
	p := inputs.Targets()[0].Partition
	log, leftover := p.Segments[0].Log, &p.Leftovers[0]
	for _, c := range []struct {
		name          string
		file          *logdir.Entry
		code          finding.Code
		before, after finding.Severity
		counted       bool
	}{
		{"damage in a log", log, finding.LogGarbage, finding.Error, finding.Error, true},
		{"a read error in a log", log, finding.IOError, finding.Error, finding.Error, false},
		{"damage in a leftover", leftover, finding.LogGarbage, finding.Error, finding.Warning, false},
		{"a read error in a leftover", leftover, finding.IOError, finding.Error, finding.Error, false},
		{"a note about a leftover", leftover, finding.LogGarbage, finding.Info, finding.Info, false},
	} {
		for how, report := range map[string]func(*sink, []finding.Finding){
			"alone":     func(s *sink, list []finding.Finding) { must(t, s.finding(&list[0])) },
			"in a list": (*sink).faults,
		} {
			s := sink{out: new(recorder), entry: c.file, summary: new(Summary), store: inputs}
			list := []finding.Finding{finding.At(c.code, c.file.Path)}
			list[0].Severity = c.before
			report(&s, list)
			if counted := s.summary.Findings == 1; counted != c.counted || list[0].Severity != c.after {
				t.Errorf("%s, %s: counted is %v, and the severity %v", c.name, how, counted, list[0].Severity)
			}
		}
	}
}

// flushCounter counts how often the output, or the rows of a table, are flushed.
type flushCounter struct {
	recorder
	flushes int
}

func (f *flushCounter) Flush()                { f.flushes++ }
func (f *flushCounter) WriteRows([]Row) error { return nil }

// With a rate limit or a slow disk, even a small file takes long, and only a write shows that a pipe was closed.
func TestOutputIsFlushedBeforeEachFile(t *testing.T) {
	var out flushCounter
	s := sink{out: &out}
	s.begin(&logdir.Entry{Size: 1}, new(Summary))
	if out.flushes != 1 {
		t.Errorf("the output was flushed %d times, want once", out.flushes)
	}
}

func TestHeldRowsComeBeforeAFinding(t *testing.T) {
	var rows flushCounter
	s := sink{out: new(recorder), rows: &rows, entry: new(logdir.Entry), summary: new(Summary)}
	must(t, s.finding(new(finding.At(finding.CheckpointMalformed, "checkpoint"))))
	if rows.flushes != 1 {
		t.Errorf("the rows were flushed %d times", rows.flushes)
	}
}

func TestAFileIsDecodedIfAnyOfItsPiecesIs(t *testing.T) {
	s := sink{summary: new(Summary)}
	s.count(&rendered{decoding: Decoding{HasContents: true}})
	s.count(&rendered{})
	if !s.summary.Decoding.HasContents {
		t.Error("a later piece without decoded records has reset the summary")
	}
}
