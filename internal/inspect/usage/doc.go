// Package usage reports what fills the disks of a broker, by topic and partition,
// and why the data is still there: which data retention, the cleaner and the
// deletion of topics have not removed yet, and for which reason. It also proposes
// which files to delete first.
//
// It reads small files, the first bytes of each log and the last entry of each time
// index, so it answers within seconds on terabytes. The rules are those of
// UnifiedLog.deleteOldSegments and LogCleanerManager.
package usage
