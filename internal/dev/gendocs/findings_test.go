package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

// A reader who replaces each letter by its common step gets the steps that explain prints, in order.
func TestCommonStepsExpandToTheExplanation(t *testing.T) {
	page := string(findingsPage())
	definition := regexp.MustCompile(`(?m)^- \*\*([A-Z])\*\*: (.*)$`)
	item := regexp.MustCompile(`(?m)^(?:Next:|\d+\.) (?:\[common steps?\]\(.*?\) (.*)|(.*))$`)
	for _, chapter := range finding.Chapters() {
		byLetter := map[string]string{}
		for _, m := range definition.FindAllStringSubmatch(sectionOf(page, "## "+chapter.Title), -1) {
			byLetter[m[1]] = m[2]
		}
		for _, e := range chapter.Explanations {
			var got, want []string
			for _, m := range item.FindAllStringSubmatch(sectionOf(page, "### "+string(e.Code)), -1) {
				if m[1] == "" {
					got = append(got, m[2])
					continue
				}
				for name := range strings.SplitSeq(m[1], ", ") {
					got = append(got, byLetter[name])
				}
			}
			for _, s := range e.Next {
				want = append(want, stepText(s))
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s: got %q, want %q", e.Code, got, want)
			}
		}
	}
}

// sectionOf returns the text between a heading and the next one.
func sectionOf(page, heading string) string {
	_, rest, _ := strings.Cut(page, "\n"+heading+"\n")
	section, _, _ := strings.Cut(rest, "\n#")
	return section
}
