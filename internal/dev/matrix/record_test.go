//go:build kafka && linux

package matrix

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

var record = flag.Bool("record", false, "ask real brokers for the cells that the tables lack")

func TestRecord(t *testing.T) {
	if !*record {
		t.Skip("needs -record")
	}
	for _, b := range brokers {
		t.Run(b.name, func(t *testing.T) {
			t.Parallel()
			j := b.install(t)
			if _, err := os.Stat(b.file(".tar.zst")); err != nil {
				j.seed(t)
			}
			for _, stop := range stops {
				t.Run(stop, func(t *testing.T) { j.record(t, stop) })
			}
		})
	}
}

func (j *jvm) record(t *testing.T, stop string) {
	table, logs := j.table(t), t.TempDir()
	if len(table) > 0 {
		check(t, fixture.Unpack(logs, j.file(".logs.tar.zst")))
	}
	for _, c := range cells(t, stop, j.unpack(t, stop)+"/data") {
		if _, known := table[c]; known {
			continue
		}
		ok := t.Run(c.String(), func(t *testing.T) {
			home := j.prepare(t, c)
			table[c] = j.ask(t, home)
			if c.fault == "none" && table[c] != intact {
				t.Fatalf("without a fault, the broker %s:\n%s", table[c], complaints(t, home))
			}
			check(t, os.WriteFile(filepath.Join(logs, c.String()), []byte(complaints(t, home)), 0o644))
			check(t, fixture.Pack(j.file(".logs.tar.zst"), logs))
			j.writeTable(t, table)
		})
		if !ok {
			return
		}
	}
}

func (b broker) writeTable(t *testing.T, table map[cell]outcome) {
	t.Helper()
	var lines []string
	for c, o := range table {
		lines = append(lines, fmt.Sprintf("%-6s %-44s %-7s %s\n", c.stop, c.file, c.fault, o))
	}
	slices.Sort(lines)
	check(t, os.WriteFile(b.file(".txt"), []byte(strings.Join(lines, "")), 0o644))
}

var (
	entryStart = regexp.MustCompile(`^\[[-\d :,]{23}\] (\w+) `)
	notable    = regexp.MustCompile(`(?i)stray|\] starting$|\] Starting controller$|` + started.String())
)

// complaints returns the first warnings and errors of a broker, and the lines that mark
// its start. Its home is called /var/lib/kafka.
func complaints(t *testing.T, home string) string {
	t.Helper()
	const mostEntries = 25
	log, err := os.ReadFile(home + "/server.log")
	check(t, err)
	var kept strings.Builder
	keep, entries := false, 0
	for line := range strings.Lines(strings.ReplaceAll(exited.ReplaceAllString(string(log), ""), home, "/var/lib/kafka")) {
		if m := entryStart.FindStringSubmatch(line); m != nil {
			if keep = entries < mostEntries && (m[1] != "INFO" || notable.MatchString(strings.TrimSpace(line))); keep {
				entries++
			}
		}
		if keep {
			kept.WriteString(line)
		}
	}
	return kept.String()
}
