// Package histories tests the checks of files on partitions that Kafka's own log classes write in random histories of
// three replicas (see oracle.History). Its tests have the build tag kafka.
//
// A partition is either in its log dir, or is a copy: its directory alone, in a folder of fixtures. These laws must
// hold:
//
//   - undamaged: In its log dir, a partition has no error. Kafka's own missing last time entry is allowed.
//   - copied: A copy of that partition has no error either.
//   - passes: The five main commands exit with 0 for both, even if the partition is compacted. They may all exit
//     with 1 for a log that is preallocated to an odd size.
//   - same: A damaged copy gets the same exit code from each command, whether the command is given the partition, a
//     folder above it or an archive, and whatever the dates of its files are.
//   - noticed: Damage to a file's content that is an error in the log dir of a cleanly stopped broker is an error in the
//     copy too, if the copy's own files prove it.
//   - alone: A log that is cut inside a batch fails sanity-check, even if nothing else was copied with it.
//   - aborts: A flipped bit in a .txnindex that changes what a read_committed consumer gets is a warning or an error,
//     even in a compacted copy.
//   - restart: If the only broker loses segments or bytes, following kafsck is never worse than a plain restart: for
//     consumers, aborted transactions, lookups by time, retention and the cleaner.
//   - announced: The plan has named every intact record that is gone afterwards, and status names every group that then
//     skips records. After failed appends, only the refused batches are gone.
package histories
