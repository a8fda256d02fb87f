// Package dump writes the contents of a partition's files: as text, equal byte for
// byte to the output of Kafka's DumpLogSegments if Kafka can read them, or as one JSON
// object per line.
//
// Begin with dump.go, where [Run] visits the files, and then read log.go, which dumps one log.
//
// # Terms
//
// "Kafka's tool" is kafka-dump-log.sh. A run is one dump with its options, and writes through its sink. An item is a
// batch, or a range of bytes that isn't one.
//
// The "ranges" are the filters by offset, time and producer. A "search" filters by content, with --key, --value,
// --header, --grep or --only-undecodable. The functions named "selects" apply all filters.
//
// A record is "unchecked" if it may differ from what the broker wrote: its batch is damaged, or has offsets that can't
// be believed, or the record is an old message with a wrong checksum of its own.
//
// The "sides" of a record are its key and its value. A side is "undecoded" if kafsck has only its raw bytes, although it
// should have a schema or the format of an internal topic,
// or is too short for its decoder class.
//
// The "envelope" of a record is the JSON object that kcat -J prints for it. An "export" prints envelopes or a format string.
package dump
