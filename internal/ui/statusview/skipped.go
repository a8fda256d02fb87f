package statusview

import (
	"cmp"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

var skippedNames = map[facts.SkippedCheck]string{
	facts.SkippedCoordinatorLoad: "the coordinators' records",
	facts.SkippedGhosts:          "old transactions in producer snapshots",
	facts.SkippedGroups:          "the offsets of groups",
	facts.SkippedHanging:         "hanging transactions",
	facts.SkippedLockedOut:       "locked-out producers",
	facts.SkippedOutcomes:        "older markers that may show a commit",
	facts.SkippedProducers:       "the state of some producers",
}

// SkippedText names the rules that a size limit has switched off. It is "" if there is none.
func SkippedText(skipped []facts.SkippedCheck) string {
	if len(skipped) == 0 {
		return ""
	}
	var names []string
	for _, check := range skipped {
		names = append(names, cmp.Or(skippedNames[check], string(check))) // a bundle may come from a later release
	}
	return "not checked, because the logs are large: " + text.List(names, "and")
}
