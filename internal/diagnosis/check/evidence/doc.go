// Package evidence compares the files of a partition with each other. It finds out which offsets
// existed and are gone, and which data the broker removes at its next startup.
//
// Begin with partitionstate.go for the rules about one partition, or with dir.go for those about a log dir.
//
// A log that lost its end looks like a shorter log. But an index may still have later offsets, a
// producer snapshot a later number in its name, and a checkpoint a later high watermark, or the
// next segment may begin later than this one ends. Each of them is evidence that the offsets up to
// there existed. A PartitionState combines this evidence with the content of the log and with what
// was deleted on purpose.
//
//	state, err := store.Evidence(partition).Partition(partition, evidence.Known{})
//	state.Missing, state.Uncertain, state.StartupAction, state.Findings …
//
// An offset without a batch falls into one of three classes. Here is a compacted log, with a pair
// of brackets for each segment:
//
//		[0 . 2 .] [4 5] . . [8 9] . . [12 13] . .
//		          ^ cleaned to 4                 ^ high watermark 16
//
//	  - It was removed on purpose. 1 and 3 are below the cleaner's offset. The same goes for offsets
//	    below the log start, and for old entries in an index of full size, which a follower's
//	    truncation leaves.
//	  - It is lost, with a proof. The snapshot at 8 says that a producer wrote offset 7, so
//	    this replica had 6 and 7, and compaction never reached them. After a clean shutdown, the
//	    high watermark proves 14 and 15.
//	  - It is uncertain. No file names 10 or 11, so this replica may never have had them: if its
//	    leader had already compacted them away, it fetched 9 and then 12. That is ruled out if
//	    the cleaner offsets of all replicas are known, and none is past 10.
//
// Only a proven loss is an error. The package reads only the ends of logs, and the batch headers
// next to a gap that nothing else explains.
//
// Dir.Fit checks whether a log dir matches the broker that will use it: its user, ids, mode, disks
// and release.
//
// # Terms
//
// The "given" log dirs are those that the user passed to kafsck, which may not be all that the broker has. Two of them
// are "twins" if they look like a disk and its backup, and so a broker uses at most one. An
// unverified finding is a warning that the files can neither confirm nor rule out, and that keeps kafsck status from
// calling startup safe.
package evidence
