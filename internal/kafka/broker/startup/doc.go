// Package startup models broker startup: what a broker does with the files of a log directory
// before it serves requests, and which data is lost. It changes nothing on disk: it copies the
// names and sizes of a partition's files, and applies the steps of the loader to that copy. It
// reads the same contents as a broker.
//
// Begin with prediction.go for the result, and then read load.go, which has the steps of the loader.
//
//	prediction, err := startup.Partition(ctx, partition, options)
//	prediction.Loads, prediction.Failure, prediction.LogEnd, prediction.Decisions, prediction.Lost …
//
// The result is a Prediction. It says whether the log loads or which exception prevents that, where the log ends
// afterwards, what happens to its files (Decisions), and which records that destroys (Lost).
//
// With Options.OnlyOutcome, a prediction only describes whether and how the log loads, and reads only what the
// broker reads. After a clean shutdown, that is very little. A caller that reads all batches anyway can instead
// pass them to State.Append of package producerstate. It returns the exceptions that the broker's replay of
// producers would throw after an unclean shutdown.
//
// The model follows LogManager.loadLogs, UnifiedLog.create, LogLoader.load, LogSegment,
// ProducerStateManager and LocalLog.splitOverflowedSegment:
//
//  1. leader-epoch-checkpoint is read, and snapshots are listed by name
//  2. *.deleted and *.cleaned are deleted, and so is *.swap at or above the lowest *.cleaned
//  3. the segments that a .log.swap replaces are deleted, and .swap files lose that suffix
//  4. segments are opened in the order of their names: indexes without a log
//     are deleted, a segment without .index or with a bad .txnindex is recovered
//  5. after an unclean shutdown, segments from the recovery point on are recovered
//     until one is truncated; later ones are deleted
//  6. a log that ends below its start offset is deleted completely
//  7. leader epochs outside of the log are dropped, snapshots without a segment too, and
//     the state of the producers is replayed up to the end
//  8. the first unstable offset is looked up, and partition.metadata is read
//
// The model includes Kafka's quirks. If step 4 truncates a segment, later ones are kept, so a hole
// remains. A decreasing offset is noticed only where recovery adds an index entry. Each recovery of a
// segment deletes the snapshots above it. After a clean shutdown, the last index entry decides
// where the log ends.
//
// An exception that a broker does not catch is part of the prediction. A file that this program
// can't read is an error.
//
// The model follows the differences between releases: before 3.0 .swap files had another meaning, up to 2.2
// indexes were checked when a segment was loaded, and before 2.0 offsets too far from the segment's base offset
// were handled differently. TestEarlierKafkaLoads compares it with the real releases from 0.8.1 to 3.9.
//
// Two things are not modelled: the expiry of producers, which has no effect on the result since 2.3, and a
// release before 0.10.2 running out of heap because of a huge length in a damaged batch. The steps of startup
// that depend on the cluster's metadata are in package evidence.
//
// # Terms
//
// A load (l) is one simulated startup of a partition. It changes only l.dir, the in-memory model of the partition
// directory. A file in that model has an origin, which is its name before startup, and a source, which is the path on
// disk that has its content. Both are "" if the broker creates the file. An error from throw, or in a variable named
// thrown, is a Java exception that the broker would throw, as opposed to a failure of kafsck.
package startup
