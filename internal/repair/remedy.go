package repair

import "github.com/kafsck/kafsck/internal/finding"

// remedy is the part of the plan that deals with a finding code.
type remedy int

const (
	noRemedy     remedy = iota
	byMerge             // the segment is written again from the intact batches of all copies
	byRebuild           // the file is derived from the log again
	byCheckpoint        // the checkpoint is written again, or moved away
	byTopicID           // partition.metadata is written
	byMetadata          // the metadata log is restored or fetched again
	byMoving            // the file or directory leaves the log dir
	byOwner             // the files are given to the broker's user
	byChoice            // the checksum is right, so only the operator can prefer another copy
	byHand              // the explanation of the code lists what the operator can do
)

// remedyOf returns what is done about a code. Where that turns out to be unsafe, the
// plan has a decision instead.
func remedyOf(code finding.Code) remedy {
	switch code {
	case finding.RecordsMissing, finding.ReplicaIncomplete, finding.ReplicaDiverged, finding.LogTextConverted,
		finding.LogTornTail, finding.LogZeroTail, finding.LogZeroHole, finding.LogGarbage,
		finding.BatchBadSize, finding.BatchBadMagic, finding.BatchCRCMismatch,
		finding.OffsetBelowBase, finding.OffsetNotIncreasing, finding.OffsetOverlapsNextSegment, finding.OffsetOverflow:
		return byMerge
	case finding.SnapshotCRCMismatch, finding.SnapshotVersion, finding.SnapshotSize, finding.SnapshotMissing:
		return byRebuild
	case finding.CheckpointMalformed, finding.CheckpointEpochOrder:
		return byCheckpoint
	case finding.PartitionMetadataMalformed, finding.PartitionStray:
		return byTopicID
	case finding.KRaftCheckpointMalformed, finding.QuorumStateMalformed, finding.MetadataGap, finding.MetadataReference, finding.MetadataLogMissing:
		return byMetadata
	case finding.FileName:
		return byMoving
	case finding.OwnerMismatch:
		return byOwner
	case finding.BatchBadCodec, finding.BatchDecompressFailed, finding.BatchCountMismatch, finding.BatchTrailingBytes, finding.BatchLastOffsetMismatch,
		finding.RecordMalformed, finding.RecordOffsetNotIncreasing, finding.ControlMalformed, finding.RecordUndecodable:
		return byChoice
	case finding.LogTooLarge, finding.LoadFails, finding.MetaPropertiesMalformed, finding.MetaPropertiesConflict,
		finding.TopicIDMismatch, finding.PartitionDuplicate, finding.PartitionDelete:
		return byHand
	}
	switch code.Area() {
	case finding.AreaIndex:
		return byRebuild
	case finding.AreaStart, finding.AreaUnchecked:
		return byHand
	}
	return noRemedy
}
