package serverlog

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/finding"
)

func firstCause(t *testing.T, log string) *Cause {
	t.Helper()
	d, err := Read(t.Context(), strings.NewReader(log))
	if err != nil || len(d.Causes) == 0 {
		t.Fatalf("no cause in %q: %v", log, err)
	}
	return d.Causes[0]
}

func TestTimestampsInTheWrongUnitAreNamed(t *testing.T) {
	const (
		started = "[2026-12-30 06:00:00,000] INFO [KafkaRaftServer nodeId=1] Kafka Server started\n"
		segment = "LogSegment(baseOffset=0, size=6110, lastModifiedTime=1798611282967, "
	)
	written := time.UnixMilli(1798611280000)
	for _, entry := range []string{
		"INFO [UnifiedLog partition=orders-0, dir=/data] Deleting segment " + segment + "largestRecordTimestamp=%d) due to log retention time 604800000ms breach",
		"INFO [Log partition=orders-0, dir=/data] Deleting segment " + segment + "largestRecordTimestamp=Some(%d)) due to retention time 604800000ms breach",
		"INFO [Log partition=orders-0, dir=/data] Scheduling segments for deletion List(" + segment + "largestTime=%d))",
		"WARN [UnifiedLog partition=orders-0, dir=/data] Segment " + segment + "largestRecordTimestamp=%d) contains future timestamp(s)",
		"ERROR org.apache.kafka.common.errors.InvalidTimestampException: Timestamp %d of message with offset 0 is out of range.",
	} {
		entry = "[2026-12-30 06:14:45,000] " + entry + "\n"
		for unit, timestamp := range map[string]int64{"seconds": written.Unix(), "microseconds": written.UnixMicro(), "nanoseconds": written.UnixNano()} {
			for _, before := range []string{"", started} {
				if c := firstCause(t, before+fmt.Sprintf(entry, timestamp)); c.Code != finding.TimestampUnit || !strings.Contains(c.Title, " in "+unit) {
					t.Errorf("%s in %q: %s", unit, entry, c.Title)
				}
			}
		}
		for _, timestamp := range []int64{1000, written.UnixMilli()} {
			if c := firstCause(t, fmt.Sprintf(entry, timestamp)); c.Code == finding.TimestampUnit {
				t.Errorf("false alarm for %d in %q", timestamp, entry)
			}
		}
	}
	fullDisk := "[2026-12-30 06:14:45,000] ERROR Error while flushing " + segment + "largestRecordTimestamp=1798611280)\njava.io.IOException: No space left on device\n"
	if c := firstCause(t, fullDisk); c.Code == finding.TimestampUnit {
		t.Errorf("the timestamp hides the failure: %s", c.Title)
	}
}
