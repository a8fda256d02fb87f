//go:build kafka

package index

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

func TestRollsAgreeWithKafka(t *testing.T) {
	k := oracle.Open(t)
	for _, c := range rollCases {
		source := c.write(t, rolledBatches)
		out := t.TempDir()
		segments := k.Append(oracle.SegmentFile(source, 0, ".log"), oracle.LogOpts{
			IndexInterval: new(int(c.interval)), MaxIndexSize: int(c.maxIndexSize), OutDir: out,
			Config: map[string]string{"segment.ms": "9000000000000000"}, // only a full index may cause a roll
		})
		var bases []int64
		var entries int64
		for _, s := range segments {
			bases = append(bases, s.Base)
			entries += int64(s.OffsetIndexEntries)
		}
		closed := bases[:len(bases)-1]
		if int64(len(closed)) != c.rolls || c.rolls > 0 && bases[1] != c.firstRoll {
			t.Errorf("%v: Kafka has the segments %v, but the table has %d rolls from %d on", c, bases, c.rolls, c.firstRoll)
		}
		if rolls, simulated := c.earlyRolls(t, source); rolls != int64(len(closed)) || simulated != entries {
			t.Errorf("%v: %d rolls and %d entries, but Kafka has %d and %d", c, rolls, simulated, len(closed), entries)
		}
		if full := c.fullSegments(t, filepath.Join(out, "appended-0")); !slices.Equal(full, closed) {
			t.Errorf("%v: the segments %v have a full index, but Kafka has rolled %v", c, full, closed)
		}
	}
}
