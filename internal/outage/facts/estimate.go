package facts

import (
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
)

// Estimate predicts how many bytes Read will read with these options if no file is damaged. A full check
// reads everything. A quick one reads the indexes, the end of each segment, and the segments that Kafka
// would recover after a crash.
//
// The store s has the paths that the user gave (its targets), each a single file, a partition or a log dir. The depth
// Auto chooses a full check unless the logs are too large.
func (o Options) Estimate(s *store.Store) (bytes int64) {
	if o.Depth == Auto {
		o.Depth = depthFor(s)
	}
	if o.Depth == Full {
		return s.Size().All
	}
	for _, t := range s.Targets() {
		if t.File != nil {
			bytes += t.File.AllocatedBytes
		}
	}
	for p, err := range s.Partitions() {
		if err == nil { // else reported when the partition is read
			bytes += o.quickBytes(s, p)
		}
	}
	return bytes
}

// endBytes is about how much of a log a quick check reads, unless startup recovers it.
const endBytes = 64 << 10

// quickBytes returns about how much a quick check reads of a partition.
func (o Options) quickBytes(s *store.Store, p *logdir.Partition) (bytes int64) {
	// o.Forecast asks for a prediction of the next startup. For that, a partition that was named without its log
	// dir is loaded as after a crash. o.Unclean ignores the clean-shutdown marker, and o.NoRecoveryPoint the
	// recovery point.
	crashed := o.Forecast && !s.IsTarget(p.LogDir())
	recovers := crashed || o.Unclean || !p.LogDir().Clean()
	recoveryPoint := situation.RecoveryPointOf(p).Value
	if crashed || o.NoRecoveryPoint {
		recoveryPoint = 0
	}
	for _, e := range p.Files() {
		switch {
		case e.ParsedName.Kind.IsIndex():
			bytes += e.AllocatedBytes
		case e.ParsedName.Kind != logdir.KindLog:
		case recovers && unflushed(p, e, recoveryPoint):
			bytes += e.AllocatedBytes
		default:
			bytes += min(e.AllocatedBytes, endBytes)
		}
	}
	return bytes
}

// unflushed reports whether a segment is the active one, or has offsets from the recovery point on.
func unflushed(p *logdir.Partition, log logdir.Entry, recoveryPoint int64) bool {
	next := p.NextBaseOffset(log.ParsedName.BaseOffset)
	// next is the base offset of the following segment, or −1 if there is none.
	return next < 0 || next > recoveryPoint
}
