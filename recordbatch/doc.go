// Package recordbatch reads the contents of .log and KRaft .checkpoint files:
// record batches of format v2, and the messages of v0 and v1.
//
// To read the source, begin with header.go, which defines a [Batch], and then read scanner.go.
//
// A [Scanner] walks the batches of a file and verifies their checksums, and a
// [Decoder] yields the records of one batch:
//
//	var decoder recordbatch.Decoder
//	for batch, err := range recordbatch.NewScanner(file, size, recordbatch.Options{}).Batches() {
//		if err != nil { // after a *CorruptError, the scan continues
//			fmt.Println(err)
//			continue
//		}
//		for record, err := range decoder.Records(batch) {
//			if err != nil {
//				fmt.Println(err)
//				break
//			}
//			fmt.Printf("%d %s %s\n", record.Offset, record.Key, record.Value)
//		}
//	}
//
// That yields all records, including transaction markers and aborted ones. To get
// only those that a read_committed consumer sees, follow the example of the package cmd.
//
// Damage is reported as a [*CorruptError] with its position. No memory is allocated
// for a length or count from the file before the bytes that are present prove it.
// Neither a Scanner nor a Decoder may be used by several goroutines. They own the
// bytes that they return, which are valid until the next step.
//
// # Words
//
// A position is a number of bytes from the start of a file. An offset is a
// Kafka offset. A delta is stored relative to a base and has to be added to it.
// A header is plausible if a broker could have written its fields.
//
// # Layouts
//
// A log is a series of entries without a header of its own. All integers are
// big-endian. Every entry begins in the same way:
//
//	 0  offset   8 bytes
//	 8  length   4 bytes, of what follows these twelve bytes
//	16  magic    1 byte: 0, 1 or 2, at the same place in every format
//
// A v2 batch (since Kafka 0.11) has 61 bytes before its records:
//
//	 0  base offset             8
//	 8  length                  4
//	12  partition leader epoch  4
//	16  magic                   1   2
//	17  CRC-32C                 4   of everything from byte 21 on
//	21  attributes              2   see Attributes
//	23  last offset delta       4
//	27  base timestamp          8   or the delete horizon
//	35  max timestamp           8
//	43  producer id             8
//	51  producer epoch          2
//	53  base sequence           4
//	57  record count            4
//	61  records                     plain, or compressed as one
//
// The checksum covers neither the base offset, nor the length, the leader epoch
// or the magic: a broker may rewrite the base offset and the leader epoch in
// place.
//
// A v0 or v1 message is an entry of one message, or a wrapper whose value is a
// compressed series of entries:
//
//	 0  offset      8   a wrapper has the offset of its last message
//	 8  length      4
//	12  CRC-32      4   of everything from byte 16 on
//	16  magic       1   0 or 1
//	17  attributes  1
//	18  timestamp   8   v1 only
//	..  key length  4   −1 is null, then the key
//	..  value length 4  −1 is null, then the value
package recordbatch
