// Package indexfile reads and builds the three index files that a Kafka broker
// keeps next to a segment's .log: .index, .timeindex and .txnindex. It doesn't
// read the .log. Only a caller that reads both can check whether an entry
// matches the log.
//
// To read the source, begin with offset.go, which has the entries and the reader of an .index.
//
// Each kind has a reader, which takes the file, its size, and the base offset
// in its name. This finds the position from which to scan the .log for an offset:
//
//	r := indexfile.NewOffsetReader(file, size, baseOffset)
//	layout, err := r.Layout()
//	if err != nil {
//		return err
//	}
//	found, err := r.Lookup(offset, layout.Entries, nil) // without the zeros of a preallocated file
//	if err != nil {
//		return err
//	}
//	fmt.Println(found.Entry.Position)
//
// To write the indexes of a log, use the package rebuild.
//
// # Words
//
// A position counts bytes in a file. An offset numbers a record in a
// partition. A relative offset is an offset minus the base offset of the
// segment, the number in the file's name. A slot is the place of an entry in
// its file: slot n begins at position n × entry size. All integers are signed
// and big-endian.
//
// # Layouts
//
// None of the files has a header, a count or a checksum: a file is a sequence
// of entries.
//
// Offset index, .index, 8 bytes an entry (Kafka's OffsetIndex):
//
//	at  size  field
//	 0     4  relative offset
//	 4     4  position of a batch in the .log, bytes
//
// Time index, .timeindex, 12 bytes an entry (Kafka's TimeIndex):
//
//	at  size  field
//	 0     8  timestamp, milliseconds since 1970: the largest so far
//	 8     4  relative offset of the batch (before 3.7: or record) that has it
//
// Transaction index, .txnindex, 34 bytes an entry, aborted transactions only
// (Kafka's TransactionIndex and AbortedTxn):
//
//	at  size  field
//	 0     2  version, 0
//	 2     8  producer ID
//	10     8  first offset of the transaction, may lie in an earlier segment
//	18     8  last offset: that of the abort marker, in this segment
//	26     8  last stable offset when the marker was written
//
// # Sparse
//
// The offset index and the time index don't list every record. The broker adds
// an entry after more than index.interval.bytes of batches since the previous
// entry. A lookup therefore ends with a scan of the .log from the nearest entry
// at or before the target. Records before the first entry are found too: a
// lookup without an entry starts at position 0. Kafka therefore writes no
// offset entry with position 0 or relative offset 0, although other programs
// do, and a segment smaller than the interval has an empty .index. Offsets
// strictly increase, positions too.
// Timestamps strictly increase, their offsets don't decrease, and -1 (no
// timestamp) is never stored. Aborted transactions are in order of last offset.
//
// # Preallocation
//
// Kafka's AbstractIndex creates .index and .timeindex at their largest size,
// segment.index.bytes (10 MiB) rounded down to whole entries, filled with
// zeros, and trims them to the used entries when the segment is rolled, closed
// or recovered. Until then, and permanently after a crash, the tail of the file
// is zeros. A broker that maps such a file counts every zero slot as an entry.
// [Reader.Layout] distinguishes used slots, the zero tail and zero holes. Zero
// slots before used ones are not preallocation: an appending broker leaves
// none. There is one exception: if the first record of a segment has timestamp
// 0, slot 0 has a time entry of twelve zero bytes. After a follower truncated
// its log, the slots past the new end keep their old bytes (a stale tail). Only
// the .log can show that zeros are such an entry, or that a tail is stale.
//
// The .txnindex is not preallocated. It is missing or empty if no transaction
// was aborted.
//
// # Search and the warm section
//
// A plain binary search over a large mapped file reads pages that are rarely in
// the page cache. Since 2.1 the broker therefore searches the end of the file
// first: with n entries of size s the warm section begins at slot max(0,
// n-1-8192/s). If the entry there is smaller than the target, only the warm
// section is searched. Otherwise entry 0 is compared, to see whether any entry
// is small enough, and then the part before the warm section is searched.
// [OffsetReader.Lookup] and the other lookups read the same slots in the same
// order, and return the list of those slots.
//
// # Memory and errors
//
// Readers take an [io.ReaderAt] and a size and keep at most 16 pages of 4 KiB,
// allocated as lookups need them. They never load a whole file; passes over a
// file use one buffer. The size of an allocation never depends on the content
// of a file. Any bytes are valid entries: unusual values are not errors. Errors
// report that a read failed ([ReadError]), that Kafka would refuse something
// ([AppendError], [VersionError], [SizeError]), or the exception that Kafka
// would raise ([KafkaError]).
package indexfile
