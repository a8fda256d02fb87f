// Package redact replaces the keys, values and header values of record batches by meaningless bytes of the same length.
//
// A redacted batch is encoded anew from the decoded fields, and never patched. Whatever else the original may hold
// therefore stays behind: bytes after a compressed frame, the name and comment of a gzip member, skippable zstd frames,
// the unused attributes of records, and the checksums of the original content, with which a guess could be tested.
//
// A key is replaced by its image under a secret permutation of all byte strings of its length, so equal keys stay equal
// and different keys stay different. A key of printable ASCII stays printable, because a string deserializer would merge
// keys that aren't valid UTF-8. A value doesn't depend on the original at all. The secret is random, and exists only in
// memory.
package redact
