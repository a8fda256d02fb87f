// Package tier says which offsets of a partition are in remote storage, as far as a broker's files show that.
//
// Begin with range.go.
//
// A broker of a tiered topic deletes old local segments without moving the log start offset. The offsets between the
// log start and the first local segment are the partition's *remote range*:
//
//	LogStart                  LocalStart
//	   | uploaded | uploaded | ? |   local   |   local   |
//
// Being absent from the disk doesn't put an offset into remote storage, because somebody may have deleted its segment
// before the upload. So each offset of the remote range is one of these:
//
//   - *uploaded*, if __remote_log_metadata lists its segment;
//   - *not uploaded*, if a complete copy of that topic's records doesn't list it;
//   - *unverified*, if no such copy is available. A replica of that topic that was out of sync is only
//     complete up to the last upload that it lists.
//
// kafsck makes no network connection, so it never knows whether the remote store still has an uploaded segment.
package tier
