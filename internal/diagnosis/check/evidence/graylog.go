package evidence

import (
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

// Graylog buffers its messages in a journal that has the format of a Kafka log. This file has the checks that replace a
// broker's startup checks for such a directory.

// GraylogRelease is the Kafka whose classes write Graylog's journal.
var GraylogRelease = kafkaversion.Version{0, 9, 0, 1}

// checkGraylogJournal checks a stopped Graylog's journal: the permissions of its files, and the read offset. Unlike a
// broker's log dir, it has no ids and no cluster to check.
func (f *startupCheck) checkGraylogJournal() {
	if !f.BrokerRunning {
		f.checkPermissions()
		f.readOffset()
	}
}

// readOffset compares the offset that Graylog has processed, which it keeps in a small file, with the end of its
// log. Each reportError call gives the effect on Graylog first, and then the message that describes the fault.
func (f *startupCheck) readOffset() {
	file := f.Listing.ReadOffset()
	switch {
	case file.Absent(): // there is nothing to compare
	case file.Damaged():
		f.reportError(finding.JournalReadOffset, file.Path, "Graylog does not start: NumberFormatException", "%s: %v", logdir.GraylogReadOffset, statefile.Damage(file.Err).Cause)
	case !file.OK(): // the file can't be read
		f.reportError(finding.IOError, file.Path, "not checked", "%v", file.Err)
	default:
		if end, known := f.journalEnd(); known && file.Value >= end {
			orLower := ""
			if end > 0 {
				orLower = " or lower" // recovery may truncate the log
			}
			f.reportError(finding.JournalReadOffset, file.Path, "Graylog would delete new messages unread until it passes the read offset",
				"Graylog's read offset says that message %d is processed, but the next new message gets offset %d%s", file.Value, end, orLower)
		}
	}
}

// journalEnd returns the offset of the next message, which is 0 if the journal has no log yet. known is false if
// the log can't be read; the check of the log reports that.
func (f *startupCheck) journalEnd() (end int64, known bool) {
	ref, ok := f.Listing.Ref(logdir.GraylogTopic, 0)
	if !ok {
		return 0, true
	}
	p, err := ref.Open()
	if err != nil {
		return 0, false
	}
	// Partition works out the log end offset. The empty Known gives it no results of earlier checks.
	state, err := f.Partition(p, Known{})
	return max(0, state.EndOffset), err == nil
}
