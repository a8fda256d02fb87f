package evidence

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch"
)

// A placeholder (see package logcheck) normally has no records. That doesn't suit the reader of every internal topic, as
// topics.ReaderNeed explains.

// Placeholder returns the placeholder for a partition directory with this name. timestamp is that of the batch before
// it, or logcheck.NoTimestamp.
func Placeholder(directory string, offset int64, epoch int32, timestamp int64) []byte {
	if needsRecordInPlaceholder(directory) {
		return logcheck.TombstonePlaceholder(offset, epoch, timestamp)
	}
	return logcheck.EmptyPlaceholder(offset, epoch, timestamp)
}

func needsRecordInPlaceholder(directory string) bool {
	return topics.ForDirectory(directory).ReaderNeeds() == topics.RecordAtEndOfSegment
}

// IsUnsafePlaceholder reports whether a batch is an empty placeholder in a log that must have none. Earlier
// versions of kafsck wrote those, so code that copies one must write a Placeholder in its place.
func IsUnsafePlaceholder(directory string, b *recordbatch.Batch) bool {
	return logcheck.IsEmptyPlaceholder(b) && needsRecordInPlaceholder(directory)
}

// mayHangOnEmptyBatch reports whether a broker may run a release before Kafka 4. named is the release
// that the user gave, and metadataLevel the cluster's metadata.version; each is zero if unknown.
func mayHangOnEmptyBatch(named kafkaversion.Version, metadataLevel int16) bool {
	if named != (kafkaversion.Version{}) {
		return named.Before(4)
	}
	// No broker can be older than the metadata.version, so only a level newer than 3.9 rules such releases
	// out.
	return metadataLevel <= kafkaversion.Version{3, 9}.MetadataLevel()
}

// reportHangingReader adds a finding for each empty placeholder at which the reader of an internal topic hangs.
func (a *stateBuilder) reportHangingReader() {
	name := a.partition.ParsedName
	if name.Marker.IsDeleteOrStray() { // nobody reads such a directory
		return
	}
	switch topics.ForDirectory(name.String()).ReaderNeeds() {
	case topics.NoRecord:
	case topics.RecordAtEndOfSegment:
		a.reportPlaceholdersAtEndsOfSegments()
	case topics.RecordAtEndOfLog:
		a.reportPlaceholderAtEndOfLog()
	}
}

func (a *stateBuilder) reportPlaceholdersAtEndsOfSegments() {
	var metadataLevel int16
	if c := a.logDir.Cluster; c != nil {
		metadataLevel = c.Features[kafkaversion.MetadataVersion]
	}
	if !mayHangOnEmptyBatch(a.logDir.setup.Version, metadataLevel) {
		return
	}
	for _, log := range a.partition.Logs() {
		if a.SegmentEnds[log.ParsedName.BaseOffset].EndsInEmptyPlaceholder {
			a.Findings = append(a.Findings, a.hangsAtEndOf(&log))
		}
	}
}

func (a *stateBuilder) reportPlaceholderAtEndOfLog() {
	for _, s := range slices.Backward(a.nonEmptyLogs) {
		end := a.SegmentEnds[s.BaseOffset]
		if hasNoBatch := end.NextOffset <= s.BaseOffset; hasNoBatch {
			continue
		}
		if isDeleted := end.NextOffset <= a.logStart(); end.EndsInEmptyPlaceholder && !isDeleted {
			f := a.hangsAtEndOf(s.Log)
			f.Broker = "the brokers never finish reading this partition, so they neither read nor upload the remote segments that belong to it. " +
				"A follower fetches the batch again, unless all replicas are repaired before one starts"
			a.Findings = append(a.Findings, f)
		}
		return
	}
}

func (a *stateBuilder) hangsAtEndOf(log *logdir.Entry) finding.Finding {
	end := a.SegmentEnds[log.ParsedName.BaseOffset]
	f := finding.About(finding.CoordinatorHangs, log.Subject())
	f.Position, f.EndPosition = end.Position-recordbatch.HeaderSize, end.Position
	f.Message = fmt.Sprintf("the segment ends with an empty batch at offset %d, which an earlier repair wrote", end.NextOffset-1)
	return f
}

// reportUndatedSegments adds a finding for each closed segment that has nothing but placeholders without a timestamp.
// It skips those among records without a timestamp, because the broker dates all of that log by its files.
func (a *stateBuilder) reportUndatedSegments() {
	logs := a.partition.Logs()
	if len(logs) == 0 || a.partition.ParsedName.Marker.IsDeleteOrStray() || a.partition.Remote != nil {
		return
	}
	amongUndatedRecords := a.beginsWithUndatedRecords()
	for _, log := range logs[:len(logs)-1] {
		end := a.SegmentEnds[log.ParsedName.BaseOffset]
		isDated := end.MaxTimestamp > 0
		switch {
		case log.Size == 0:
		case isDated || end.PlaceholderBytes != log.Size:
			amongUndatedRecords = !isDated
		case !amongUndatedRecords && !a.cleanerMayHaveEmptied(end):
			f := finding.About(finding.SegmentUndated, log.Subject())
			f.Message = "the segment has only a batch without a timestamp, which an earlier repair wrote in place of lost records"
			a.Findings = append(a.Findings, f)
		}
	}
}

// beginsWithUndatedRecords reports whether the first segment that has records has no timestamp.
func (a *stateBuilder) beginsWithUndatedRecords() bool {
	for _, log := range a.partition.Logs() {
		if end := a.SegmentEnds[log.ParsedName.BaseOffset]; end.PlaceholderBytes != log.Size {
			return end.MaxTimestamp <= 0
		}
	}
	return false
}

// cleanerMayHaveEmptied reports whether the log cleaner may have worked on a segment. It keeps the last batch of a pass
// without its records, and if the producer sent no timestamp, that batch has the same bytes as an undated placeholder.
func (a *stateBuilder) cleanerMayHaveEmptied(segment logcheck.Map) bool {
	c := a.logDir.setup.Compaction(a.partition)
	return c.Possible() && segment.NextOffset <= c.Reach()
}
