package screens

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/dev/terminal"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// rowsInView returns what is left above the prompt of a terminal with 80 columns and 24 rows.
func rowsInView(t *testing.T, line string) string {
	t.Helper()
	t.Setenv("NO_COLOR", "1")
	screen := terminalScreen(t, terminal.Columns, func(tty io.Writer) {
		cmd.Run(t.Context(), strings.Fields(line+" --progress never"), cmd.Streams{Out: tty, Err: tty})
	})
	rows := strings.Split(strings.TrimSuffix(screen, "\n"), "\n")
	for _, row := range rows {
		if text.Width(row) > terminal.Columns && !strings.HasPrefix(row, "next:") {
			t.Errorf("%s: this row is too wide: %s", line, row)
		}
	}
	return strings.Join(rows[max(0, len(rows)-23):], "\n")
}

// writeTopics writes the log dir "data" with topics of falling size, whose names are as long as real ones.
func writeTopics(t *testing.T, topics int, clean bool) (logs []string) {
	t.Chdir(t.TempDir())
	content := batchtest.LogDir{Clean: clean}
	for i := range topics {
		segment := batchtest.NewSegment(0)
		for offset := range int64(5 + topics - i) {
			segment.Add(batchtest.NewBatch(offset, 1_700_000_000_000, batchtest.KV("k", strings.Repeat("v", 5000))))
		}
		p := &batchtest.Partition{Topic: fmt.Sprintf("payments.settled.number%02d", i), Segments: []*batchtest.Segment{segment}}
		content.Partitions = append(content.Partitions, p)
		logs = append(logs, filepath.Join("data", p.Dir(), batchtest.FileName(0, ".log")))
	}
	if err := content.Write("data"); err != nil {
		t.Fatal(err)
	}
	return logs
}

func requireInView(t *testing.T, view string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(view, part) {
			t.Errorf("%q has scrolled away:\n%s", part, view)
		}
	}
}

func TestLargestTopicsStayInView(t *testing.T) {
	for _, topics := range []int{1, 9, 14, 40} {
		writeTopics(t, topics, true)
		view := rowsInView(t, "usage data")
		requireInView(t, view, "why the data is kept", "number00", "Total:")
		isComplete := strings.Contains(view, fmt.Sprintf("number%02d", topics-1))
		if countsOthers := strings.Contains(view, "smaller topic"); countsOthers == isComplete {
			t.Errorf("%d topics:\n%s", topics, view)
		}
	}
}

func TestWorstFindingStaysInView(t *testing.T) {
	for _, topics := range []int{1, 2, 3, 6, 30} {
		for _, clean := range []bool{true, false} {
			// Every third log is cut short, and the others have a wrong byte in their first batch.
			for i, log := range writeTopics(t, topics, clean) {
				data, err := os.ReadFile(log)
				if err != nil {
					t.Fatal(err)
				}
				if i%3 == 2 {
					data = data[:len(data)-100]
				} else {
					data = bytes.Replace(data, []byte("vvv"), []byte("vXv"), 1)
				}
				if err := os.WriteFile(log, data, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			view := rowsInView(t, "sanity-check data")
			requireInView(t, view, "batch-crc-mismatch", "payments.settled.number00-0", "damaged: ", "next: ")
			requireInView(t, strings.Join(strings.Fields(view), " "), "would delete") // wherever the line breaks
			faults := strings.Count(view, "0.log")
			for _, shared := range regexp.MustCompile(`and (\d+) more with this code`).FindAllStringSubmatch(view, -1) {
				others, _ := strconv.Atoi(shared[1])
				faults += others
			}
			if faults != topics {
				t.Errorf("%d faults are neither shown nor counted:\n%s", topics, view)
			}
		}
	}
}
