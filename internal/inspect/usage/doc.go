// Package usage reports what fills the disks of a broker, by topic and partition,
// and why the data is still there: which data retention, the cleaner and the
// deletion of topics have not removed yet, and for which reason. It also proposes
// which files to delete first.
//
// Begin with usage.go, where [Scan] measures the log dirs.
//
// It reads small files, the first bytes of each log and the last entry of each time
// index, so it answers within seconds on terabytes. The rules are those of
// UnifiedLog.deleteOldSegments and LogCleanerManager.
//
// Each byte of a partition is assigned to one [Reason] why it is still on the disk. Times are epoch milliseconds. A
// time or a retention limit is −1 if none is known.
package usage
