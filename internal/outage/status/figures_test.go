package status

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/effect"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
)

func certain(records int64) Figure { return Figure{RecordCount: exactly(records)} }

func possible(records int64) Figure { return Figure{RecordCount: exactly(records), IsPossible: true} }

func only(outcome impact.Outcome) impact.Impact { return impact.Impact{Outcome: outcome} }

func TestTheFiguresOfARow(t *testing.T) {
	none, unknown := Figure{}, Figure{IsUnknown: true}
	some, maybeSome := Figure{RecordCount: unknownCount}, Figure{RecordCount: unknownCount, IsPossible: true}
	failsWithTornEnd := impact.Of(impact.StartupFails, unknownCount, nil)
	for name, c := range map[string]struct {
		now, after             impact.Impact
		ifStarted, afterRepair Figure
	}{
		"a loss":                     {impactOf(impact.Loses, 40), impactOf(impact.Loses, 4), certain(40), certain(4)},
		"a loss of unknown size":     {only(impact.Loses), only(impact.Loses), some, some},
		"a batch can be corrected":   {impactOf(impact.Unreadable, 9), only(impact.KeepsAll), certain(9), none},
		"garbage between batches":    {only(impact.Unreadable), only(impact.KeepsAll), none, none},
		"others may have them":       {impactOf(impact.MayLose, 9), only(impact.AwaitsOthers), possible(9), unknown},
		"a running broker":           {impactOf(impact.MayLose, 9), only(impact.AwaitsShutdown), possible(9), unknown},
		"an index of that broker":    {only(impact.Misleads), only(impact.AwaitsShutdown), none, none},
		"a torn end":                 {only(impact.CutsEnd), only(impact.CutsEnd), maybeSome, maybeSome},
		"a stray directory":          {impactOf(impact.Discards, 9), only(impact.AwaitsDecision), possible(9), unknown},
		"an unreadable log":          {only(impact.Unknown), only(impact.AwaitsOperator), unknown, unknown},
		"only a failure":             {only(impact.StartupFails), only(impact.Fixed), none, none},
		"a failure and a loss":       {impactOf(impact.StartupFails, 8), impactOf(impact.Loses, 8), certain(8), certain(8)},
		"a failure and a torn end":   {failsWithTornEnd, only(impact.CutsEnd), maybeSome, maybeSome},
		"a failure and other copies": {impactOf(impact.StartupFails, 8), only(impact.AwaitsOthers), possible(8), unknown},
	} {
		row := DamageRow{IfStarted: c.now, AfterRepair: c.after}
		if ifStarted, afterRepair := row.Figures(); ifStarted != c.ifStarted || afterRepair != c.afterRepair {
			t.Errorf("%s: got %+v and %+v", name, ifStarted, afterRepair)
		}
	}
}

func TestTheRecordsOfADeletedPartitionAreNotMissing(t *testing.T) {
	row := DamageRow{Code: finding.PartitionDelete, IfStarted: impactOf(impact.Discards, 9), AfterRepair: only(impact.AwaitsDecision)}
	if ifStarted, afterRepair := row.Figures(); !ifStarted.IsZero() || !afterRepair.IsZero() {
		t.Errorf("got %+v and %+v", ifStarted, afterRepair)
	}
}

func TestATotalKeepsCertainAndPossibleLossesApart(t *testing.T) {
	table := Damage{
		{IfStarted: impactOf(impact.Loses, 100), AfterRepair: impactOf(impact.Loses, 4)},
		{IfStarted: impactOf(impact.StartupFails, 20), AfterRepair: impactOf(impact.Loses, 20)},
		{IfStarted: impactOf(impact.Unreadable, 300), AfterRepair: only(impact.KeepsAll)},
		{IfStarted: impactOf(impact.MayLose, 1003), AfterRepair: impactOf(impact.Loses, 3)},
		{IfStarted: impactOf(impact.MayLose, 7000), AfterRepair: only(impact.AwaitsOthers)},
	}
	ifStarted, afterRepair := table.Totals()
	if ifStarted != (Total{Certain: certain(423), Possible: possible(8000)}) || afterRepair != (Total{Certain: certain(27), IsOpen: true}) {
		t.Errorf("got %+v and %+v", ifStarted, afterRepair)
	}
}

func TestOnlyWhatStartupCertainlyDeletesCountsAsSaved(t *testing.T) {
	for name, c := range map[string]struct {
		row  DamageRow
		want bool
	}{
		"some are saved":    {DamageRow{IfStarted: impactOf(impact.Loses, 100), AfterRepair: impactOf(impact.Loses, 4), avoidable: exactly(96)}, true},
		"all are saved":     {DamageRow{IfStarted: impactOf(impact.Loses, 86), AfterRepair: only(impact.KeepsAll), avoidable: exactly(86)}, true},
		"a backup has some": {DamageRow{IfStarted: impactOf(impact.Loses, 16), AfterRepair: impactOf(impact.Loses, 7)}, false},
		"a possible loss":   {DamageRow{IfStarted: impactOf(impact.MayLose, 10), AfterRepair: only(impact.KeepsAll), avoidable: exactly(10)}, false},
		"an open decision":  {DamageRow{IfStarted: impactOf(impact.Loses, 20), AfterRepair: only(impact.AwaitsDecision), avoidable: exactly(20)}, false},
	} {
		if got := (Damage{{}, &c.row}).repairAvoidsLoss(); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestTheEffectOfARow(t *testing.T) {
	blocking := impact.Impact{Outcome: impact.Loses, Records: 3, BlocksConsumers: true, Harm: finding.SlowFetches}
	for name, c := range map[string]struct {
		row  DamageRow
		want effect.Kind
	}{
		"only a loss":               {DamageRow{IfStarted: impactOf(impact.Loses, 3)}, effect.None},
		"damaged bytes":             {DamageRow{IfStarted: blocking}, effect.ConsumersStop},
		"a failure":                 {DamageRow{IfStarted: blocking.WithFailedStartup()}, effect.StartupFails},
		"a stray directory":         {DamageRow{IfStarted: impactOf(impact.Discards, 3)}, effect.FilesDiscarded},
		"an index":                  {DamageRow{IfStarted: only(impact.Misleads)}, effect.IndexMisleads},
		"a harmless index":          {DamageRow{IfStarted: only(impact.MisleadsNobody)}, effect.None},
		"no snapshot":               {DamageRow{Code: finding.SnapshotMissing, IfStarted: only(impact.Stays)}, effect.RetriesMayDuplicate},
		"an unloadable log":         {DamageRow{Code: finding.CoordinatorFails, IfStarted: only(impact.Stays)}, effect.GroupsMayStop},
		"a log end that is too low": {DamageRow{IfStarted: impactOf(impact.Loses, 3), HidesRecords: true}, effect.RecordsHidden},
		"a torn older segment":      {DamageRow{Code: finding.LogTornTail, IfStarted: impactOf(impact.Loses, 9), AfterRepair: impactOf(impact.Loses, 3), Cut: &CutObject{}}, effect.LaterRecordsCut},
		"a torn newest segment":     {DamageRow{Code: finding.LogTornTail, IfStarted: impactOf(impact.Loses, 3), AfterRepair: impactOf(impact.Loses, 3), Cut: &CutObject{}}, effect.None},
		"another lasting fault":     {DamageRow{Code: finding.OwnerMismatch, IfStarted: only(impact.Stays)}, effect.FaultStays},
		"a follower":                {DamageRow{IfStarted: only(impact.Fetches)}, effect.RecordsFetched},
		"a missing index":           {DamageRow{IfStarted: only(impact.Fixed)}, effect.FixedAtStartup},
	} {
		if got := c.row.Effect(); got.Kind != c.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
