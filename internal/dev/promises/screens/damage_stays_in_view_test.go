package screens

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/dev/terminal"
	"github.com/kafsck/kafsck/internal/ui"
)

func TestAnswerOfALookupStaysInView(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	t.Chdir(filepath.Join(fixture.Root(), "example"))
	var out bytes.Buffer
	screen := ui.Screen{Writer: &out, Columns: terminal.Columns, Rows: terminal.Rows}
	cmd.Run(t.Context(), strings.Fields("lookup --progress never --timestamp 2026-12-25T00:56:24.284Z orders-1"), cmd.Streams{Out: screen, Err: screen})
	_, below, found := strings.Cut(out.String(), "the record at offset 200")
	if !found || strings.Count(below, "\n") >= terminal.Rows {
		t.Errorf("the answer is not in view:\n%s", &out)
	}
}

// On the example, the rows that stay on the screen have the result, the effect of the damage and the next step.
func TestDamageStaysInView(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	t.Chdir(filepath.Join(fixture.Root(), "example"))
	for line, result := range map[string]string{
		"lookup --offset 200 orders-0": `broker .* skips 60 records\n  log +has the record at offset 200.*\n(   .*\n)*\nRebuild`,
		"index orders-0":               `(?s)0000\.index +10  healthy\n.*128\.index +5  5 wrong\n.*260\.timeindex +3  healthy\n.*damaged: `,
		"index .":                      `place: +orders-0.0+128\.index`,
		"index orders-0/00000000000000000128.log": `damaged: `,
		"dump --only-damaged orders-0":            `place: +orders-0.0+128\.index`,
		"index --format table orders-0":           `260\.timeindex +3 +36 +0 +0`,
	} {
		var out bytes.Buffer
		screen := ui.Screen{Writer: &out, Columns: terminal.Columns, Rows: terminal.Rows}
		cmd.Run(t.Context(), strings.Fields(line+" --progress never"), cmd.Streams{Out: screen, Err: screen})
		rows := strings.Split(out.String(), "\n") // the last one is for the prompt
		visible := strings.Join(rows[max(0, len(rows)-terminal.Rows):], "\n")
		answerHasEffect := strings.HasPrefix(line, "lookup")
		if strings.Contains(visible, "effect: lookups of offsets 128 to 259") == answerHasEffect {
			t.Errorf("%s: the effect isn't in view exactly once:\n%s", line, visible)
		}
		for _, want := range []string{result, `next: kafsck rebuild-index`} {
			if !regexp.MustCompile(want).MatchString(visible) {
				t.Errorf("%s: %s is not in view:\n%s", line, want, visible)
			}
		}
	}
}

// However much a dump prints after the damage, the last screen names its place exactly once.
func TestDumpEndsWithThePlaceOfTheDamage(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	t.Chdir(fixture.Copy(t, "kafka-4.4.0/closed/many-0"))
	const log = "00000000000000000000.log"
	data := filetest.Content(t, log)
	data[100] ^= 1
	filetest.Put(t, log, data)
	for _, args := range []string{log, ".", "--limit 1 " + log, "--only-damaged .", "-f table --print-data-log .", "-f json " + log} {
		var out bytes.Buffer
		screen := ui.Screen{Writer: &out, Columns: terminal.Columns, Rows: terminal.Rows}
		cmd.Run(t.Context(), strings.Fields("dump --progress never "+args), cmd.Streams{Out: screen, Err: screen})
		rows := strings.Split(out.String(), "\n")
		visible := strings.Join(rows[max(0, len(rows)-terminal.Rows):], "\n")
		if strings.Count(visible, "position 0 (offsets 0") != 1 {
			t.Errorf("dump %s ends with:\n%s", args, visible)
		}
	}
}

func TestDamagedLogHasAnEffectOnTheTerminal(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	t.Chdir(fixture.Copy(t, "kafka-4.4.0/closed/many-0"))
	const log = "00000000000000000000.log"
	data := filetest.Content(t, log)
	data[100] ^= 1
	filetest.Put(t, log, data)
	for _, command := range []string{"dump", "index", "lookup --offset 0"} {
		var out bytes.Buffer
		screen := ui.Screen{Writer: &out, Columns: terminal.Columns, Rows: terminal.Rows}
		cmd.Run(t.Context(), append(strings.Fields(command+" --progress never"), log), cmd.Streams{Out: screen, Err: screen})
		if !regexp.MustCompile(`(?s)error batch-crc-mismatch: .*\n  effect: `).Match(out.Bytes()) {
			t.Errorf("%s:\n%s", command, &out)
		}
	}
}

func TestEndsThatACrashLeftHaveAnEffectOnTheTerminal(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	t.Chdir(fixture.Copy(t, "../example"))
	if err := os.Remove(".kafka_cleanshutdown"); err != nil {
		t.Fatal(err)
	}
	const log = "orders-1/00000000000000000264.log"
	filetest.Put(t, log, append(filetest.Content(t, log), make([]byte, 4096)...))
	var out bytes.Buffer
	screen := ui.Screen{Writer: &out, Columns: terminal.Columns, Rows: terminal.Rows}
	cmd.Run(t.Context(), []string{"index", "--progress", "never", log}, cmd.Streams{Out: screen, Err: screen})
	if !regexp.MustCompile(`(?s)warning log-zero-tail: .*effect: startup cuts off the zeros`).Match(out.Bytes()) {
		t.Error(&out)
	}
}
