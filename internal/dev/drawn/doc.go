// Package drawn makes small clusters for tests, from pictures of their logs in the [notation].
//
// Begin with change.go. A row of a table test describes its situation with a picture and some changes, which [Changed]
// applies:
//
//	{"somebody has deleted a segment", "ab|cd|ef", With{KRaft(0), Remove("2.*")}, "lost 2-3"}
//
// Without changes, the cluster is one ZooKeeper broker that has crashed, with the log dir "0" and the partition t-0. Its recovery point
// and high watermark are at the end of the log, and its records are an hour old. These are the most frequent changes:
//
//	Remove("2.log")   deletes the log of the segment with the base offset 2, and leaves its indexes
//	Remove("2.*")     deletes that whole segment
//	Cut(2), Tear(2)   truncate a log before the batch at offset 2, or inside that batch
//	Corrupt(2)        gives the batch at offset 2 a wrong checksum
//	On("1", ...)      applies changes to another log dir, here the one named "1"
//	Epochs(0, 3)      lets the leader epochs begin at these offsets
//	LogStart(2)       sets the partition's line in log-start-offset-checkpoint
//	Checkpointed(2)   sets its recovery point and high watermark; None removes a line
//	Stopped, Running  let the broker have shut down cleanly, or hold its lock
//	KRaft(0)          adds a metadata log, which assigns t-0 to broker 0 and shows the topic's settings
//	Has("u-0", "a")   adds a second partition, so that the log dir isn't empty without t-0
//	Copied            leaves only the partition directories, outside any log dir
//	Packed()          puts the files into an archive that was made while the broker was running
//
// The changes to single files are in files.go, and those to the cluster's metadata in kraft.go. Import the package with a
// dot to keep such rows short.
package drawn
