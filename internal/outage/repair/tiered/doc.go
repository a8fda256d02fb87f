// Package tiered works out what a repair would do to a partition's segments in remote storage. A repair never touches
// that storage, but the broker acts on the local files that it leaves:
//
//   - A broker serves every offset from its first local segment on from the local log. So a hole there hides the remote
//     records at those offsets, until local retention deletes that segment.
//   - A broker finds remote segments by its leader epochs, and deletes those that its history doesn't have. These are
//     the orphans: segments from before the first epoch, and segments after the end of the log.
//
// So a repaired log begins after the offsets that are only remote, and its history reaches back to the log start. Where
// that isn't possible, the operator must give the remote records up by naming the partition with --accept-loss. The same
// applies on a broker with tiered storage if nothing shows the topic's settings, as with ZooKeeper.
package tiered
