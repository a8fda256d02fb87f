package logdir

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// Graylog buffers messages in a log dir that it writes with the classes of Kafka 0.9, without
// a broker (LocalKafkaJournal).
const (
	// GraylogTopic has the one partition of the journal.
	GraylogTopic = "messagejournal"
	// GraylogReadOffset is the file with the last offset that Graylog has processed.
	GraylogReadOffset = "graylog2-committed-read-offset"
)

// IsGraylogJournal reports whether the log directory is a journal of Graylog. A nil Dir isn't.
func (d *Dir) IsGraylogJournal() bool {
	if d == nil || !d.Meta().Absent() { // only a broker's log dir has a meta.properties
		return false
	}
	// A broker may have a topic of that name, but it also writes high watermarks.
	onlyJournal := len(d.Partitions) == 1 && d.Has(GraylogTopic, 0) && d.HighWatermarks == nil
	return onlyJournal || d.readOffsetFile() != nil
}

// ReadOffset returns the last offset that Graylog has processed, from the file GraylogReadOffset.
func (d *Dir) ReadOffset() Parsed[int64] {
	return Parse(d.readOffsetFile(), statefile.ReadGraylogOffset)
}

func (d *Dir) readOffsetFile() *Entry {
	if i := slices.IndexFunc(d.Other, func(e Entry) bool { return e.Name == GraylogReadOffset }); i >= 0 {
		return &d.Other[i]
	}
	return nil
}
