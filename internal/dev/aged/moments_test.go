package aged_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
)

const highWatermarks, recoveryPoints = "replication-offset-checkpoint", "recovery-point-offset-checkpoint"

// setLine changes a replica's line in a checkpoint. A negative offset removes it.
func (o operator) setLine(r *aged.Replica, checkpoint string, offset int64) {
	path := filepath.Join(filepath.Dir(r.Path), checkpoint)
	content, err := os.ReadFile(path)
	if err != nil {
		o.Fatal(err)
	}
	dash := strings.LastIndex(r.Partition, "-")
	name := r.Partition[:dash] + " " + r.Partition[dash+1:] + " "
	lines := slices.Collect(strings.Lines(string(content)))[2:]
	lines = slices.DeleteFunc(lines, func(l string) bool { return strings.HasPrefix(l, name) })
	if offset >= 0 {
		lines = append(lines, fmt.Sprintf("%s%d\n", name, offset))
	}
	if err := os.WriteFile(path, fmt.Appendf(nil, "0\n%d\n%s", len(lines), strings.Join(lines, "")), 0o644); err != nil {
		o.Fatal(err)
	}
}

func (o operator) compared(partition string) line {
	all := o.run(append([]string{"compare"}, o.Dirs()...)...).of("compare-partition")
	return all[slices.IndexFunc(all, func(l line) bool { return l.Partition == partition })]
}

// Broker 1 was killed as the leader. The partition is reassigned, and the broker then runs
// without ever following the new leader.
func TestADivergedLeftoverIsNoAlarm(t *testing.T) {
	o := operator{t, aged.Copy{Life: aged.Elections, Name: "zk-diverged"}.Lay(t)}
	r := o.Replica(1, "plain-0")
	if l := o.compared("plain-0"); l.Verdict != "diverged" {
		t.Errorf("while it is in use: %s", l.Verdict)
	}
	o.setLine(r, highWatermarks, -1)
	if l := o.compared("plain-0"); l.Verdict != "equal" || !slices.Equal(l.Leftovers, []string{r.Path}) {
		t.Errorf("as a leftover: %s, without %v", l.Verdict, l.Leftovers)
	}
}

// The same happens to a follower that had stopped cleanly. It falls behind, and has lost nothing.
func TestALaggingLeftoverIsNoAlarm(t *testing.T) {
	o := operator{t, aged.Copy{Life: aged.Elections, Name: "zk-clean"}.Lay(t)}
	r := o.Replica(1, "plain-0")
	r.Restore()
	o.setLine(r, recoveryPoints, r.Load().End)
	o.setLine(r, highWatermarks, -1)
	aboutLog := func(l line) bool { return l.Code == "replica-incomplete" || l.Kind == "write-log" }
	for _, command := range []string{"status", "repair"} {
		if said := o.on(o.Dirs(), command).lines; slices.ContainsFunc(said, aboutLog) {
			t.Errorf("%s: %v", command, said)
		}
	}
}

// DeleteRecords takes the leader epochs below the new log start, but leaves their batches.
func TestADivergenceBelowTheLogStartIsOne(t *testing.T) {
	o := operator{t, aged.Copy{Life: aged.Elections, Name: "unclean"}.Lay(t)}
	if err := os.WriteFile(o.Replica(3, "unclean-0").File("leader-epoch-checkpoint"), []byte("0\n1\n6 719\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if l := o.compared("unclean-0"); l.Verdict != "diverged" || l.FirstOffset != 670 {
		t.Errorf("%s from offset %d", l.Verdict, l.FirstOffset)
	}
}

// The high watermark of a deleted namesake proves no loss, also beside the zeros of preallocation.
func TestANamesakesWatermarkProvesNothing(t *testing.T) {
	o := operator{t, aged.Copy{Life: aged.Elections, Name: "zk-killed"}.Lay(t)}
	r := o.Replica(2, "solo-0")
	r.Remove("*.snapshot")
	o.setLine(r, recoveryPoints, -1)
	logs, _ := filepath.Glob(r.File("*.log"))
	for _, log := range logs[1:] {
		r.Remove(strings.TrimSuffix(filepath.Base(log), "log") + "*")
	}
	if err := os.WriteFile(r.File("leader-epoch-checkpoint"), []byte("0\n1\n0 0\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	o.requireNoError(o.Dirs(), "status", "--topic", "solo")
	o.preallocate(r.Path)
	o.requireNoError(o.Dirs(), "status", "--topic", "solo")
}

// Broker 1 was away for long. Whether broker 3 has lost what only broker 1 has is open without broker 2.
func TestAnUnprovedLossWaitsForTheUnseenReplica(t *testing.T) {
	o := operator{t, longAway.Lay(t)}
	o.requireNoError(o.Dirs(1, 3), "status", "--full", "--topic", "__transaction_state")
}

// A follower notes an epoch before it appends the batch, which may come after a cleaner's gap.
func TestAnEpochMayBeAheadOfACompactedLog(t *testing.T) {
	o := operator{t, aged.Copy{Life: aged.Elections, Name: "killed"}.Lay(t)}
	r := o.Replica(3, "kv-0")
	path := r.File("leader-epoch-checkpoint")
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	lines := slices.Collect(strings.Lines(string(content)))[2:]
	ahead := fmt.Appendf(nil, "0\n%d\n%s99 %d\n", len(lines)+1, strings.Join(lines, ""), r.Load().End+2)
	if err := os.WriteFile(path, ahead, 0o644); err != nil {
		t.Fatal(err)
	}
	o.requireNoWarning(r.Path)
}
