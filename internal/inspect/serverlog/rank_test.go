package serverlog

import (
	"strings"
	"testing"
)

func TestFailedFormatRanksBeforeTheStartupAfterIt(t *testing.T) {
	d, err := Read(t.Context(), strings.NewReader(`Cluster ID string abc does not appear to be a valid UUID
[2026-01-05 10:00:00,000] INFO Registered signal handlers for TERM, INT, HUP
[2026-01-05 10:00:01,000] ERROR Exiting Kafka due to fatal exception
java.lang.RuntimeException: No readable meta.properties files found.
`))
	if err != nil || len(d.Causes) != 2 {
		t.Fatalf("got %+v, %v; want two causes", d, err)
	}
	if first := d.Causes[0]; first.Line != 1 {
		t.Errorf("the first cause is %q, want the failure of kafka-storage.sh", first.Title)
	}
}
