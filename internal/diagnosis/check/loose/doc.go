// Package loose decides whether a partition needs the records in files that its broker doesn't serve.
//
// Begin with compare.go.
//
// A *loose* file is such a log. It may be a renamed segment, a log in a directory such as orders-0.bak, or a log in a second
// directory of the partition on another disk. [Compare] compares each of its intact batches with the partition's log:
//
//	the batch                                                        verdict
//	it is below the log start offset                                 MayGo
//	the log has begun anew at its offsets, in a later leader epoch   Ask
//	the log has it too, or a compacted version of it                 MayGo
//	a later leader has cut it                                        MayGo
//	the log has another batch at its offsets                         Ask
//	the log is known to have lost its offsets                        MustReturn
//	it is before the first segment                                   see retention.go
//	it is in a gap that compaction may have left                     see keys.go
//	it is in any other gap, or past the end                          MustReturn
//
// A file only gets MayGo if that is proved for each of its batches, so a file that can't be read gets Ask. The exception is a
// compressed file of which the log's own directory has an exact copy.
package loose
