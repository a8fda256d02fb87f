package repair

import (
	"cmp"
	"testing"

	"github.com/kafsck/kafsck/internal/offsets"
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

func TestCostsNameOrCountThePartitions(t *testing.T) {
	type losses = []*planned.Loss
	loss := func(partition string, first, last int64) *planned.Loss {
		return &planned.Loss{Partition: partition, Span: offsets.Span{First: first, Last: last}}
	}
	repairtest.Rows[losses, string]{
		"two partitions":     {losses{loss("t-0", 1, 2), loss("t-1", 5, 5)}, "offsets 1-2 in t-0 and offset 5 in t-1"},
		"an unknown end":     {losses{loss("t-0", 3, -1)}, "the end of t-0 (from offset 3)"},
		"a partly known end": {losses{loss("t-0", 1, 2), loss("t-0", 3, -1)}, "the end of t-0 (from offset 1)"},
		"a hole and the end": {losses{loss("t-0", 1, 2), loss("t-0", 7, -1)}, "offsets 1-2 in t-0 and the end of t-0 (from offset 7)"},
		"many partitions":    {losses{loss("t-0", 1, 2), loss("t-1", 1, 2), loss("t-2", 1, 2), loss("t-3", 1, 2)}, "records in 4 partitions"},
	}.Check(t, lossText)
}
