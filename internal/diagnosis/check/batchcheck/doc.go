// Package batchcheck checks the content of one batch: its header, its records and its control records. The batch's
// checksum covers all of them, so a fault here is no damage of the disk: a faulty client or tool wrote it.
//
// Begin with checker.go.
//
// A reader that doesn't need the records gives each batch to a [Checker]. A reader that decodes them anyway passes them
// to a [Check], so that no batch is decompressed twice. Both apply the same rules. An [InternalTopic] adds the
// check of the keys and values in one of Kafka's own topics.
//
// A wrapper is a compressed message of the formats v0 and v1. The messages inside it have their own checksums.
package batchcheck
