package screens

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/finding"
)

// enterDamagedExample changes to a directory with a copy of the example, whose orders-1 is damaged at offset 20.
func enterDamagedExample(t *testing.T) context.Context {
	t.Helper()
	root := t.TempDir()
	if err := fixture.CopyTree(filepath.Join(root, "data"), filepath.Join(fixture.Root(), "example")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(root)
	editAt(t, "data/orders-1/00000000000000000000.log", 2000)
	return t.Context()
}

func TestALogStartPastTheEndExcusesNoDamage(t *testing.T) {
	ctx := enterDamagedExample(t)
	filetest.Put(t, "data/log-start-offset-checkpoint", []byte("0\n1\norders 1 9000\n"))
	told := toldBy(ctx, t, "finding", "sanity-check", "data/orders-1")
	warns := func(f toldFault) bool { return f.Code == finding.CheckpointOffsetOutOfRange && f.Detail.RecordsAtRisk }
	stopsConsumers := func(f toldFault) bool { return f.Code == finding.BatchCRCMismatch && !f.Detail.BeforeLogStart }
	if !slices.ContainsFunc(told, warns) || !slices.ContainsFunc(told, stopsConsumers) {
		t.Errorf("%+v", told)
	}
}

func TestALogStartPastTheEndExcusesNoMissingSegment(t *testing.T) {
	ctx := enterDamagedExample(t)
	filetest.Put(t, "data/log-start-offset-checkpoint", []byte("0\n1\norders 1 9000\n"))
	if err := os.Remove("data/orders-1/00000000000000000132.log"); err != nil {
		t.Fatal(err)
	}
	told := toldBy(ctx, t, "finding", "sanity-check", "data/orders-1")
	if !slices.ContainsFunc(told, func(f toldFault) bool { return f.Code == finding.RecordsMissing }) {
		t.Errorf("%+v", told)
	}
}

func TestLeaderEpochsAloneExcuseNoDamage(t *testing.T) {
	ctx := enterDamagedExample(t)
	if err := os.Remove("data/log-start-offset-checkpoint"); err != nil {
		t.Fatal(err)
	}
	filetest.Put(t, "data/orders-1/leader-epoch-checkpoint", []byte("0\n1\n0 100\n"))
	for _, command := range [][]string{{"lookup", "--offset", "20"}, {"sanity-check"}} {
		screen := runOnScreen(ctx, command[0], append(command[1:], "data/orders-1")).all()
		if !strings.Contains(screen, "batch-crc-mismatch") || strings.Contains(screen, "no consumer") {
			t.Error(screen)
		}
	}
}

func TestZerosAtTheStartOfTheNewestLogRefuseWrites(t *testing.T) {
	ctx := enterCapture(t, "deleterecords", "a/stopped")
	logs, err := filepath.Glob("d1/trimmed-0/*.log")
	if err != nil {
		t.Fatal(err)
	}
	for _, log := range logs {
		original := filetest.Content(t, log)
		filetest.Put(t, log, slices.Concat(make([]byte, 100), original[100:]))
		told := toldBy(ctx, t, "finding", "sanity-check", "d1/trimmed-0")[0]
		isNewest := log == logs[len(logs)-1]
		if slices.Contains(told.Detail.Harms, finding.WritesRefused) != isNewest {
			t.Errorf("%s: %+v", log, told)
		}
		if answer := toldBy(ctx, t, "status", "status", "--quick", "d1")[0]; isNewest && answer.Start == "yes" {
			t.Errorf("%s: a quick check misses it", log)
		}
		filetest.Put(t, log, original)
	}
}

func TestDeletedRecordsAreNotAtStake(t *testing.T) {
	ctx := enterCapture(t, "deleterecords", "a/stopped")
	const live = 450 - 187
	editAt(t, "d1/trimmed-0/00000000000000000095.log", 100)
	told := toldBy(ctx, t, "finding", "sanity-check", "d1/trimmed-0")[0]
	if lost := told.Detail.LostRecords; lost == nil || *lost != live {
		t.Errorf("%+v", told)
	}
}

func TestTheLossOfADirectoryIsAnUpperBound(t *testing.T) {
	ctx := enterCapture(t, "deleterecords", "a/stopped")
	// Retention had deleted the first 406 of its 700 offsets.
	if err := os.RemoveAll("d1/aged-0"); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"status", "repair"} {
		screen := strings.Join(strings.Fields(stdoutOf(ctx, command, "d1")), " ")
		hasExactCount := strings.Count(screen, "up to 700 records") != strings.Count(screen, "700 records")
		if hasExactCount || !strings.Contains(screen, "aged-0 missing data up to 700 up to 700") {
			t.Error(screen)
		}
	}
}

func TestNoSuggestedCommandRepeatsAnAppliedIgnoreLogStart(t *testing.T) {
	ctx := enterDamagedExample(t)
	filetest.Put(t, "data/log-start-offset-checkpoint", []byte("0\n1\norders 1 9000\n"))
	filetest.Put(t, "data/replication-offset-checkpoint", []byte("0\n1\norders 1 9000\n"))
	screen := stdoutOf(ctx, "repair", "--apply", "--keep-in", "kept", "--ignore-log-start", "orders-1", "data")
	if !strings.Contains(screen, "--accept-loss orders-1") || strings.Contains(screen, "--ignore-log-start") {
		t.Error(screen)
	}
}

func TestRecoveryAdvisesARepairIfDeletedRecordsTruncateLiveOnes(t *testing.T) {
	ctx := enterDamagedExample(t)
	if err := os.RemoveAll("data/.kafka_cleanshutdown"); err != nil {
		t.Fatal(err)
	}
	filetest.Put(t, "data/recovery-point-offset-checkpoint", []byte("0\n0\n"))
	filetest.Put(t, "data/log-start-offset-checkpoint", []byte("0\n1\norders 1 100\n"))
	filetest.Put(t, "data/orders-1/leader-epoch-checkpoint", []byte("0\n1\n0 100\n"))
	screen := stdoutOf(ctx, "recovery", "--all", "data/orders-1")
	if !strings.Contains(screen, "ends before its log start offset") || !strings.Contains(screen, "next: kafsck repair --apply") {
		t.Error(screen)
	}
}

func TestALossMentionsTheStartThatTheEpochsSuggest(t *testing.T) {
	ctx := enterCapture(t, "deleterecords", "a/stopped")
	logs, err := filepath.Glob("d1/trimmed-0/*.log")
	if err != nil {
		t.Fatal(err)
	}
	filetest.Put(t, "d1/log-start-offset-checkpoint", []byte("0\n0\n"))
	filetest.Put(t, "d1/trimmed-0/leader-epoch-checkpoint", []byte("0\n1\n0 450\n"))
	newest := logs[len(logs)-1]
	content := filetest.Content(t, newest)
	filetest.Put(t, newest, content[:len(content)/2+1])
	screen := strings.Join(strings.Fields(stdoutOf(ctx, "status", "d1")), " ")
	if !strings.Contains(screen, "the records before offset 450 were deleted on purpose") {
		t.Error(screen)
	}
}
