package aged_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/dev/terminal"
)

// Lines of kafka-topics.sh --describe while broker 1 is down.
const (
	plainIsLed     = "Topic: plain Partition: 0 Leader: 3 Replicas: 1,3,2 Isr: 3,2\n"
	plainIsOffline = "Topic: plain Partition: 0 Leader: none Replicas: 1,3,2 Isr: 1\n"
	quietIsLed     = "Topic: quiet Partition: 0 Leader: 3 Replicas: 1,3,2 Isr: 3,2\n"
)

// alone is an operator who has only the files of broker 1, and the answer of the others.
type alone struct {
	operator
	// logDir has plain-0. The operator gives logDirs and flags to every command.
	logDir, leaders string
	logDirs, flags  []string
}

func newAlone(t *testing.T, state, described string) alone {
	o := operator{t, aged.Copy{Life: aged.Elections, Name: state}.Lay(t)}
	a := alone{operator: o, logDir: filepath.Dir(o.Replica(1, "plain-0").Path), leaders: filepath.Join(t.TempDir(), "topics.txt")}
	a.logDirs = []string{a.logDir}
	a.ok(os.WriteFile(a.leaders, []byte(terminal.WithSummaries(described)), 0o644))
	return a
}

func (a alone) ok(err error) {
	if a.Helper(); err != nil {
		a.Fatal(err)
	}
}

func (a alone) ask(args ...string) answer {
	return a.on(a.logDirs, slices.Concat(args, a.flags, []string{"--leaders", a.leaders})...)
}

// hitSector damages a segment of plain-0 that is past the log start.
func (a alone) hitSector() {
	r := a.Replica(1, "plain-0")
	r.Zero(filepath.Base(raw.Files(r.Path, ".log")[2]), 1024, 512)
}

// takeFromRunning carries out the choice that copies the replica of broker 2.
func (a alone) takeFromRunning(decision line) {
	i := slices.IndexFunc(decision.Choices, func(c choice) bool { return strings.Contains(c.Command, "scp -rp BROKER2:LOGDIR/plain-0 FETCHED") })
	if i < 0 {
		a.Fatalf("no choice copies a replica: %v", decision.Choices)
	}
	a.run(lastCommand(decision.Choices[i].Command, "FETCHED", a.copyOfBroker2(), "OUT", a.TempDir())...)
}

func (a alone) requireStart(want string) line {
	a.Helper()
	status := a.ask("status").of("status")[0]
	if status.Start != want {
		a.Fatalf("start? %s: %s", status.Start, status.Reason)
	}
	return status
}

func TestANewDiskMayStartIfOthersLeadOrTheLossIsAccepted(t *testing.T) {
	led := newAlone(t, "zk-killed", plainIsLed)
	led.replaceDisk(led.logDir)
	led.requireStart("yes")
	if !led.on(led.Dirs(1), "status").of("status")[0].NewDisk {
		t.Error("without --leaders, nothing says that the disk is empty")
	}

	offline := newAlone(t, "zk-killed", plainIsOffline)
	offline.replaceDisk(offline.logDir)
	offline.ask("repair", "--apply", "--keep-in", t.TempDir(), "--fill", offline.logDir)
	offline.requireStart("no")
	offline.ask("repair", "--apply", "--keep-in", t.TempDir(), "--accept-loss", "plain-0")
	offline.requireStart("yes")
}

// A replica is only moved away on the word of a line that is about it, and newer than its last write.
func TestOnlyACurrentAnswerOfThisClusterMovesAReplica(t *testing.T) {
	for _, c := range []struct {
		name, described string
		age             time.Duration
		moves, asks     bool
	}{
		{name: "current", described: plainIsLed, moves: true},
		{name: "from an earlier outage", described: plainIsLed, age: time.Hour, asks: true},
		{name: "of another cluster", described: "Topic: plain Partition: 0 Leader: 101 Replicas: 101,102 Isr: 101,102\n", asks: true},
		{name: "without the topic", described: quietIsLed},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := newAlone(t, "zk-killed", c.described)
			r, now := a.Replica(1, "plain-0"), time.Now()
			a.hitSector()
			a.ok(os.Chtimes(r.File("leader-epoch-checkpoint"), now, now))
			a.ok(os.Chtimes(a.leaders, now, now.Add(-c.age)))
			plan := a.ask("repair")
			moves, asks := len(plan.of("repair-step")) > 0, plan.of("repair-summary")[0].AskLeaders != nil
			if moves != c.moves || asks != c.asks {
				t.Errorf("moves it: %v; asks who leads: %v", moves, asks)
			}
		})
	}
}

// The answer lacks the topic, however often it is saved. No choice empties the replica, and one ends in a yes.
func TestADeletedTopicEndsInAYes(t *testing.T) {
	for name, harm := range map[string]func(alone){
		"a bad sector":     func(a alone) { a.hitSector() },
		"a lost directory": func(a alone) { a.ok(os.RemoveAll(a.Replica(1, "plain-0").Path)) },
	} {
		t.Run(name, func(t *testing.T) {
			a := newAlone(t, "zk-killed", quietIsLed)
			harm(a)
			choices := a.on(a.Dirs(1), "repair", "--leaders", a.leaders).of("repair-decision")[0].Choices
			if len(choices) != 2 || !strings.Contains(choices[1].Message, "--describe --topic plain") {
				t.Fatal(choices)
			}
			a.run(words(outDir.ReplaceAllString(choices[1].Command, t.TempDir()))[1:]...)
			if status := a.on(a.Dirs(1), "status", "--leaders", a.leaders).of("status")[0]; status.Start != "yes" {
				t.Error(status.Reason)
			}
		})
	}
}
