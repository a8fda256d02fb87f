package store

// Each partition that is being read holds its parsed indexes, up to 7 MiB for a segment
// of the usual size. These bounds keep the memory independent of the cores.
const (
	mostReaders = 8
	waiters     = 16
)

// Readers returns how many partitions may be read in full at a time.
func (s *Store) Readers() int { return min(s.Workers(), mostReaders) }

// Waiters is like Readers, for work that mostly waits for small reads. That benefits from more
// goroutines than cores, unless the run is limited to one worker.
func (s *Store) Waiters() int {
	if s.Workers() == 1 {
		return 1
	}
	return waiters
}
