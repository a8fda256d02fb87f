package logdir

import "github.com/kafsck/kafsck/internal/stream/readonly"

// These go with their last callers: they bypass the FS of the run.

// Open is FS.Open on the plain Disk.
func Open(path string) (*Target, error) { return Disk.Open(path) }

// Find is FS.Find on the plain Disk.
func Find(path string) ([]string, error) { return Disk.Find(path) }

// Distinct is FS.Distinct on the plain Disk.
func Distinct(paths []string) []string { return Disk.Distinct(paths) }

// OpenPartition is FS.Partition on the plain Disk.
func OpenPartition(path string) (*Partition, error) { return Disk.Partition(path) }

// HeldAround is Partition.Running on the plain Disk.
func HeldAround(partition string) bool { return Disk.running(Parent(partition)) }

// HeldNear is FS.RunningNear on the plain Disk.
func HeldNear(path string) bool { return Disk.RunningNear(path) }

// Listed is FS.Listed on the plain Disk.
func Listed(path string, err error) error { return Disk.Listed(path, err) }

// NextSegment is Partition.Next on the plain Disk.
func NextSegment(dir string, base int64) (int64, error) {
	p, err := Disk.Partition(dir)
	return p.Next(base), err
}

// Around is Entry.Partition and Partition.SegmentOf.
func Around(e *Entry) (*Partition, Segment) {
	p := e.Partition()
	return p, p.SegmentOf(e)
}

// OpenFile is FS.OpenFile on the plain Disk.
func OpenFile(path string) (*readonly.File, int64, error) {
	f, size, err := readonly.Open(path)
	if err == nil {
		f.PadWhile(func() bool { return HeldNear(path) })
	}
	return f, size, err
}
