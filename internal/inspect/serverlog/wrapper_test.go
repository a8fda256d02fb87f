package serverlog

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// The first line has Kafka's header, so it shows the prefix of a wrapper that kafsck doesn't know.
func TestNoWrapperChangesTheCause(t *testing.T) {
	const first = "[2026-01-05 03:12:40,120] INFO Rolled new log segment\n"
	layouts := []string{
		"%-6s | jvm %d | 2026/01/05 03:12:45 | ",
		"03:12:45.120 [docker-java-stream-%[2]d] %-5[1]s tc.kafka - STDOUT: ",
		"[2026-01-05 03:12:45] [%s] [%5d] ",
		"%s|%d|caf\xe9 (*)|",
	}
	random := rand.New(rand.NewPCG(1, 2))
	for _, sample := range samples(t) {
		plain := first + string(sample.Data)
		want := diagnose(t, plain)
		for _, layout := range layouts {
			var log strings.Builder
			level := "INFO"
			for line := range strings.Lines(plain) {
				log.WriteString(fmt.Sprintf(layout, level, random.IntN(2000)) + line)
				level = []string{"INFO", "DEBUG", "ERROR"}[random.IntN(3)]
			}
			if got := diagnose(t, log.String()); summary(got) != summary(want) || got.Message != want.Message {
				t.Errorf("%s:\n got %s: %s\nwant %s: %s", layout, summary(got), got.Message, summary(want), want.Message)
			}
		}
	}
}

func TestLinesWithoutAWrapperKeepTheirLevel(t *testing.T) {
	for _, line := range []string{
		"ERROR  | wrapper  | 2026/01/05 03:12:45 | JVM exited unexpectedly.",
		"ERROR|main|2026-01-05 03:12:45|a layout with bars",
		"ERROR It failed [2026-01-05 03:12:45,120] INFO shutting down",
		"[2026-01-05 03:12:44,120] INFO First [2026-01-05 03:12:45,120] ERROR second",
		"2026-01-05 03:12:45 INFO Changed the level of kafka.log to ERROR for [2026-01-06]",
		`{"message":"INFO First\n[2026-01-05 03:12:45,120] ERROR second"}`,
	} {
		if got := new(wrapper).unwrap([]byte(line)); string(got) != line {
			t.Errorf("%s became %s", line, got)
		}
	}
}
