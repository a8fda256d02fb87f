package repair

import (
	"cmp"
	"testing"

	"github.com/kafsck/kafsck/internal/repair/planned"
	"github.com/kafsck/kafsck/internal/repair/repairtest"
)

func TestOffsetsAtStake(t *testing.T) {
	const unknown = -1
	type d = damagedRecords
	repairtest.Rows[d, int64]{
		"another replica has all":            {d{reported: 9, hasHolder: true}, 0},
		"the running leader has all":         {d{reported: 9, lostEverywhere: 2, hasHolder: true, leaderRuns: true}, 0},
		"another replica has some":           {d{reported: 9, lostEverywhere: 2, hasHolder: true}, 2},
		"nothing is known to be lost":        {d{reported: 9}, unknown},
		"all is lost":                        {d{reported: 9, lostEverywhere: 9}, unknown},
		"startup truncates the only replica": {d{reported: 9, lostEverywhere: 2, startupLoses: true, assigned: 1, copies: 1}, unknown},
		"startup keeps the only replica":     {d{reported: 9, lostEverywhere: 2, assigned: 1, copies: 1}, 2},
		"another broker has a replica":       {d{reported: 9, lostEverywhere: 2, startupLoses: true, assigned: 2, copies: 1}, 2},
		"there is a backup":                  {d{reported: 9, lostEverywhere: 2, startupLoses: true, assigned: 1, copies: 2}, 2},
		"the end is lost too":                {d{reported: 9, lostEverywhere: 2, endUnknown: true}, unknown},
		"a quick check":                      {d{reported: 9, lostEverywhere: 2, partlyRead: true}, unknown},
	}.Check(t, func(in d) int64 { return *cmp.Or(in.atStake(), new(int64(unknown))) })
}

func TestCostsCountTheOtherPartitions(t *testing.T) {
	losses := []*planned.Loss{{Partition: "t-0"}}
	repairtest.Mentions(t, lossText(losses), "more", false)
	losses = append(losses, &planned.Loss{Partition: "t-1"}, &planned.Loss{Partition: "t-1"})
	repairtest.Mentions(t, lossText(losses), "1 more", true)
}
