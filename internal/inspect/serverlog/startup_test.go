package serverlog

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// startupLines are the entries of a startup, in the wording of Kafka 4.4. Each takes one line.
var startupLines = map[rune]string{
	'[': "INFO Registered signal handlers for TERM, INT, HUP",
	'm': "INFO [LogLoader partition=__cluster_metadata-0, dir=/a] Recovering unflushed segment 0. 0 recovered for __cluster_metadata-0.",
	'(': "INFO Loading logs from log dirs [/a, /b]",
	'r': "INFO [LogLoader partition=t-0, dir=/a] Recovering unflushed segment 0. 0 recovered for t-0.",
	'.': "INFO Completed load of Log(dir=/a/t-0, topic=t, partition=0) with 1 segments",
	')': "INFO Loaded 19 logs in 2000ms",
	']': "INFO Kafka Server started",
	'!': "INFO Terminating process due to signal SIGTERM",

	's': "ERROR Exceptionally slow controller event handleCommit took 2335 ms.",
	'q': "WARN Epoch from quorum store file is 0, which is smaller than last written epoch 1 in the log",
	'n': "WARN Connection to node 9 could not be established. Node may not be available.",
	'i': "ERROR Could not find offset index file corresponding to log file /a/t-0/00000000000000000000.log, recovering segment and rebuilding index files...",
	'?': "ERROR Something odd: com.example.OddException",
	'F': "ERROR Encountered fatal fault: com.example.OddException",
	'H': "ERROR java.lang.OutOfMemoryError: Java heap space",
	'D': "ERROR Error while writing to checkpoint file in dir /b: java.io.IOException: No space left on device",
}

func startupLog(symbols string) string {
	var log strings.Builder
	for _, symbol := range symbols {
		log.WriteString("[2026-01-05 10:00:00,000] " + startupLines[symbol] + "\n")
	}
	return log.String()
}

func TestCausesDependOnHowFarStartupCame(t *testing.T) {
	for _, c := range []struct{ name, log, want string }{
		{"a probe stops a recovery", "[m(r!", "!r"},
		{"the shutdown causes errors", "[m(r!?nF", "!r"},
		{"loading still ends", "[m(r!r.)?", "!"},
		{"a probe stops the rebuilding of indexes", "[m(i.!", "!i"},
		{"only the last lines", "r.!?", "!r"},
		{"the next attempt has begun", "[(r!?[(r", "!r"},
		{"the next attempt fails", "[(r![(F", "F!"},
		{"startup got past the messages", "[mqn?(r!", "!r?qn"},
		{"loading got past an unknown error", "[(r?.!", "!r?"},
		{"a kill during recovery", "[ms(r", "rs"},
		{"the metadata log shows no crash", "[m(.", "("},
		{"a full heap before the signal", "[(H.!", "H!"},
		{"a fatal error before the signal", "[(F.!", "F!"},
		{"a failed log dir before the signal", "[D(r!", "D!r"},
		{"a failed log dir after the signal", "[(r!D", "!Dr"},
		{"no quorum", "[mqsn!?", "n!sq"},
		{"a signal after loading", "[n(r)!", "!n"},
		{"an ordinary shutdown", "[m(r)]!", ""},
		{"an error during an ordinary shutdown", "[()]?!H", "?H"},
	} {
		d, err := Read(t.Context(), strings.NewReader(startupLog(c.log)))
		if err != nil {
			t.Fatal(err)
		}
		var got []byte
		for _, cause := range d.Causes {
			got = append(got, c.log[cause.Line-1])
		}
		if string(got) != c.want {
			t.Errorf("%s (%s): the causes are %q, want %q", c.name, c.log, got, c.want)
		}
	}
}

func TestNoLaterMessageHidesTheSignal(t *testing.T) {
	for _, p := range patterns() {
		log := startupLog("[(!") + fmt.Sprintf("ERROR %s\n", p.parts)
		if got := diagnose(t, log); got.Reason != &stoppedWhileLoading {
			t.Errorf("%s: %s", p.parts, got.Title)
		}
	}
}

func TestSignalLeadsToAllLogDirs(t *testing.T) {
	if got := diagnose(t, startupLog("[(r!")).Next().Line(); got != "kafsck recovery /a /b" {
		t.Error(got)
	}
}

func TestFullHeapLeadsToProducerSnapshots(t *testing.T) {
	for _, trace := range []string{"", "\tat ProducerStateManager.readSnapshot(ProducerStateManager.java:1)\n"} {
		command := strings.Fields(diagnose(t, startupLog("H")+trace).Next().Line())
		if !slices.Contains(command, "find") || !slices.Contains(command, "+1024k") {
			t.Errorf("with the trace %q: %q", trace, command)
		}
	}
}
