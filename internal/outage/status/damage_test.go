package status

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/finding/effect"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
)

func impactOf(outcome impact.Outcome, records int64) impact.Impact {
	return impact.Impact{Outcome: outcome, Records: records}
}

func costing(partition string, ifStarted, afterRepair impact.Impact) *repair.Remedy {
	return problemWith(finding.LogGarbage, func(p *repair.Remedy) {
		p.Partition, p.IfStarted, p.AfterRepair = partition, ifStarted, afterRepair
		if ifStarted.IsHarmless() {
			p.Action = advice.ToStart
		}
	})
}

func TestRowsWithALossComeFirstAndHarmlessOnesLast(t *testing.T) {
	fixed, keepsAll := impactOf(impact.Fixed, 0), impactOf(impact.KeepsAll, 0)
	problems := remedies{
		costing("large-0", impactOf(impact.Loses, 90), keepsAll),
		costing("fails-and-loses-0", impactOf(impact.StartupFails, 0), impactOf(impact.Loses, 50)),
		costing("small-0", impactOf(impact.Loses, 2), impactOf(impact.Loses, 2)),
		costing("possible-0", impactOf(impact.MayLose, 500), impactOf(impact.AwaitsOthers, 0)),
		costing("torn-0", impactOf(impact.CutsEnd, 0), impactOf(impact.CutsEnd, 0)),
		costing("fails-0", impactOf(impact.StartupFails, 0), fixed),
		costing("blocks-0", impactOf(impact.Unreadable, 9), keepsAll),
		costing("skips-0", impact.Impact{Outcome: impact.Misleads, Harm: finding.RecordsSkipped}, fixed),
		costing("slow-0", impact.Impact{Outcome: impact.Misleads, Harm: finding.SlowFetches}, fixed),
		costing("follower-0", impactOf(impact.Fetches, 0), impactOf(impact.Fetches, 0)),
	}
	reversed := slices.Clone(problems)
	slices.Reverse(reversed)
	for i, row := range damageOf(reversed, nil, nil) {
		if row.Place() != problems[i].Partition {
			t.Errorf("row %d is %s, want %s", i, row.Place(), problems[i].Partition)
		}
	}
}

func TestAPartitionHasOneRowWithTheWorstOfEachColumn(t *testing.T) {
	loses := func(records int64) impact.Impact { return impactOf(impact.Loses, records) }
	fails, fixed := impactOf(impact.StartupFails, 0), impactOf(impact.Fixed, 0)
	givenUp := []repair.Figures{{Partition: "a-0", IfStarted: loses(3), AfterRepair: loses(3)}}
	for name, c := range map[string]struct {
		problems         remedies
		figures          []repair.Figures
		outcome          impact.Outcome
		ifStarted, after int64
	}{
		"two losses":               {remedies{costing("a-0", loses(4), loses(4)), costing("a-0", loses(19), fixed)}, nil, impact.Loses, 19, 4},
		"a loss beside a failure":  {remedies{costing("a-0", fails, fixed)}, givenUp, impact.StartupFails, 3, 3},
		"a loss without a problem": {nil, givenUp, impact.Loses, 3, 3},
		"a loss beside no harm":    {remedies{costing("a-0", fixed, fixed)}, givenUp, impact.Loses, 3, 3},
	} {
		table := damageOf(c.problems, nil, c.figures)
		row := table[0]
		if len(table) != 1 || row.IfStarted.Outcome != c.outcome || row.IfStarted.Records != c.ifStarted || row.AfterRepair.Records != c.after || row.LeftToStartup {
			t.Errorf("%s: got %d rows, beginning with %+v", name, len(table), row)
		}
	}
}

func TestAnIndexMisleadsBesideALoss(t *testing.T) {
	skips := impact.Impact{Outcome: impact.Misleads, Harm: finding.RecordsSkipped}
	loses := impactOf(impact.Loses, 3)
	row := damageOf(remedies{costing("a-0", skips, impactOf(impact.Fixed, 0))}, nil, []repair.Figures{{Partition: "a-0", IfStarted: loses, AfterRepair: loses}})[0]
	if ifStarted, _ := row.Figures(); ifStarted.Records != 3 || row.Effect() != (Effect{Kind: effect.IndexMisleads, Harm: finding.RecordsSkipped}) {
		t.Errorf("got %+v", row)
	}
}
