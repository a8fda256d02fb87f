package ui

import (
	"time"

	"github.com/kafsck/kafsck/internal/stream/progress"
	"github.com/kafsck/kafsck/internal/text"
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

// fewPartitions names the first partitions, and counts the rest.
func fewPartitions(names []string) string {
	const mostNamed = 3
	if rest := len(names) - mostNamed; rest > 0 {
		names = append(names[:mostNamed:mostNamed], text.Count(int64(rest), "other partition"))
	}
	return text.List(names, "and")
}
