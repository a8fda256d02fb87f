package sanityview

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// This file says what became of the flags that neither the findings nor the verdict show.

// flagRemarks returns sentences without their capital and their full stop.
func (v *View) flagRemarks(r *triage.Result) []string {
	return slices.Concat(v.baselineRemarks(r.Baseline), v.absentCodes("--only", v.rules.Only, r), v.absentCodes("--ignore", v.rules.Ignore, r))
}

func (v *View) absentCodes(flag string, given []finding.Code, r *triage.Result) []string {
	var codes []string
	for _, code := range r.Absent {
		if slices.Contains(given, code) {
			codes = append(codes, string(code))
		}
	}
	if len(codes) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("no finding has the code %s, which you gave with %s", text.List(codes, "or"), flag)}
}

func (v *View) baselineRemarks(use triage.BaselineUse) []string {
	const (
		unused   = "no finding matched the baseline"
		samePath = ". Paths are compared as they are written, so use the same PATHs and working directory as for the baseline"
	)
	switch {
	case use.FoundAs != "":
		return []string{fmt.Sprintf("%s, which has %s where this run has %s%s", unused, use.Outside.File, use.FoundAs, samePath)}
	case len(use.Gone) > 0:
		return []string{goneRemark(use.Gone)}
	case use.Outside != nil:
		return []string{fmt.Sprintf("%s, which is about other files, such as %s%s", unused, use.Outside.File, samePath)}
	case use.Unused:
		return []string{unused}
	}
	return nil
}

func goneRemark(gone []triage.KnownFinding) string {
	var files []string
	for _, known := range gone {
		files = append(files, fmt.Sprintf("%s (%s)", known.File, known.Code))
	}
	return fmt.Sprintf("the baseline's findings about %s are gone: %s. If that damage was intended, restore it; otherwise, save a new baseline",
		text.Count(len(gone), "file"), text.FirstFew(files))
}
