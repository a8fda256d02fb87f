package dump

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store/storetest"
)

func TestWhichFindingsCountAsDamageOfAFile(t *testing.T) {
	dir := sample(t, changes{"0.log.cleaned": logOf(batchAt(0))})
	p := storetest.Open(t, dir).Targets()[0].Partition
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
			s := sink{out: new(recorder), entry: c.file, summary: new(Summary), isNamed: func(*logdir.Entry) bool { return false }}
			list := []finding.Finding{finding.At(c.code, c.file.Path)}
			list[0].Severity = c.before
			report(&s, list)
			if counted := s.summary.Findings == 1; counted != c.counted || list[0].Severity != c.after {
				t.Errorf("%s, %s: counted is %v, and the severity %v", c.name, how, counted, list[0].Severity)
			}
		}
	}
}
