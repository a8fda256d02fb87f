// Package align compares the replicas of a partition batch by batch, and decides for each offset
// whether a replica holds it, has lost it, or never had to have it.
//
// Begin with merge.go.
//
// # The merge
//
// A Merger reads all replicas by offset. If they have different batches, the leader epochs decide,
// as when a follower truncates its log. If these don't, an undamaged batch wins, then the one that
// most replicas have, then the replica that was named first.
//
// # Lost or compacted?
//
// Each broker compacts its own replica, so one may lack what another still has. A loss leaves the
// same gap. The keys tell them apart: compaction never removes the latest value of a key. Below, a
// letter is a record with that key, and a dot an offset without a record:
//
//	offset  0123456
//	full    abcadbe
//	one     ..cadbe    compacted: a and b are written again
//	two     ab.adbe    has lost offset 2, the only c
//	three   abca       lags; that is no loss
//
// A value may only seem to be the latest, because a tombstone for it has expired. That tombstone
// had an offset which no replica has any more:
//
//	offset  0123456
//	leader  .b.d.fg    a was deleted at offset 4, and the tombstone has expired
//	away    ab.d.fg    was offline from offset 2 on, and never got it
//
// So one such offset may explain one missing key, and more missing keys prove a loss. If there are
// enough such offsets, the keys count as deleted if the replica that still has them was evidently
// offline, or if only compaction can leave that kind of gap. Otherwise the loss is likely, but
// unproved.
//
// The function Lost reports these results, and Merger.Compact applies them to a merge. Both keep at
// most four million keys in memory, and read the logs several times if there are more.
//
// # Terms
//
// A Merger reads each replica as a stream, whose head is its next batch. For each range of offsets it picks one batch,
// the merged batch, and conflicting batches are overruled.
//
// A seam is a place without visible damage where one replica lacks records that another replica, the holder, still has.
// An island is a series of intact batches between two damaged places. Below, a digit is the offset of an intact batch,
// and x is damage:
//
//	replica 1   0 1 2 3 4 5 6
//	replica 2   0 1 . . 4 5 6      a seam
//	replica 3   0 x 2 3 x 5 6      2 and 3 are an island
//
// A need is a record that a replica lacks although compaction should have kept it, usually because no later record has
// its key. An offset is vacant if no replica has a record there.
package align
