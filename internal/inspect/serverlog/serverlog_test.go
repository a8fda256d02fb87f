package serverlog

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
)

// samples returns logs, each named by its first cause as summary prints it.
func samples(t testing.TB) (all []txtar.File) {
	t.Helper()
	for _, name := range []string{"testdata/messages.txtar", "testdata/storage.txtar"} {
		archive, err := txtar.ParseFile(name)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, archive.Files...)
	}
	return all
}

func diagnose(t *testing.T, log string) *Cause {
	t.Helper()
	d, err := ReadMessage(t.Context(), log)
	if err != nil {
		t.Fatal(err)
	}
	return d.Causes[0]
}

func summary(c *Cause) string {
	return strings.TrimRight(strings.Join([]string{cmp.Or(string(c.Code), c.Title), c.LogDir, c.Partition, c.File}, "|"), "|")
}

func asJSON(s string) []byte {
	data, _ := json.Marshal(s)
	return data
}

func TestFirstCauseWhateverCarriesTheLog(t *testing.T) {
	carriers := map[string]func(line string) string{
		"plain":    func(l string) string { return l },
		"windows":  func(l string) string { return l + "\r" },
		"compose":  func(l string) string { return "\x1b[36mkafka-1  |\x1b[0m " + l },
		"kubectl":  func(l string) string { return "[pod/kafka-0/kafka] 2026-01-05T03:12:45.120Z " + l },
		"cri":      func(l string) string { return "2026-01-05T03:12:45.120Z stdout F " + l },
		"journald": func(l string) string { return "Jan 05 03:12:45 broker-1 kafka-server-start.sh[812]: " + l },
		"tanuki":   func(l string) string { return "INFO   | jvm 1    | 2026/01/05 03:12:45 | " + l },
		"yajsw":    func(l string) string { return "INFO|4120/0|Service kafka|26-01-05 03:12:45|" + l },
		"docker":   func(l string) string { return fmt.Sprintf(`{"log":%s,"stream":"stdout"}`, asJSON(l+"\n")) },
		"journal":  func(l string) string { return fmt.Sprintf(`{"PRIORITY":"6","MESSAGE":%s}`, asJSON(l)) },
	}
	for _, sample := range samples(t) {
		for name, carry := range carriers {
			var log strings.Builder
			for line := range strings.Lines(string(sample.Data)) {
				log.WriteString(carry(strings.TrimSuffix(line, "\n")) + "\n")
			}
			if got := summary(diagnose(t, log.String())); got != sample.Name {
				t.Errorf("%s:\n got %s\nwant %s", name, got, sample.Name)
				break
			}
		}
	}
}

func TestColorCodesChangeNoMessage(t *testing.T) {
	for _, sample := range samples(t) {
		colored := "\x1b[0m" + strings.ReplaceAll(string(sample.Data), "\n", "\n\x1b[1;36m\x1b[0m")
		if got, want := diagnose(t, colored).Message, diagnose(t, string(sample.Data)).Message; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestARunOfZerosIsShortened(t *testing.T) {
	log := "[2026-01-05 03:12:45,120] ERROR Fatal error\njava.io.IOException: Malformed line '" + strings.Repeat("\x00", 4096) + "' in it\n"
	if got := diagnose(t, log).Message; !strings.HasSuffix(got, "'<4096 zero bytes>' in it") {
		t.Errorf("%q", got)
	}
}

func TestLinesMayEndInABareCR(t *testing.T) {
	for _, sample := range samples(t) {
		want := diagnose(t, string(sample.Data))
		for _, end := range []string{"", "\n"} {
			got := diagnose(t, strings.ReplaceAll(string(sample.Data), "\n", "\r")+end)
			if summary(got) != sample.Name || got.Line != want.Line {
				t.Errorf("got %s in line %d, want %s in line %d", summary(got), got.Line, sample.Name, want.Line)
			}
		}
	}
}

func TestNoMessageHidesAnother(t *testing.T) {
	for _, p := range patterns() {
		message := fmt.Sprintf("%s: %s", p.exception, p.parts)
		if got := diagnose(t, message); got.Reason != p.reason {
			t.Errorf("%s: %q, want %q", message, got.Title, p.reason.Title)
		}
	}
}

func TestNoSurvivedErrorHidesTheFatalOne(t *testing.T) {
	for _, p := range patterns() {
		for _, fatal := range []string{"No space left on device", "com.example.OddException"} {
			log := fmt.Sprintf("[2024-05-02 10:00:00,000] ERROR %s\n[2024-05-09 10:00:00,000] ERROR Encountered fatal fault: %s\n", p.parts, fatal)
			if got := diagnose(t, log); got.Line != 2 {
				t.Errorf("%s: %s", log, got.Title)
			}
		}
	}
}

// A line that only says what the broker was doing must not hide the exception below it.
func TestNoHeaderHidesItsException(t *testing.T) {
	for _, p := range patterns() {
		if p.reason.weight() == weightOfCause {
			continue
		}
		log := fmt.Sprintf("ERROR %s\njava.io.IOException: No space left on device\n", p.parts)
		if got := diagnose(t, log); got.recheckInContext != diskFull && got.Reason != &otherDiskFull {
			t.Errorf("%s: %s", log, got.Title)
		}
	}
}

func TestCommandsUseWhatTheMessageNames(t *testing.T) {
	for message, want := range map[string]string{
		"Shutdown broker because all log dirs in /disk1/kafka, /my disk/kafka data have failed":                   "kafsck status --full /disk1/kafka '/my disk/kafka data'",
		"Shutdown broker because none of the specified log dirs from /a,/b can be created or validated":           "kafsck status --full /a /b",
		"Error deserializing VALUE for partition a.b-c-12 at offset 1234. If needed, please seek past the record": "kafsck dump --offset 1234 LOGDIR/a.b-c-12",
		"Exception caught during Deserialization, taskId: 0_1, topic: t, partition: 1, offset: 5":                 "kafsck dump --offset 5 LOGDIR/t-1",
		"Found invalid messages during fetch for partition t-0 offset 5 error Message is corrupt":                 "kafsck status --full LEADER-LOGDIR",
		"Got error produce response on topic-partition t-0. Error: KAFKA_STORAGE_ERROR":                           "kafsck status --full LEADER-LOGDIR",
		"The log dir /data is already offline due to a previous IO exception.":                                    "kafsck status --full /data",
		"Exiting because log truncation is not allowed for partition t-0, current leader's latest offset 8":       "kafsck compare LOGDIR/t-0 LEADER-LOGDIR/t-0",
	} {
		if got := strings.ReplaceAll(diagnose(t, message).Next().Line(), `"`, "'"); got != want {
			t.Errorf("%s:\n got %s\nwant %s", message, got, want)
		}
	}
}

func TestWrappingChangesNoCause(t *testing.T) {
	for _, p := range patterns() {
		if len(p.parts) > 1 || p.reason.weight() != weightOfCause {
			continue
		}
		mail := "> ERROR " + strings.ReplaceAll(string(p.parts[0]), " ", " \n> ") + "\n"
		if got := diagnose(t, mail); got.Reason.weight() != weightOfCause {
			t.Errorf("%q: %s", mail, got.Title)
		}
	}
}

func TestConsoleWrapsWithinAWord(t *testing.T) {
	if got := diagnose(t, "ERROR java.io.IOException: No space le\nft on device\n"); got.recheckInContext != diskFull {
		t.Error(got.Title)
	}
}

func TestInformationCountsOnlyInAnExcerpt(t *testing.T) {
	const line = "INFO Partition [t,0] on broker 1: Cached zkVersion [2] not equal to that in zookeeper, skip updating ISR\n"
	for log, want := range map[string]int{line: 1, "INFO Kafka Server started\n" + line: 0, strings.Repeat(line, 1000): 0} {
		if d, err := Read(t.Context(), strings.NewReader(log)); err != nil || len(d.Causes) != want {
			t.Errorf("%d bytes: %v, %v", len(log), d, err)
		}
	}
}

func TestMessagesThatProveNoCauseListSeveral(t *testing.T) {
	for _, message := range []string{
		"CorruptRecordException: This message has failed its CRC checksum",
		"Unknown compression type id: 4",
		"Found record size -7 smaller than minimum record overhead (14)",
		"Record size is less than the minimum record overhead (14)",
		"Record batch for partition t-0 at offset 3 is invalid, cause: Record is corrupt (stored crc = 1, computed crc = 2)",
		"Found an orphaned index file /data/t-0/00000000000000000000.index",
		"Out of order offsets found in append to t-0",
		"BrokerMetadata is not consistent across log.dirs. Found: - a -> {directory.id=A}",
		"ERROR Exiting Kafka: Record size 0 is less than the minimum record overhead (14)",
		"Failed to decompress record stream",
		"Failed to acquire lock on file .lock in /data.",
		"Failed to create data directory /data",
		"Error deserializing key/value for partition t-0 at offset 3",
		"Could not find offset index file corresponding to log file /data/t-0/00000000000000000000.log",
		"InternalError: a fault occurred in a recent unsafe memory access operation",
		"Shutdown broker because all log dirs in /data have failed",
	} {
		if got := diagnose(t, message); len(got.PossibleCauses) < 2 {
			t.Errorf("%s: only %q", message, got.Title)
		}
	}
}

// The bytes at which a wrong index entry points can be any size.
func TestEverySizeThatIsTooSmallMayComeFromAnIndex(t *testing.T) {
	const overhead = 14
	for size := -2; size < overhead; size++ {
		for _, format := range []string{
			"CorruptRecordException: Found record size %d smaller than minimum record overhead (14) in file /data/t-0/00000000000000000000.log.",
			"CorruptRecordException: Record size %d is less than the minimum record overhead (14)",
		} {
			if got := diagnose(t, fmt.Sprintf(format, size)); !slices.Contains(got.PossibleCauses, indexPointsIntoBatch) {
				t.Errorf(format+": %+v", size, got.PossibleCauses)
			}
		}
	}
}

func TestEveryCauseEndsWithStatus(t *testing.T) {
	reasons := slices.AppendSeq(append(allReasons(), &unknown, &loading, &stoppedWhileLoading, &stoppedWhileStarting), maps.Values(timeUnitReasons))
	for _, r := range reasons {
		for _, c := range []*Cause{{Reason: r}, {Reason: r, Restarted: true}} {
			if !c.Next().EndsWithStatus() || !NextForAny([]*Cause{c, c}).EndsWithStatus() {
				t.Errorf("%s: the advice is %+v", r.Title, c.Next())
			}
		}
	}
}

func TestRecoveryIsACauseOnlyUntilItEnds(t *testing.T) {
	const begin = "INFO Recovering unflushed segment 0\n"
	for log, want := range map[string]int{begin: 1, begin + "INFO Loaded 9 logs in 70ms\n": 0, begin + "INFO Kafka Server started\n" + begin: 1} {
		if d, err := Read(t.Context(), strings.NewReader(log)); err != nil || len(d.Causes) != want {
			t.Errorf("%q: %v, %v", log, d, err)
		}
	}
}

func TestReasonsAreComplete(t *testing.T) {
	for _, r := range allReasons() {
		c := &Cause{Reason: r}
		if r.Title == "" || !strings.HasSuffix(r.whyWith(""), ".") || len(r.PossibleCauses) == 1 {
			t.Errorf("incomplete: %+v", r)
		}
		if r.Kind == CauseInLogDirs && c.examination().IsZero() {
			t.Errorf("%s: no command checks it", r.Title)
		}
	}
}

func TestNoAnswerListsMoreThanThreeCauses(t *testing.T) {
	for _, r := range append(allReasons(), &onWindows.echo, &inTmp.echo) {
		if len(r.PossibleCauses) > 3 {
			t.Errorf("%s: %d causes", r.Title, len(r.PossibleCauses))
		}
	}
}

func TestEveryLanguageGivesTheSameCause(t *testing.T) {
	const entry = "ERROR Error while flushing log for t-0 in dir /data\njava.io.IOException: "
	for english, translations := range systemErrors {
		want := diagnose(t, entry+english)
		for _, translation := range translations {
			if got := diagnose(t, entry+translation); got.Reason != want.Reason {
				t.Errorf("%s: %q, want %q", translation, got.Title, want.Title)
			}
		}
	}
}

func TestCandidates(t *testing.T) {
	for _, name := range []string{"InconsistentClusterIdException", "kafka.common.InconsistentClusterIdException:", "INCONSISTENT_CLUSTER_ID"} {
		if got := Candidates(name); len(got) != 1 || got[0].Code != "cluster-id-mismatch" {
			t.Errorf("%s: %v", name, got)
		}
	}
	for _, name := range []string{"", "_", "Exception", "Too many open files. IOException"} {
		if got := Candidates(name); got != nil {
			t.Errorf("%q: %v", name, got)
		}
	}
}

func TestMemoryDoesNotGrowWithTheLog(t *testing.T) {
	for _, filler := range []string{"[2026-01-05 03:12:45,120] INFO Rolled new log segment\n", "\tat kafka.Kafka.main(Kafka.scala:1)\n", "no end of line "} {
		log := io.MultiReader(strings.NewReader(strings.Repeat(filler, 8<<20/len(filler))), strings.NewReader("\nERROR No space left on device"))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		d, err := Read(t.Context(), log)
		runtime.ReadMemStats(&after)
		if err != nil || len(d.Causes) != 1 {
			t.Fatalf("%q: %v, %v", filler, d, err)
		}
		if used := after.TotalAlloc - before.TotalAlloc; used > 4<<20 {
			t.Errorf("%q: allocated %d bytes", filler, used)
		}
	}
}

func FuzzRead(f *testing.F) {
	for _, sample := range samples(f) {
		f.Add(string(sample.Data))
	}
	f.Fuzz(func(t *testing.T, log string) {
		c := diagnose(t, log)
		if len(c.Message) > mostQuoted+len("…") || strings.ContainsAny(c.Next().Line(), "\n\x1b") {
			t.Errorf("message %q, command %q", c.Message, c.Next().Line())
		}
	})
}

func BenchmarkWarnings(b *testing.B) {
	const line = "[2026-01-05 03:12:45,120] WARN [Producer clientId=p] Something odd happened with the node 3 on partition orders-17 and it will be tried again soon (org.apache.kafka.clients.NetworkClient)\n"
	log := strings.Repeat(line, 1000)
	b.SetBytes(int64(len(log)))
	for b.Loop() {
		if _, err := Read(b.Context(), strings.NewReader(log)); err != nil {
			b.Fatal(err)
		}
	}
}
