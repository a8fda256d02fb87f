package evidence

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafkaversion"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
)

// Graylog buffers its messages in a journal that has the format of a Kafka log. This file has the
// checks that replace a broker's startup checks (Dir.Fit) for such a directory.

// GraylogRelease is the Kafka whose classes write Graylog's journal.
var GraylogRelease = kafkaversion.Version{0, 9, 0, 1}

// journal is the Fit of Graylog's journal, which has no ids and no cluster.
func (f *fit) journal() {
	if !f.Live {
		f.access()
		f.readOffset()
	}
}

// readOffset compares the offset that Graylog has processed with the end of its log. Each
// finding is certain (the first argument of report), and has its effect on Graylog before its message.
func (f *fit) readOffset() {
	file := f.Listing.ReadOffset()
	switch {
	case file.Absent():
	case file.Damaged():
		f.report(true, finding.JournalReadOffset, file.Path, "Graylog does not start: NumberFormatException", "%s: %v", logdir.GraylogReadOffset, statefile.Damage(file.Err).Cause)
	case !file.OK():
		f.report(true, finding.IOError, file.Path, "not checked", "%v", file.Err)
	default:
		if end, known := f.journalEnd(); known && file.Value >= end {
			f.report(true, finding.JournalReadOffset, file.Path, "Graylog skips all messages up to that offset, and deletes them unprocessed",
				"Graylog's read offset is %d, but its next message gets offset %d", file.Value, end)
		}
	}
}

// journalEnd returns the offset of the next message. If the log can't be read, its own
// check says so.
func (f *fit) journalEnd() (end int64, known bool) {
	ref, ok := f.Listing.Ref(logdir.GraylogTopic, 0)
	if !ok {
		return 0, true
	}
	p, err := ref.Open()
	if err != nil {
		return 0, false
	}
	state, err := f.Partition(p, Known{})
	return max(0, state.End), err == nil
}
