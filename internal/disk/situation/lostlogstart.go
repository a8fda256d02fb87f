package situation

import "github.com/kafsck/kafsck/internal/disk/logdir"

// This file has what a partition's own files show about a log start offset that no checkpoint has. Commands ask
// package store, which adds the topic's settings.

// SuggestedStart is a log start offset that only the first leader epoch shows. It is no proof, because epochs that were
// once lost begin anew at the end of the log, and a broker deletes the records before a log start for good.
type SuggestedStart struct {
	Offset int64
	// Timestamp is the largest one of the last batch that begins before the Offset. It is −1 if that is unknown.
	Timestamp int64
	// Remote means that the Offset is before the first local segment of a tiered log.
	Remote bool
}

// CheckpointForgot reports whether log-start-offset-checkpoint can't have a stopped broker's entry for a partition, so that
// startup begins the log with its first segment whatever was deleted.
func CheckpointForgot(p *logdir.Partition) bool {
	belongsInCheckpoint := isLoadable(p) && !p.ParsedName.IsMetadata() && p.ParsedName.Marker == logdir.NoMarker
	if !belongsInCheckpoint {
		return false
	}
	file := p.LogDir().Checkpoint(logdir.KindLogStarts)
	isEmptied := file.OK() && file.Size == 0
	isRemoved := file.Absent() && hasBrokerFiles(p.LogDir())
	switch {
	case file.Damaged():
		return !IsRunning(p)
	case isEmptied, isRemoved, isLeftOut(p):
		isOnFormerDisk := len(p.FormerLines(logdir.KindLogStarts)) > 0
		return !IsRunning(p) && !isOnFormerDisk
	}
	return false
}

// isLeftOut reports whether a broker has written its recovery points and its log start offsets without a partition. A broker
// whose startup fails does that to all logs that it hasn't loaded yet (LogManager.shutdown).
func isLeftOut(p *logdir.Partition) bool {
	isWrittenWithout := func(kind logdir.Kind) bool {
		file := p.LogDir().Checkpoint(kind)
		return file.OK() && file.Size > 0 && !p.LogDir().Lists(kind, p.ParsedName)
	}
	return isWrittenWithout(logdir.KindRecoveryPoints) && isWrittenWithout(logdir.KindLogStarts)
}

// MayAwaitFirstCheckpoint reports whether the checkpoints may only lack a partition because the broker was killed, or its files
// were copied, in the partition's first minute. Such a broker has written the high watermarks last, whereas a failed startup
// leaves them alone.
func MayAwaitFirstCheckpoint(p *logdir.Partition) bool {
	d := p.LogDir()
	if !isLeftOut(p) || d.Clean() {
		return false
	}
	return !d.Lists(logdir.KindHighWatermarks, p.ParsedName) || !d.RecoveryPoints.ModTime.After(d.HighWatermarks.ModTime)
}

// SuggestedStartOf returns the start that the leader epochs suggest within the local log, or nil if they show no deletion.
func SuggestedStartOf(p *logdir.Partition) *SuggestedStart {
	offset := LogStartOf(p).Likely
	segment := p.SegmentFor(offset - 1)
	if segment == nil || hasNoBatchBefore(p, offset) {
		return nil
	}
	s := &SuggestedStart{Offset: offset, Timestamp: -1}
	for header, err := range segment.HeadersFrom(offset - 1) {
		if err != nil || header.BaseOffset() >= offset {
			break
		}
		s.Timestamp = header.MaxTimestamp
	}
	return s
}

// hasNoBatchBefore reports whether a log begins with a batch at or after an offset, for example because compaction has emptied
// the earlier segments. No record can then come back.
func hasNoBatchBefore(p *logdir.Partition, offset int64) bool {
	for _, log := range p.Logs() {
		if log.Size > 0 {
			first := log.FirstHeader()
			return first != nil && first.BaseOffset() >= offset
		}
	}
	return false
}
