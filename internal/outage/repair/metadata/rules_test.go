package metadata

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestRemedyForAMetadataLog(t *testing.T) {
	type m = damagedMetadata
	for _, c := range []struct {
		name string
		copy damagedMetadata
		want metadataRemedy
	}{
		{"a broker's copy that the others fill", m{repairable: true}, repairInPlace},
		{"a broker's copy with a hole", m{}, refetchAsBroker},
		{"a broker needs no segments from other machines", m{repairable: true, needsFetch: true}, refetchAsBroker},
		{"a broker's copy might be newer than a restored controller's", m{repairable: true, controllerRestored: true}, refetchAsBroker},
		{"a broker's copy may be needed for a controller", m{controllerWaits: true}, leaveMetadata},
		{"but it may be filled meanwhile", m{repairable: true, controllerWaits: true}, repairInPlace},

		{"a controller's copy that the others fill", m{mayVote: true, votersSeen: true, repairable: true}, repairInPlace},
		{"the others are on other machines", m{mayVote: true, votersSeen: true, repairable: true, needsFetch: true}, fetchSegments},
		{"a controller's copy with a hole", m{mayVote: true, votersSeen: true}, restoreFromCopy},
		{"with a hole, fetching doesn't help", m{mayVote: true, votersSeen: true, needsFetch: true}, restoreFromCopy},
		{"startup cuts off an end that no copy has", m{mayVote: true, votersSeen: true, harmless: true, onlyEndIsCut: true}, leaveMetadata},
		{"that end has created a partition", m{mayVote: true, votersSeen: true, harmless: true}, restoreFromCopy},
		{"another copy has that end", m{mayVote: true, votersSeen: true, repairable: true, harmless: true, onlyEndIsCut: true}, repairInPlace},

		{"a voter wasn't seen", m{mayVote: true, repairable: true}, askForVoters},
		{"a torn tail", m{mayVote: true, repairable: true, harmless: true}, leaveMetadata},
		{"a torn tail beside a running majority", m{mayVote: true, repairable: true, harmless: true, majorityRuns: true}, leaveMetadata},
		{"a torn tail that hides a loss", m{mayVote: true, harmless: true}, askForVoters},
		{"zeros at the end", m{mayVote: true, harmless: true, onlyEndIsCut: true}, leaveMetadata},
		{"a majority runs", m{mayVote: true, majorityRuns: true}, refetchFromMajority},
		{"a majority runs, and the log is gone", m{mayVote: true, majorityRuns: true, absent: true}, leaveMetadata},
		{"the log is gone, and no majority is known", m{mayVote: true, absent: true}, askForVoters},
	} {
		if got := c.copy.remedy(); got != c.want {
			t.Errorf("%s: got remedy %d, want %d", c.name, got, c.want)
		}
	}
}

func TestMetadataLogUsable(t *testing.T) {
	intact := func(end int64) metadataSnapshot { return metadataSnapshot{end: end} }
	damaged := func(end int64) metadataSnapshot { return metadataSnapshot{end: end, damaged: true} }
	for _, c := range []struct {
		name       string
		start, end int64
		snapshots  []metadataSnapshot
		want       bool
	}{
		{"it begins at 0", 0, 100, nil, true},
		{"it lacks its first record", 1, 100, nil, false},
		{"it continues a snapshot", 50, 100, []metadataSnapshot{intact(50)}, true},
		{"a record is missing after the snapshot", 50, 100, []metadataSnapshot{intact(49)}, false},
		{"it continues only a damaged snapshot", 50, 100, []metadataSnapshot{damaged(50)}, false},
		{"it has all records of a damaged snapshot", 50, 100, []metadataSnapshot{intact(50), damaged(100)}, true},
		{"it lacks the last record of a damaged snapshot", 50, 100, []metadataSnapshot{intact(50), damaged(101)}, false},
		{"an intact snapshot may be newer than the log", 50, 100, []metadataSnapshot{intact(120)}, true},
		{"only the damaged first snapshot has the first records", 0, 0, []metadataSnapshot{damaged(0)}, false},
		{"the log has the first records too", 0, 1, []metadataSnapshot{damaged(0)}, true},
	} {
		if got := metadataLogUsable(c.start, c.end, c.snapshots); got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}

func TestOutlastsRepair(t *testing.T) {
	for _, c := range []struct {
		code            finding.Code
		rewritten, want bool
	}{
		{finding.KRaftCheckpointMalformed, false, false},
		{finding.QuorumStateMalformed, false, false},
		{finding.BatchCRCMismatch, true, false},
		{finding.BatchCRCMismatch, false, true},
		{finding.RecordUndecodable, true, true},
	} {
		if got := outlastsRepair(c.code, c.rewritten); got != c.want {
			t.Errorf("%s, rewritten %v: got %v", c.code, c.rewritten, got)
		}
	}
}

func TestWhenARepairMayChangeTheISR(t *testing.T) {
	type m = metadataOutcome
	repairtest.Rows[m, bool]{
		"a controller's log is replaced":     {m{mayVote: true, replaced: true}, true},
		"a controller's log is filled":       {m{mayVote: true, gainsRecords: true}, true},
		"its new log has yet to be fetched":  {m{mayVote: true, waitsFor: &decision.Decision{Kind: decision.Fetch}}, true},
		"it stays as it is for now":          {m{mayVote: true, waitsFor: &decision.Decision{Kind: decision.Metadata}}, false},
		"only its quorum-state changes":      {m{mayVote: true}, false},
		"a broker's log is replaced":         {m{replaced: true}, false},
		"the running majority keeps its log": {m{mayVote: true, replaced: true, fromMajority: true}, false},
	}.Check(t, m.mayChangeISR)
}
