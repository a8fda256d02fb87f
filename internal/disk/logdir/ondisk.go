package logdir

// OnDisk describes the disk space of a file.
type OnDisk struct {
	Bytes int64 // allocated bytes; if Known is false, the size
	Known bool
	// Shared identifies a file with several names (hard links); nil for one
	// with a single name. It is comparable.
	Shared any

	inode inode // zero if it is unknown
}

// inode identifies a file.
type inode struct{ device, number uint64 }
