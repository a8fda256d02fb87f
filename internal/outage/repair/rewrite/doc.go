// Package rewrite produces and checks the batches of a new log for one replica. It writes no file.
//
// Begin with log.go.
//
// Package merge describes the new log as a target, which consists of pieces. Each piece is a range of offsets from one
// copy of the partition, or a hole if no copy has those offsets:
//
//	offsets  0-99     100-149        150-159  160-199
//	piece    its own  from broker 2  a hole   its own
//
// Here, 100-149 are restored and 150-159 are lost. A hole gets the transaction markers that were in it, as far as their
// outcome is known. It ends with a placeholder, which is an empty batch that records the loss, and keeps the broker
// from assigning those offsets to new records.
//
// A target takes the compacted part of its log from a single copy, which is called its base.
//
// A new log can be refused. Its batches must not contradict another copy, and it must not drop intact batches that are
// merely in the wrong file. Package replay then checks independently what consumers would read from it.
package rewrite
