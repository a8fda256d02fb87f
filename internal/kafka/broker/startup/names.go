package startup

import (
	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
)

// formerNames are the Java exception classes that had another name in old Kafka releases. The simulated startup
// uses the current names, and withFormerName translates them for the release that is being simulated.
var formerNames = []struct {
	name   string
	before kafkaversion.Version
	former string
}{
	{classOffsetOverflow, kafkaversion.Version{3, 7}, "kafka.common.LogSegmentOffsetOverflowException"},
	{classInvalidRecord, kafkaversion.Version{2, 4}, "org.apache.kafka.common.record.InvalidRecordException"},
	{classInvalidOffset, kafkaversion.Version{0, 11}, "kafka.common.InvalidOffsetException"},
	{classCorruptRecord, kafkaversion.Version{0, 10}, "kafka.message.InvalidMessageException"},
}

// withFormerName returns the exception with the class name of the release. It returns nil for nil.
func withFormerName(thrown *indexfile.KafkaError, v kafkaversion.Version) *indexfile.KafkaError {
	if thrown == nil {
		return nil
	}
	for _, n := range formerNames {
		if n.name == thrown.Class && v.Before(n.before[:]...) {
			return &indexfile.KafkaError{Class: n.former, Message: thrown.Message}
		}
	}
	return thrown
}
