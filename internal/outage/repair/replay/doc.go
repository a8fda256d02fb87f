// Package replay independently checks the result of a repair. It reads the repaired replica as a
// read_committed consumer would, and compares it with every input: the replica before the repair,
// the other replicas, and backups. It reads the same evidence as the planner, but has its own rules, and is only told
// which offsets the plan gives up.
//
// Begin with replay.go, where [Check] lists the checks.
//
// An input proves that the records in it existed. Where it has a gap without damage, it also shows that compaction
// may have removed records. Below, "before" is the replica before the repair, and "other" is another replica. k=1
// is a value, k=× a tombstone, ? a damaged batch, and a dot an offset without a record:
//
//	offset    0    1    2    3
//	before    a=1  ?    ?    c=1
//	other     .    b=1  a=×  c=1    its cleaner has removed offset 0
//
//	result    .    b=1  a=×  c=1    passes
//	result    a=1  b=1  .    c=1    is refused: a was deleted at offset 2
//	result    .    .    a=×  c=1    is refused: no input shows that compaction removed b
//
// Check applies four rules, each in its own file:
//
//   - history.go: the result has no records that a later leader has replaced;
//   - batches.go: it has each batch of each input, unless a cleaner has removed that;
//   - transactions.go: each transaction has the same outcome as before, and none stays open that may have ended;
//   - keys.go: in a compacted log, each key has its latest value, or stays deleted.
//
// It first tries to apply them only where the files have changed (window.go).
//
// Kafka itself lets replicas differ: a follower that is offline for longer than delete.retention.ms
// misses tombstones and markers. So a difference passes if the replica had it before the repair, at
// a place without damage.
package replay
