package store

// These constants limit how many partitions a command works on at a time. Each partition that is being read holds its
// parsed indexes, up to 7 MiB for a segment of the usual size. Fixed limits keep the memory from growing with the
// number of cores.
const (
	mostReaders = 8
	waiters     = 16
)

// Readers returns how many partitions may be read in full at a time.
func (s *Store) Readers() int { return min(s.Workers(), mostReaders) }

// Waiters returns how many partitions may be handled at a time by work that mostly waits for small reads, such as
// a quick check. That benefits from more goroutines than cores, unless the run is limited to one worker.
func (s *Store) Waiters() int {
	if s.Workers() == 1 {
		return 1
	}
	return waiters
}
