package chaos_test

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/pasted"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/dev/terminal"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// badDay is a kind of cluster, and what happens to it.
type badDay struct {
	name string
	chaos.Shape
	happen func(*chaos.Day)
}

func hurtLeaders(d *chaos.Day) {
	d.StopAll(true)
	for _, p := range d.Partitions {
		d.HurtOne(p.Replicas[0])
	}
}

var (
	hurtWithZooKeeper = badDay{"hurt-zookeeper", chaos.Shape{ZooKeeper: true}, hurtLeaders}
	lostOnlyCommit    = badDay{"commit-only-replica", chaos.Shape{Quorum: true, OneReplica: true, Coordinated: true}, (*chaos.Day).LoseLastCommit}
)

func TestWithheldCopiesOnOneDay(t *testing.T) {
	const seed = 2 // the first that the long test leaves out
	for _, day := range []badDay{hurtWithZooKeeper, lostOnlyCommit} {
		t.Run(day.name, func(t *testing.T) { day.withholdCopies(t, seed) })
	}
}

// The next step for an unread coordinator's log must lead somewhere.
func TestACopyOfTheCoordinatorsLogEndsTheQuestion(t *testing.T) {
	o := lostOnlyCommit.begin(t, 2)
	txn := o.Partitions[1]
	args := o.argumentsFor(1<<(txn.Replicas[0].Node()-1), extras{leaders: true})
	o.followBlindly(args)
	if s := o.screenFor(args); !strings.Contains(s.Command, "--from FETCHED") {
		t.Fatalf("%+v", s)
	}
	fetched := filepath.Join(o.work, "fetched")
	for _, r := range o.Partitions[2].Replicas {
		if r.Node() != txn.Replicas[0].Node() {
			o.check(os.CopyFS(filepath.Join(fetched, fmt.Sprint(r.Node()), filepath.Base(r.Path)), os.DirFS(r.Path)))
		}
	}
	o.followBlindly(append(args, "--from", fetched))
	if s, lastRecord := o.screenFor(args), txn.End()-2; s.Start != "yes" || !slices.Contains(o.committedRecords()[txn.Name()], lastRecord) {
		t.Errorf("the last transaction isn't committed: %+v", s)
	}
}

// Copies that lack the commit may be old, so they justify no abort. But the operator has done as asked.
func TestCopiesWithoutTheCommitAreNotAskedForAgain(t *testing.T) {
	o := lostOnlyCommit.begin(t, 2)
	node := o.Partitions[1].Replicas[0].Node()
	args := o.argumentsFor(1<<(node-1), extras{leaders: true})
	o.followBlindly(args)
	replicas := o.Partitions[2].Replicas
	keeper := node%int32(len(replicas)) + 1
	lacksCommit := func(r *chaos.Replica) bool { return r.Node() != node && r.Node() != keeper }
	old := replicas[slices.IndexFunc(replicas, lacksCommit)].Path
	fetched := filepath.Join(o.work, "fetched")
	for copies := 1; copies < len(replicas); copies++ {
		o.check(os.CopyFS(filepath.Join(fetched, fmt.Sprint(copies), filepath.Base(old)), os.DirFS(old)))
		s := o.screenFor(append(args, "--from", fetched))
		hasAll := copies == len(replicas)-1
		offersAbort := len(s.MoreSteps) > 0 && strings.Contains(s.MoreSteps[len(s.MoreSteps)-1].Command, "--abort")
		if strings.Contains(s.Command, "FETCHED") == hasAll || changesFiles(s.Command) || !offersAbort {
			t.Errorf("%d copies: %+v", copies, s)
		}
	}
}

// withholdCopies gives status every subset of the log dirs, with and without --leaders and an old backup, and runs each of its
// commands without a thought. That must never give up or abort a record which the advice keeps when it sees everything.
func (day badDay) withholdCopies(t *testing.T, seed uint64) {
	o := day.begin(t, seed)
	o.reachYes()
	kept := o.committedRecords()

	o = day.begin(t, seed)
	for subset := 1; subset < 1<<len(o.Dirs()); subset++ {
		for _, with := range []extras{{}, {leaders: true}, {backup: true}, {leaders: true, backup: true}} {
			with.areOffline = seed%2 == 0
			before := o.logContents()
			commands := o.followBlindly(o.argumentsFor(subset, with))
			if commands == nil {
				continue
			}
			if hidden := o.hiddenByRepairs(before, kept); hidden != nil {
				t.Fatalf("%v\nafter:\n%s", hidden, strings.Join(commands, "\n"))
			}
			o = day.begin(t, seed)
		}
	}
}

// begin writes the damaged cluster, and a backup with the oldest segment of each partition.
func (day badDay) begin(t *testing.T, seed uint64) *operator {
	o := newOperator(t, seed, day.Shape)
	for _, p := range o.Partitions {
		oldest := raw.Files(p.Replicas[0].Path, ".log")[0]
		backup := o.backupOf(p)
		o.check(os.MkdirAll(backup, 0o700))
		if p.Topic != "__transaction_state" { // its only segment has the commit, which came after the backup
			o.check(os.WriteFile(filepath.Join(backup, filepath.Base(oldest)), raw.Read(oldest), 0o600))
		}
	}
	day.happen(o.Day)
	return o
}

// extras are what the operator gives beside some log dirs.
type extras struct {
	leaders, backup bool
	// areOffline means that no partition has a leader. Otherwise the brokers of which no log dir is given are running.
	areOffline bool
}

// argumentsFor takes the log dirs whose bits are set in subset.
func (o *operator) argumentsFor(subset int, with extras) (args []string) {
	for i, dir := range o.Dirs() {
		if subset&(1<<i) != 0 {
			args = append(args, dir)
		}
	}
	isGiven := func(dir string) bool { return slices.Contains(args, dir) }
	if with.leaders {
		isRunning := func(node int32) bool {
			return !with.areOffline && !slices.ContainsFunc(o.Nodes[node-1].Dirs(), isGiven)
		}
		path := filepath.Join(o.work, "leaders")
		o.check(os.WriteFile(path, []byte(terminal.WithSummaries(o.DescribedWhile(isRunning))), 0o600))
		args = append(args, "--leaders", path)
	}
	for _, p := range o.Partitions {
		if with.backup && raw.Files(o.backupOf(p), ".log") != nil {
			args = append(args, "--from="+o.backupOf(p))
		}
	}
	return args
}

func (o *operator) backupOf(p *chaos.Partition) string {
	return filepath.Join(o.work, "backup", p.Name())
}

// withoutUselessBackups leaves out those that status would refuse, because the given log dirs don't have the partition, or because
// a repair has moved it away.
func (o *operator) withoutUselessBackups(args []string) []string {
	isGiven := func(r *chaos.Replica) bool { return slices.Contains(args, filepath.Dir(r.Path)) && raw.Exists(r.Path) }
	return slices.DeleteFunc(slices.Clone(args), func(arg string) bool {
		return slices.ContainsFunc(o.Partitions, func(p *chaos.Partition) bool {
			return arg == "--from="+o.backupOf(p) && !slices.ContainsFunc(p.Replicas, isGiven)
		})
	})
}

// screen has the commands that status shows.
type screen struct {
	Start, Reason, Command string
	AskLeaders             *struct{ IfOnlyBroker string }
	MoreSteps              []struct{ Command string }
}

// screenFor requires that status says what to do unless its answer is yes.
func (o *operator) screenFor(args []string) screen {
	status := append([]string{"status"}, args...)
	out, _ := o.run(slices.Clone(status)...)
	s := lines[screen](o, out, "status")[0]
	if s.Start != "yes" && s.Command == "" && s.AskLeaders == nil {
		var text bytes.Buffer
		cmd.Run(o.Context(), status, cmd.Streams{Out: &text, Err: io.Discard})
		if !strings.Contains(text.String(), "\nnext: ") {
			o.Errorf("%v has no next step:\n%s", args, &text)
		}
	}
	return s
}

// changesFiles reports whether a command writes, and needs nothing from the operator but a directory for the old files.
func changesFiles(command string) bool {
	words := pasted.Words(command)
	needsOperator := func(word string) bool { return word != "OUT" && advice.IsPlaceholder(word) }
	writes := slices.Contains(words, "--apply") || slices.Contains(words, "rebuild-index")
	return writes && !slices.ContainsFunc(words, needsOperator)
}

const mostCommands = 6

// followBlindly returns the commands that it has run.
func (o *operator) followBlindly(args []string) (commands []string) {
	for range mostCommands {
		command := o.screenFor(o.withoutUselessBackups(args)).Command
		if !changesFiles(command) {
			return commands
		}
		commands = append(commands, command)
		o.runAdvised(pasted.Words(command))
	}
	o.Fatalf("the advice doesn't end:\n%s", strings.Join(commands, "\n"))
	return nil
}

// reachYes gives status all log dirs, and takes the choice for an operator who has nothing else if there is no command.
func (o *operator) reachYes() {
	for range mostCommands {
		s := o.screenFor(o.Dirs())
		if s.Start == "yes" {
			return
		}
		shown := []string{s.Command, cmp.Or(s.AskLeaders, &struct{ IfOnlyBroker string }{}).IfOnlyBroker}
		for _, step := range s.MoreSteps {
			shown = append(shown, step.Command)
		}
		i := slices.IndexFunc(shown, changesFiles)
		if i < 0 {
			o.Fatalf("no command on the screen makes progress: %+v", s)
		}
		o.runAdvised(pasted.Words(shown[i]))
	}
	o.Fatal("the advice doesn't end")
}

// committedRecords returns the offsets that read_committed consumers get from some replica, by the name of the partition.
func (o *operator) committedRecords() map[string][]int64 {
	committed := map[string][]int64{}
	for _, p := range o.Partitions {
		for _, r := range p.Replicas {
			for _, record := range p.Load(r.Path).Committed {
				committed[p.Name()] = append(committed[p.Name()], record.Offset)
			}
		}
		committed[p.Name()] = slices.Compact(slices.Sorted(slices.Values(committed[p.Name()])))
	}
	return committed
}

// logContents returns the bytes of the logs of each replica, by its path.
func (o *operator) logContents() map[string]string {
	contents := map[string]string{}
	for _, p := range o.Partitions {
		for _, r := range p.Replicas {
			for _, log := range raw.Files(r.Path, ".log") {
				contents[r.Path] += string(raw.Read(log))
			}
		}
	}
	return contents
}

// hiddenByRepairs describes the kept records that a replica skips or aborts, if its logs have changed.
func (o *operator) hiddenByRepairs(before map[string]string, kept map[string][]int64) (faults []string) {
	after := o.logContents()
	for _, p := range o.Partitions {
		for _, r := range p.Replicas {
			if after[r.Path] == before[r.Path] {
				continue
			}
			log := p.Load(r.Path)
			if hidden := slices.DeleteFunc(slices.Clone(kept[p.Name()]), func(offset int64) bool { return !log.Hides(offset) }); len(hidden) > 0 {
				faults = append(faults, fmt.Sprintf("%s hides the offsets %v", r.Path, hidden))
			}
		}
	}
	return faults
}
