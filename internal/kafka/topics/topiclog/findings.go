package topiclog

import (
	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/finding"
)

// Findings says who gets the findings of a reader, and who rates them. The two go together, because a reader that forgot the
// assessor would call the usual end of a crashed log damage. The zero value drops all findings.
type Findings struct {
	report   func(finding.Finding)
	assessor logcheck.Assessor // nil if the findings are unrated
	until    typed.Moment
}

// Assessed is for findings that reach the user. report gets the verdict of sanity-check: the findings are rated, and include
// the offsets that are missing.
func Assessed(a logcheck.Assessor, report func(finding.Finding)) Findings {
	return Findings{report: report, assessor: a, until: typed.Newest}
}

// Unrated is for a caller that only needs to know what it couldn't read, or that rates the findings itself. note gets every
// incomplete end as an error, and no missing offsets.
func Unrated(note func(finding.Finding)) Findings { return Findings{report: note, until: typed.Newest} }

// AreAssessed reports whether there is an assessor.
func (to Findings) AreAssessed() bool { return to.assessor != nil }

// Until makes an assessed reader leave out the damage and the losses after a moment.
func (to Findings) Until(moment typed.Moment) Findings {
	to.until = moment
	return to
}

// Via gives the findings to another function instead, which may pass them on with the Report of the original.
func (to Findings) Via(report func(finding.Finding)) Findings {
	to.report = report
	return to
}

// Report passes on a finding.
func (to Findings) Report(f finding.Finding) {
	if to.report != nil {
		to.report(f)
	}
}
