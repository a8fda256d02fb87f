package facts

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestTheWorstProblemHidesNoneThatMatters(t *testing.T) {
	problem := func(code finding.Code, changes ...func(*Problem)) *Problem {
		p := &Problem{Partition: "orders-0", Code: code, Severity: finding.Error, Finding: &finding.Finding{Code: code, File: string(code)}}
		for _, change := range changes {
			change(p)
		}
		return p
	}
	fails := func(p *Problem) { p.FailsStartup = true }
	loses := func(p *Problem) { p.Lost = true }
	harmless := func(p *Problem) { p.Harmless = true }
	warns := func(p *Problem) { p.Severity = finding.Warning }
	larger := func(p *Problem) { p.Records = 9 }
	const (
		checkpoint = finding.CheckpointMalformed
		batch      = finding.BatchCRCMismatch
		garbage    = finding.LogGarbage
		index      = finding.IndexOffsetMismatch
		planned    = finding.TxnIndexEntryMissing
	)
	for name, c := range map[string]struct {
		problems []*Problem
		want     []finding.Code
	}{
		"no problem":                 {nil, nil},
		"a symptom":                  {[]*Problem{problem(index), problem(batch)}, []finding.Code{batch}},
		"a loss by an index":         {[]*Problem{problem(index, loses), problem(batch)}, []finding.Code{batch, index}},
		"two losses":                 {[]*Problem{problem(index, loses), problem(batch, loses)}, []finding.Code{batch}},
		"no loss without a startup":  {[]*Problem{problem(index, loses), problem(checkpoint, fails)}, []finding.Code{checkpoint}},
		"a bad batch":                {[]*Problem{problem(batch), problem(checkpoint, fails)}, []finding.Code{checkpoint, batch}},
		"the worst of two batches":   {[]*Problem{problem(batch), problem(garbage, larger), problem(checkpoint, fails)}, []finding.Code{checkpoint, garbage}},
		"a batch that startup cuts":  {[]*Problem{problem(batch, harmless), problem(checkpoint)}, []finding.Code{checkpoint}},
		"a warning about a batch":    {[]*Problem{problem(batch, warns), problem(checkpoint)}, []finding.Code{checkpoint}},
		"a fault that needs work":    {[]*Problem{problem(planned), problem(batch)}, []finding.Code{batch, planned}},
		"the worst needs work":       {[]*Problem{problem(planned), problem(index, warns)}, []finding.Code{planned}},
		"a loss that needs work too": {[]*Problem{problem(planned, loses), problem(batch)}, []finding.Code{batch, planned}},
	} {
		report, r := new(Report), new(Replica)
		for _, p := range c.problems {
			p.Replica = r
			report.Add(p)
		}
		var got []finding.Code
		for _, p := range r.ProblemsThatMatter(func(p *Problem) bool { return p.Code == planned }) {
			got = append(got, p.Code)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
