package survey

import (
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
)

func TestWhenAGapNeedsEvidence(t *testing.T) {
	checkRule(t, gapContext.needsEvidence, gapContext{uncompactedNow: true, otherReplicas: 1}, []row[gapContext, bool]{
		{"nothing suggests compaction", nil, true},
		{"the topic is compacted, or its settings are unknown", func(g *gapContext) { g.uncompactedNow = false }, false},
		{"it was compacted earlier", func(g *gapContext) { g.compactionSeen = true }, false},
		{"the check knew the policy, and found an explanation", func(g *gapContext) { g.policyInFiles = evidence.PolicyDelete }, false},
		{"there is no other replica to compare", func(g *gapContext) { g.otherReplicas = 0 }, false},
	})
}

func TestWhichGapsNeedEvidence(t *testing.T) {
	const doubt = "none" // the topic may be compacted, so the offsets aren't known to be lost
	gap := together(clean(0), deleteSegment(0, 2))
	checkExamples(t, unproven, []example{
		{"the next leader", "ab|cd|e", after(gap, leaders(-1, 0)), "none23"},
		{"a quick check", "ab|cd|e", after(gap, leaders(-1, 0), quick), "none23"},
		{"a file that still has it in sync", "ab|cd|e", after(gap, leaders(1, 0, 1)), "none23"},
		{"a follower", "ab|cd|e", after(gap, leaders(1, 1)), "none23"},
		{"a replica that was reassigned", "ab|cd|e", after(gap, leaders(1, 1), assigned(1, 2)), doubt},
		{"a compacted topic", "ab|cd|e", after(gap, leaders(-1, 0), compactOn), ""},
		{"a topic that was compacted earlier", "ab|cd|e", after(gap, leaders(-1, 0), checkpoint(0, cleanerOffsets, 2)), ""},
		{"unknown settings", "ab|cd|e", after(gap, leaders(-1, 0), noSummary), doubt},
		{"no --leaders", "ab|cd|e", after(gap), doubt},
		{"below the log start", "ab|cd|e", after(gap, leaders(-1, 0), checkpoint(0, "log-start-offset-checkpoint", 4)), ""},
	})
}

func TestEvidenceForAGap(t *testing.T) {
	gap := together(clean(0), deleteSegment(0, 2), leaders(-1, 0))
	checkExamples(t, unproven, []example{
		{"a copy has the same gap", "ab|cd|e ab|cd|e", after(gap, deleteSegment(1, 2), only("0"), from("1")), "copy23"},
		{"a copy reaches the end of the gap", "ab|cd|e abcd", after(gap), "copy23"},
		{"a copy ends before the gap", "ab|cd|e ab", after(gap), "none23"},
		{"a repair of something else", "ab|cd|e", after(gap, repaired), "none23"},
		{"--assume-complete", "ab|cd|e", after(gap, assumeComplete), "operator23"},
	})
}
