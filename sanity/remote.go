package sanity

import "github.com/kafsck/kafsck/internal/logdir"

// startOver prepares for a remote segment that repeats the last batches of the previous one. The state after those
// batches doesn't apply before them, so the check continues as if the earlier segments had been deleted.
func (p *partitionCheck) startOver(segment *logdir.Segment) {
	p.checkSnapshotsUpTo(p.lastOffset + 1)
	p.lastOffset = segment.BaseOffset - 1
	p.epochs.last = -1
	p.producers = producers{}
	p.begin(segment)
}
