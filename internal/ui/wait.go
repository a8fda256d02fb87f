package ui

import (
	"time"

	"github.com/kafsck/kafsck/internal/base/stream/progress"
	"github.com/kafsck/kafsck/internal/base/text"
)

// BeginWait implements progress.Observer.
func (p *Printer) BeginWait(partitions []string, limit time.Duration) {
	p.BeginPhase(progress.Phase{Doing: "waiting for the broker"})
	p.Note("note: the files of %s look wrong, but the running broker may just be changing them; waiting up to %.0f seconds for its next two checkpoints",
		fewPartitions(partitions), limit.Seconds())
}

// Unconfirmed implements progress.Observer.
func (p *Printer) Unconfirmed(partitions []string) {
	p.Warn("couldn't confirm whether records of %s are missing, because the broker hasn't replaced replication-offset-checkpoint twice; "+
		"check again once it has started and responds", fewPartitions(partitions))
}

// BeginWatch implements progress.Observer.
func (p *Printer) BeginWatch(locks []progress.HiddenLock, limit time.Duration) {
	p.Note("note: watching %s for up to %.0f seconds, to see whether a broker on another machine is running", logDirsOf(locks), limit.Seconds())
}

// EndWatch implements progress.Observer.
func (p *Printer) EndWatch(locks []progress.HiddenLock) {
	var silent []progress.HiddenLock
	for _, lock := range locks {
		if lock.SignOfLife == "" {
			silent = append(silent, lock)
			continue
		}
		p.Note("note: a broker on another machine is using %s: the mount option %s hides its lock, but it has just written %s",
			lock.LogDir, lock.MountOption, lock.SignOfLife)
	}
	if len(silent) > 0 {
		p.Warn("a broker's lock on %s can't be seen from another machine, because of the mount option %s. No file has changed, "+
			"so kafsck assumes that the broker has stopped. Make sure that it has, and that nothing restarts it", logDirsOf(silent), silent[0].MountOption)
	}
}

func logDirsOf(locks []progress.HiddenLock) string {
	var paths []string
	for _, lock := range locks {
		paths = append(paths, lock.LogDir)
	}
	return text.List(paths, "and")
}

// fewPartitions names the first partitions, and counts the rest.
func fewPartitions(names []string) string {
	const mostNamed = 3
	if rest := len(names) - mostNamed; rest > 0 {
		names = append(names[:mostNamed:mostNamed], text.Count(int64(rest), "other partition"))
	}
	return text.List(names, "and")
}
