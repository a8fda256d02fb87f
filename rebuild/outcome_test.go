package rebuild

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/finding"
)

func TestWhichPlanLeavesAnError(t *testing.T) {
	wrong := finding.At(finding.IndexSize, "t-0/0.index")
	wrong.Severity = finding.Error
	for name, c := range map[string]struct {
		plan Plan
		want outcome.Outcome
	}{
		"a healthy segment":          {Plan{}, outcome.Fine},
		"a wrong index":              {Plan{Findings: []finding.Finding{wrong}, Files: []Index{{File: wrong.File}}}, outcome.Damage},
		"it was replaced":            {Plan{Findings: []finding.Finding{wrong}, Files: []Index{{File: wrong.File, Written: wrong.File}}}, outcome.Fine},
		"indexed up to damage":       {Plan{Damage: &Damage{}}, outcome.Damage},
		"indexed up to a torn end":   {Plan{Damage: &Damage{Tail: true}}, outcome.Fine},
		"a broker is writing":        {Plan{Damage: &Damage{InUse: true}}, outcome.Fine},
		"refused":                    {Plan{Err: ErrDamaged}, outcome.Damage},
		"refused, and a failure too": {Plan{Err: errors.Join(ErrDamaged, fs.ErrPermission)}, outcome.Failed},
	} {
		if got := c.plan.Outcome(); got != c.want || c.plan.LeavesError() != (c.want != outcome.Fine) {
			t.Errorf("%s: got %d", name, got)
		}
	}
}
