package groups

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
)

// The log has the offsets from 10 to before 20.
func TestWhetherAGroupCanContinue(t *testing.T) {
	for name, c := range map[string]struct {
		progress   Progress
		obstacle   Obstacle
		at         int64
		mayBeValid bool
		mayRepeat  bool
	}{
		"at the log start":                {progress: Progress{Offset: 10, FirstUnread: 10}, at: 10},
		"at the log end":                  {progress: Progress{Offset: 20, FirstUnread: 20}, at: 20},
		"before the start":                {progress: Progress{Offset: 9, FirstUnread: 9, MayLag: true}, obstacle: BeforeStart, at: 10},
		"a share group before the start":  {progress: Progress{Offset: 9, FirstUnread: 9, Share: true}, at: 10},
		"past the end":                    {progress: Progress{Offset: 21, FirstUnread: 21}, obstacle: PastEnd, at: 20},
		"past a replica that may lag":     {progress: Progress{Offset: 21, FirstUnread: 21, MayLag: true}, obstacle: PastEnd, at: 20, mayBeValid: true},
		"past a replica with new records": {progress: Progress{Offset: 21, FirstUnread: 15, MayLag: true, HasNewRecords: true}, obstacle: PastEnd, at: 15},
		"past records that may be new":    {progress: Progress{Offset: 21, FirstUnread: 15}, obstacle: PastEnd, at: 15, mayRepeat: true},
		"its offsets were reused":         {progress: Progress{Offset: 18, FirstUnread: 15, HasNewRecords: true}, obstacle: Overwritten, at: 15},
		"they may have been reused":       {progress: Progress{Offset: 18, FirstUnread: 15}, at: 15, mayRepeat: true},
		"the reused ones have expired":    {progress: Progress{Offset: 10, FirstUnread: 5, HasNewRecords: true}, at: 10},
		"no coordinator can load it":      {progress: Progress{Offset: 21, FirstUnread: 21, LoadFails: true}, obstacle: Unloadable, at: 20},
	} {
		got := c.progress.In(Extent{Start: 10, End: 20})
		if got.Obstacle != c.obstacle || got.At != c.at || got.MayRepeat() != c.mayRepeat {
			t.Errorf("%s: %q at %d, may repeat: %t", name, got.Obstacle, got.At, got.MayRepeat())
		}
		isStranded := c.obstacle != NoObstacle && !c.mayBeValid
		if got.MayBeValid() != c.mayBeValid || got.IsStranded() != isStranded {
			t.Errorf("%s: may be valid: %t, stranded: %t", name, got.MayBeValid(), got.IsStranded())
		}
	}
}

func TestAConsumerCanFetchAtBothEndsOfALog(t *testing.T) {
	for offset, want := range map[jsonvalue.Offset]bool{9: true, 10: false, 20: false, 21: true} {
		if o := (Offset{Offset: offset, Log: &Extent{Start: 10, End: 20}}); o.OutOfRange() != want {
			t.Errorf("offset %d: want out of range: %t", offset, want)
		}
	}
	if new(Offset).OutOfRange() {
		t.Error("an offset is out of the range of a log that wasn't read")
	}
}
