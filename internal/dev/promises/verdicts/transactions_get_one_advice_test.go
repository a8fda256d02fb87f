package verdicts

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The images are real power cuts. A transaction only has --commit here if its application did commit it. It needs
// no answer if a .txnindex proves its outcome.
func TestAdviceAboutATransactionIsTheSameForEveryCommandSelectionAndSize(t *testing.T) {
	for image, answers := range map[string]map[string]string{
		"power/xfs-load3":   {"payments-0": "--commit payments-0:183", "ledger-0": "--abort ledger-0:186"},
		"bank/kraft39-25":   {"accounts-1": "--abort accounts-1:565", "accounts-2": ""},
		"bank/zkext4-12":    {"accounts-1": "--commit accounts-1:305"},
		"bank/streams44-03": {"accounts-0": "--commit accounts-0:210", "accounts-1": "--commit accounts-1:183"},
	} {
		for _, isLarge := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, large %t", image, isLarge), func(t *testing.T) {
				t.Parallel()
				logDir := filepath.Join(fixture.Incident(t, image), "data")
				commands := []string{"status --quick", "status --full", "repair", "repair --quick"}
				if isLarge {
					commands = commands[:1] // only a quick check has size limits
					growTransactionLog(t, logDir)
				}
				for partition, answer := range answers {
					checkSameAdvice(t, logDir, partition, answer, commands)
				}
				if !isLarge {
					checkSameAdviceInArchive(t, logDir)
				}
			})
		}
	}
}

func checkSameAdvice(t *testing.T, logDir, partition, want string, commands []string) {
	ctx := fixture.AfterCapture(t, logDir)
	topic, _, _ := strings.Cut(partition, "-")
	answer := regexp.MustCompile(`--(commit|abort) ` + partition + `:\d+`)
	for _, selection := range [][]string{{logDir}, {"--topic", topic, logDir}, {filepath.Join(logDir, partition)}} {
		output := func(command string) string {
			var out, notes bytes.Buffer
			if exit := cmd.Run(ctx, append(strings.Fields(command), selection...), cmd.Streams{Out: &out, Err: &notes}); exit != 3 {
				t.Errorf("%s %s exits with %d: %s", command, selection, exit, &notes)
			}
			return out.String()
		}
		for _, command := range commands {
			if got := strings.Join(slices.Compact(answer.FindAllString(output(command), -1)), " "); got != want {
				t.Errorf("%s %s suggests %q, want %q", command, selection, got, want)
			}
		}
		if got := output("transactions"); !strings.Contains(got, "next: kafsck status ") || strings.Contains(got, "kafka-transactions.sh") {
			t.Errorf("transactions %s doesn't lead to status:\n%s", selection, got)
		}
	}
}

// checkSameAdviceInArchive compares the steps and decisions of the plans, because an archive gets no commands.
func checkSameAdviceInArchive(t *testing.T, logDir string) {
	ctx := fixture.AfterCapture(t, logDir)
	filetest.ShrinkPreallocation(t, logDir)
	archive := filetest.WriteArchive(t, "data.tar", filetest.TarOf(t, logDir, "."))
	output := func(args ...string) string {
		var out bytes.Buffer
		if exit := cmd.Run(ctx, args, cmd.Streams{Out: &out, Err: &out}); exit != 3 {
			t.Errorf("%s exits with %d:\n%s", args, exit, &out)
		}
		return out.String()
	}
	for _, command := range []string{"status", "transactions"} {
		if got := output(command, archive); strings.Contains(got, "kafka-transactions.sh") {
			t.Errorf("%s advises Kafka's tool for the archive:\n%s", command, got)
		}
	}
	planUpToChoices := func(path string) []string {
		plan := strings.ReplaceAll(output("repair", "-f", "json", path), path, "PATH")
		return regexp.MustCompile(`(?m)^.*?"message":"(\\.|[^"])*"`).FindAllString(plan, -1)
	}
	if got, want := planUpToChoices(archive), planUpToChoices(logDir); len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("the plan for the archive says %q, want %q", got, want)
	}
}

// growTransactionLog takes __transaction_state past the limit of a quick check, with tombstones of an unused id.
func growTransactionLog(t *testing.T, logDir string) {
	const idLength = 32_000
	tombstone := batchtest.Record{Key: append(binary.BigEndian.AppendUint32(nil, idLength), strings.Repeat("x", idLength)...)}
	s := storetest.Open(t, filepath.Join(logDir, "__transaction_state-0"))
	p := s.Targets()[0].Partition
	state, err := s.Evidence(p).Partition(p, evidence.Known{})
	filetest.Must(t, err)
	end := state.SegmentEnds[p.Newest().BaseOffset]
	log, err := os.ReadFile(p.Newest().Log.Path)
	filetest.Must(t, err)
	log = log[:end.Position]
	for offset := end.NextOffset; len(log) <= topiclog.QuickLimit; offset++ {
		log = append(log, batchtest.NewBatch(offset, end.MaxTimestamp, tombstone).WithEpoch(max(0, end.Epoch)).Encode()...)
	}
	filetest.Must(t, os.WriteFile(p.Newest().Log.Path, log, 0o644))
}
