package status

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

func metadataProblem(recommended advice.Step) *repair.Remedy {
	return problemWith(finding.LogGarbage, waitsFor(decision.Decision{Kind: decision.Metadata, Recommended: recommended}))
}

func TestWhatComesBeforeARepair(t *testing.T) {
	byHand := problemWith(finding.MetaPropertiesMalformed, ofLogDir, waitsFor(decision.Decision{Kind: decision.Manual}))
	metadata := metadataProblem(run("rebuild"))
	gap := problemWith(finding.RecordsMissing, waitsFor(decision.Decision{Kind: decision.Lost, Recommended: run("decide")}))
	renamed := problemWith(finding.RecordsMissing, waitsFor(decision.Decision{Kind: decision.Lost, Action: advice.ToRestore, MisnamedLog: "0.log.gz"}))
	gunzip := run("gunzip")
	gunzip.Purpose = renamed.WaitsFor.Purpose()
	torn := problemWith(finding.LogTornTail, leftToStartup)
	for name, c := range map[string]struct {
		problems   remedies
		first      repair.First
		isFilled   bool // the plan has no decision about the problem
		comesFirst bool
	}{
		"no problem":                   {first: repair.First{Next: run("start")}},
		"a file of the log dir":        {problems: remedies{byHand, gap}, first: repair.First{Next: run("edit")}, comesFirst: true},
		"behind what startup repairs":  {problems: remedies{torn, byHand}, first: repair.First{Next: run("edit")}, comesFirst: true},
		"the plan deals with it":       {problems: remedies{byHand}, first: repair.First{Next: run("edit")}, isFilled: true},
		"status begins with a repair":  {problems: remedies{byHand}, first: repair.First{Next: advice.Repair([]string{"data"})}},
		"it asks the cluster":          {problems: remedies{byHand}, first: repair.First{Next: run("ask"), Question: new(advice.Question)}},
		"the metadata log":             {problems: remedies{metadata}, first: repair.First{Next: run("rebuild")}, comesFirst: true},
		"it begins with another thing": {problems: remedies{metadata}, first: repair.First{Next: run("other")}},
		"a file that has the records":  {problems: remedies{gap, renamed}, first: repair.First{Next: gunzip}, comesFirst: true},
		"a decision of the repair":     {problems: remedies{gap}, first: repair.First{Next: run("decide")}},
	} {
		r := &Report{Problems: c.problems, First: c.first}
		for _, p := range c.problems {
			if p.WaitsFor != nil && !c.isFilled {
				r.openDecisions = append(r.openDecisions, p.WaitsFor)
			}
		}
		if got := r.prerequisite(); (got != nil) != c.comesFirst {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
