package store

import (
	"context"
	"sync"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
)

// StartupFailure returns why the next startup fails to load a partition, or nil if it loads or if that is unknown. The
// startup is simulated once, however many segments ask.
func (s *Store) StartupFailure(ctx context.Context, p *logdir.Partition) *startup.Failure {
	simulate := func() *startup.Failure {
		o := s.StartupOptions(p)
		o.OnlyOutcome = true
		prediction, err := startup.Partition(ctx, p, o)
		if err != nil {
			return nil
		}
		return prediction.Failure
	}
	if p.IsAssumed { // the result doesn't apply to the files on the disk
		return simulate()
	}
	k := s.cache.Load()
	return loadOrStore(k, k.failures, p.Path, sync.OnceValue(simulate))()
}
