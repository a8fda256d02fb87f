package logdir

import (
	"context"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
)

// A reader that finds a fault beside a running broker waits for up to a second, because the broker may be in the middle of a
// change. That would add up to minutes if many partitions are damaged. So once a run has waited a second in vain, it also
// counts the time that has passed before a wait: a change that began more than a second ago has had its second.
//
// A run that finds no lasting fault never relies on modification times, which a share may take from another clock.

// noteVainWait records a wait after which the fault was still there.
func (fsys *FS) noteVainWait(d time.Duration) {
	if fsys != nil {
		fsys.meter().vainWaits.Add(int64(d))
	}
}

func (fsys *FS) hasWaitedInVain() bool {
	return fsys != nil && time.Duration(fsys.meter().vainWaits.Load()) >= maxRereadTime
}

// wasIdleBefore reports whether a file or a directory has not been modified since a second before t.
func (v FileVersion) wasIdleBefore(t time.Time) bool {
	return time.Unix(0, v.modified).Add(maxRereadTime).Before(t)
}

// brokerChange is a change of a partition directory, or of one log in it, that a running broker may not have finished.
type brokerChange struct {
	fs  *FS
	dir string
	log func() string // returns the path, or ""

	tries    int
	tryBegan time.Time
	firstLog FileVersion // after the first try
	// hasMovedOn means that the broker had written to the log again before the latest try.
	hasMovedOn bool
}

// await is retryBudget.Until, but also gives up when the change must be over.
func (c *brokerChange) await(ctx context.Context, budget *retryBudget, live, try func() bool) bool {
	spentBefore := budget.spent
	succeeded := budget.Until(ctx, func() bool { return live() && !c.isOver() }, func() bool {
		c.tries++
		c.tryBegan = clock.System()
		return try()
	})
	if !succeeded {
		c.fs.noteVainWait(budget.spent - spentBefore)
	}
	return succeeded
}

// isOver reports whether the latest try, which has failed, came after the end of any change that could explain the first
// failure. A broker changes a partition under one lock (UnifiedLog.lock), so a later append shows that too.
func (c *brokerChange) isOver() bool {
	if !c.fs.hasWaitedInVain() {
		return false
	}
	dir, log := VersionOf(c.dir), VersionOf(c.log())
	switch {
	case !dir.Exists() || !dir.wasIdleBefore(c.tryBegan):
		return false
	case log.wasIdleBefore(c.tryBegan), c.hasMovedOn && c.tries >= minRereads:
		return true
	case !c.firstLog.Exists():
		c.firstLog = log
	}
	c.hasMovedOn = log.modified != c.firstLog.modified
	return false
}

// isStillCurrent reports whether the modification times show that the broker has at most appended to the partition since it
// was listed. That saves listing it again for each damaged file that the user has named.
func (p *Partition) isStillCurrent() bool {
	currentAt := p.shared.orNew().currentAt.Load()
	if currentAt == nil || !p.FS().hasWaitedInVain() {
		return false
	}
	dir, newest := VersionOf(p.Path), p.Newest()
	return dir.Exists() && dir.wasIdleBefore(*currentAt) && newest != nil && VersionOf(newest.Log.Path).size >= newest.Log.Size
}

// newestLogPath returns the path of the newest log, or "".
func (p *Partition) newestLogPath() string {
	if newest := p.Newest(); newest != nil {
		return newest.Log.Path
	}
	return ""
}
