package serverlog

import (
	"fmt"
	"testing"
)

// refusedAppend begins the entry with which a leader refuses a batch. Since 3.9, it is an INFO for an old epoch.
const refusedAppend = " [ReplicaManager broker=1] Error processing append operation on partition t-0\norg.apache.kafka.common."

func TestWrappedCounters(t *testing.T) {
	const (
		invalid    = "InvalidRecordException: Invalid sequence number %[1]d in record batch with producerId 1 in topic partition t-0"
		outOfOrder = "errors.OutOfOrderSequenceException: Out of order sequence number for producer 1 at offset 7 in partition t-0: " +
			"%d (incoming seq. number), %d (current end sequence number)"
		epochOf4 = "errors.InvalidProducerEpochException: Epoch of producer 2 at offset 7 in t-0 is %d, which is < the last seen epoch %d (TV-1)"
		epochOf3 = "errors.InvalidProducerEpochException: Epoch of producer 2 at offset 7 in t-0 is %d, which is smaller than the last seen epoch %d"
		epochOf1 = "errors.ProducerFencedException: Producer's epoch is no longer valid. There is probably another producer with a newer epoch. " +
			"%d (request epoch), %d (server epoch)"
	)
	for _, c := range []struct {
		format     string
		sent, last int
		want       *Reason // nil for neither
	}{
		{invalid, -2147483407, 0, &sequenceWrapped},
		{invalid, -1, 0, nil}, // the client sent no sequence
		{outOfOrder, -2147483648, 2147483647, &sequenceWrapped},
		{outOfOrder, 1, 2147483647, &sequenceWrapped},
		{outOfOrder, 0, 2147483600, &sequenceWrapped},
		{outOfOrder, 2147483640, 2147483600, nil},
		{outOfOrder, 0, 5000000, nil},
		{outOfOrder, 5, -1, nil},
		{epochOf4, -32768, 32767, &epochWrapped},
		{epochOf4, 0, 32767, &epochWrapped},
		{epochOf4, 32766, 32767, nil}, // the coordinator has fenced the producer with the last epoch
		{epochOf4, -1, 32767, nil},
		{epochOf4, 3, 4, nil},
		{epochOf3, -32760, 32767, &epochWrapped},
		{epochOf1, -32768, 32767, &epochWrapped},
		{epochOf1, 3, 4, nil},
	} {
		exception := fmt.Sprintf(c.format, c.sent, c.last)
		for _, log := range []string{exception, "ERROR" + refusedAppend + exception, inWholeLog("INFO" + refusedAppend + exception)} {
			var got *Reason
			if causes := causesOf(t, log); len(causes) > 0 && (causes[0].Reason == &sequenceWrapped || causes[0].Reason == &epochWrapped) {
				got = causes[0].Reason
			}
			if got != c.want {
				t.Errorf("%s\n got %+v\nwant %+v", log, got, c.want)
			}
		}
	}
}

// If the batch is already in a log, the broker's files need the attention.
func TestWrapDoesNotHideAFailureToLoad(t *testing.T) {
	const log = "ERROR There was an error in one of the threads during logs loading: org.apache.kafka.common.errors.OutOfOrderSequenceException: " +
		"Out of order sequence number for producerId 1: 0 (incoming seq. number), 2147483647 (current end sequence number)"
	if got := diagnose(t, log); got.Kind != CauseInLogDirs {
		t.Error(got.Title)
	}
}
