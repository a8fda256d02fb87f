package aged_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/pasted"
)

// lastCommand returns the arguments of the kafsck command that ends a line, with its placeholders replaced.
func lastCommand(line string, replacements ...string) []string {
	line = line[strings.LastIndex(line, "kafsck "):]
	return pasted.Words(strings.NewReplacer(replacements...).Replace(line))[1:]
}

// copyOfBroker2 does what the advised scp does.
func (a alone) copyOfBroker2() string {
	fetched := a.TempDir()
	a.ok(os.CopyFS(filepath.Join(fetched, "plain-0"), os.DirFS(a.Replica(2, "plain-0").Path)))
	return fetched
}

func (a alone) digestOf(node int32) string {
	digest := filepath.Join(a.TempDir(), "broker.kfd")
	a.run(append([]string{"scrub", "--digest", digest}, a.Dirs(node)...)...)
	return digest
}

// setBack gives the broker the files that it had earlier, with checkpoints that fit them.
func (a alone) setBack() {
	r := a.Replica(1, "plain-0")
	r.Restore()
	for _, name := range []string{"replication-offset-checkpoint", "recovery-point-offset-checkpoint"} {
		path := filepath.Join(a.logDir, name)
		content, err := os.ReadFile(path)
		a.ok(err)
		lines := strings.Split(string(content), "\n")
		lines[slices.IndexFunc(lines, func(l string) bool { return strings.HasPrefix(l, "plain 0 ") })] = "plain 0 0"
		a.ok(os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o644))
	}
}

const plainWaitsFor1 = "Topic: plain Partition: 0 Leader: none Replicas: 1,2,3 Isr: 1\n"

// Each way that status prints ends in a yes, if the replica is complete.
func TestACrashedBrokerThatAPartitionWaitsForNeedsEvidence(t *testing.T) {
	for _, state := range []string{"zk-killed", "killed"} {
		t.Run(state, func(t *testing.T) {
			a := newAlone(t, state, plainWaitsFor1+quietIsLed)
			a.logDirs = a.Dirs(1)
			status := a.requireStart("later")
			if len(status.MoreSteps) != 2 || !strings.Contains(status.Command, "BROKER2:LOGDIR/plain-0") {
				t.Fatalf("%s, or %v", status.Command, status.MoreSteps)
			}
			for _, args := range [][]string{
				lastCommand(status.Command, "FETCHED", a.copyOfBroker2()),
				lastCommand(status.MoreSteps[0].Command, "broker2.kfd", a.digestOf(2), "broker3.kfd", a.digestOf(3)),
				lastCommand(status.MoreSteps[1].Command),
			} {
				if after := a.run(args...).of("status")[0]; after.Start != "yes" {
					t.Errorf("%v: %s", args, after.Reason)
				}
			}
		})
	}
}

// Its own files show no loss. The comparison does, and the advice then restores the records.
func TestAVolumeThatWasSetBackGetsItsRecordsBeforeItLeads(t *testing.T) {
	a := newAlone(t, "zk-killed", plainWaitsFor1+quietIsLed)
	a.logDirs = a.Dirs(1)
	a.setBack()
	if problems := a.ask("status").of("problem"); len(problems) > 0 {
		t.Fatal(problems)
	}
	compared := a.run(lastCommand(a.requireStart("later").Command, "FETCHED", a.copyOfBroker2())...).of("status")[0]
	if compared.Start == "yes" || !strings.HasPrefix(compared.Command, applyWords) {
		t.Fatalf("start? %s; next: %s", compared.Start, compared.Command)
	}
	a.run(lastCommand(compared.Command, "OUT", t.TempDir())...)
	a.requireStart("yes")
	a.Relist()
	if got, want := a.Replica(1, "plain-0").Load().Committed(), a.Replica(2, "plain-0").Load().Committed(); got[len(got)-1].Offset != want[len(want)-1].Offset {
		t.Errorf("it ends at %d, and broker 2 at %d", got[len(got)-1].Offset, want[len(want)-1].Offset)
	}
}

// With ZooKeeper a new disk is an empty directory, and only the configuration has the broker's id.
func TestAnEmptyLogDirWithZooKeeperIsANewDisk(t *testing.T) {
	onNewDisk := func(described string) (a alone, config string) {
		a = newAlone(t, "zk-killed", described)
		a.ok(os.RemoveAll(a.logDir))
		a.ok(os.Mkdir(a.logDir, 0o755))
		config = filepath.Join(t.TempDir(), "server.properties")
		a.ok(os.WriteFile(config, []byte("broker.id=1\nzookeeper.connect=zk:2181\nlog.dirs="+filepath.ToSlash(a.logDir)+"\n"), 0o644))
		a.flags = []string{"--config", config}
		return a, config
	}

	led, config := onNewDisk(plainIsLed)
	if status := led.run("status", "--config", config).of("status")[0]; status.Start == "yes" || status.AskLeaders == nil {
		t.Errorf("without --leaders: start? %s: %s", status.Start, status.Reason)
	}
	led.requireStart("yes")

	awaited, _ := onNewDisk(plainIsOffline + strings.ReplaceAll(plainIsOffline, "plain", "quiet"))
	awaited.requireStart("no")
	awaited.takeFromRunning(awaited.ask("repair").of("repair-decision")[0])
	awaited.requireStart("no") // quiet-0 still waits
	awaited.ask("repair", "--apply", "--keep-in", t.TempDir(), "--accept-loss", "quiet-0")
	awaited.requireStart("yes")
}
