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

func TestGoodStartupOutdatesEarlierErrors(t *testing.T) {
	lines := map[rune]string{
		'[': "INFO Registered signal handlers for TERM, INT, HUP",
		']': "INFO Kafka Server started",
		'e': "ERROR java.io.IOException: Malformed line in checkpoint file [/data/a-0/leader-epoch-checkpoint]: x",
		'w': "WARN Found an orphaned index file /data/a-0/00000000000000000000.index, with no corresponding log file.",
		'q': "WARN Epoch from quorum store file is 0, which is smaller than last written epoch 1 in the log",
	}
	for runs, want := range map[string]rune{
		"[e[w":    'e', // no startup has succeeded
		"[e[w]":   'w',
		"[e[][w":  'w',
		"[e[w][]": 'e', // both are over
		"[e[w][e": 'e', // the error is back
		"[e[q]":   'e', // a routine message hides nothing
		"[qw]":    'w',
	} {
		var log strings.Builder
		for _, symbol := range runs {
			log.WriteString("[2026-01-05 10:00:00,000] " + lines[symbol] + "\n")
		}
		d, err := Read(t.Context(), strings.NewReader(log.String()))
		if err != nil {
			t.Fatal(err)
		}
		if first := d.Causes[0]; rune(runs[first.Line-1]) != want {
			t.Errorf("%s: the first cause is %q, want %c", runs, first.Title, want)
		}
	}
}

func TestDeletionOfFreshRecordsRanksBeforeWhatTheBrokerSurvives(t *testing.T) {
	const deletion = "INFO Deleting segment LogSegment(baseOffset=0, size=900, largestRecordTimestamp=0) due to log retention time 86400000ms breach"
	for _, other := range []string{
		"WARN [LogLoader partition=a-0, dir=/data] Corruption found in segment 271, truncating to offset 309",
		"WARN Found an orphaned index file /data/a-0/00000000000000000000.index, with no corresponding log file.",
		routineError,
	} {
		for _, log := range []string{inWholeLog(other, deletion), inWholeLog(deletion, other)} {
			if first := causesOf(t, log)[0]; first.StopLoss == "" {
				t.Errorf("%q comes first in\n%s", first.Title, log)
			}
		}
	}
}
