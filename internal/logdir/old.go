package logdir

import "github.com/kafsck/kafsck/internal/stream/readonly"

// These go with their last callers: they bypass the FS of the run.

var disk *FS

// Open is FS.Open on the plain disk.
func Open(path string) (*Target, error) { return disk.Open(path) }

// Find is FS.Find on the plain disk.
func Find(path string) ([]string, error) { return disk.Find(path) }

// Distinct is FS.Distinct on the plain disk.
func Distinct(paths []string) []string { return disk.Distinct(paths) }

// OpenPartition is FS.Partition on the plain disk.
func OpenPartition(path string) (*Partition, error) { return disk.Partition(path) }

// HeldAround is Partition.Running on the plain disk.
func HeldAround(partition string) bool { return disk.running(Parent(partition)) }

// HeldNear is FS.RunningNear on the plain disk.
func HeldNear(path string) bool { return disk.RunningNear(path) }

// Listed is FS.Listed on the plain disk.
func Listed(path string, err error) error { return disk.Listed(path, err) }

// NextSegment is Partition.Next on the plain disk.
func NextSegment(dir string, base int64) (int64, error) {
	p, err := disk.Partition(dir)
	return p.Next(base), err
}

// Around is Entry.Partition and Partition.SegmentOf.
func Around(e *Entry) (*Partition, Segment) {
	p := e.Partition()
	return p, p.SegmentOf(e)
}

// OpenFile is FS.OpenFile on the plain disk.
func OpenFile(path string) (*readonly.File, int64, error) {
	f, size, err := readonly.Open(path)
	if err == nil {
		f.PadWhile(func() bool { return HeldNear(path) })
	}
	return f, size, err
}
