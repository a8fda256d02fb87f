package chaos_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/exits"
	"github.com/kafsck/kafsck/internal/dev/failure"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/pasted"
)

// operator types commands on a bad day.
type operator struct {
	*testing.T
	*chaos.Day
	work    string   // a directory outside of the cluster
	kept    []string // of the repairs so far
	decided []string // flags
	// asked are all decisions that a repair has left to the operator.
	asked []decision
}

type decision struct {
	Type, Kind, Code, Path, Message string
	Choices                         []struct{ Message, Command string }
	LogStarts                       []struct{ Partition string }
	Fetch                           []struct {
		BrokerID int32
		Path     string
	}
}

func (d decision) String() string { return d.Kind + ": " + d.Path + ": " + d.Message }

func (d decision) about(p *chaos.Partition) bool { return strings.Contains(d.Path, p.Name()) }

func newOperator(t *testing.T, seed uint64, shape chaos.Shape) *operator {
	failure.Seed(t, seed)
	work := chaos.TempDir(t)
	o := &operator{T: t, Day: chaos.New(t, filepath.Join(work, "cluster"), seed, shape), work: work}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("faults:\n%s\ndecided: %v", strings.Join(o.Faults, "\n"), o.decided)
		}
	})
	return o
}

func (o *operator) check(err error) {
	if o.Helper(); err != nil {
		o.Fatal(err)
	}
}

// run runs a command that must do its work, whatever it finds.
func (o *operator) run(args ...string) (stdout []byte, exit int) {
	o.Helper()
	var out, errs bytes.Buffer
	if exit = cmd.Run(o.Context(), append(args, "--format", "json"), cmd.Streams{Out: &out, Err: &errs}); !exits.HasAnswered(exit, out.Bytes()) {
		o.Fatalf("%s: exit %d: %s", args[:2], exit, &errs)
	}
	if err := pasted.Check(out.Bytes()); err != nil {
		o.Errorf("%s advises a command that can't be pasted: %v", args[0], err)
	}
	return out.Bytes(), exit
}

// apply repairs, lets lagging replicas catch up if that is advised, and returns the decisions
// that are left.
func (o *operator) apply(args ...string) (left []decision) {
	o.Helper()
	keep := filepath.Join(o.work, fmt.Sprint("kept", len(o.kept)))
	var preview []byte
	if isFirstRepair := o.kept == nil; isFirstRepair {
		preview, _ = o.run(slices.Concat([]string{"repair"}, o.decided, args)...)
	}
	out, _ := o.run(slices.Concat([]string{"repair", "--apply", "--keep-in", keep}, o.decided, args)...)
	o.requireSteps(preview, out)
	o.kept = append(o.kept, keep)
	before := len(o.decided)
	for _, summary := range lines[struct{ CatchUpCommand string }](o, out, "repair-summary") {
		for _, found := range catchUpFlag.FindAllStringSubmatch(summary.CatchUpCommand, -1) {
			if flag := "--catch-up=" + found[1]; !slices.Contains(o.decided, flag) {
				o.decided = append(o.decided, flag)
			}
		}
	}
	if len(o.decided) > before {
		return o.apply(args...)
	}
	for line := range bytes.Lines(out) {
		var d decision
		if o.check(json.Unmarshal(line, &d)); d.Type == "repair-decision" && d.Code != "retention-due" {
			left = append(left, d)
		}
	}
	o.asked = append(o.asked, left...)
	return left
}

// requireSteps requires that a repair has taken the steps of its preview, unless the check of its new files has refused
// them. A later round may add more.
func (o *operator) requireSteps(preview, applied []byte) {
	o.Helper()
	type step struct {
		Kind, Path string
		Files      []string
	}
	isRefusal := func(d decision) bool { return d.Kind == "check-failed" }
	if slices.ContainsFunc(lines[decision](o, applied, "repair-decision"), isRefusal) {
		return
	}
	taken := lines[step](o, applied, "repair-step")
	for _, want := range lines[step](o, preview, "repair-step") {
		isSame := func(got step) bool {
			return got.Kind == want.Kind && got.Path == want.Path && slices.Equal(got.Files, want.Files)
		}
		if !slices.ContainsFunc(taken, isSame) {
			o.Errorf("the preview has the step %v, but the repair only %v", want, taken)
		}
	}
}

var (
	abortFlag   = regexp.MustCompile(`--abort '?(\S+:(\d+))`)
	catchUpFlag = regexp.MustCompile(`--catch-up '?([^\s']+)`)
	preferFlag  = regexp.MustCompile(`.*--prefer '?([^\s']+)`)
)

// soundCopy returns the choice that names a replica which is in sync and intact, or "".
func soundCopy(p *chaos.Partition, d decision) string {
	for _, r := range p.Replicas {
		for _, c := range d.Choices {
			if found := preferFlag.FindStringSubmatch(c.Command); found != nil && r.InSync && !r.Hurt && strings.HasSuffix(c.Message, fmt.Sprint("broker ", r.Node())) {
				return found[1]
			}
		}
	}
	return ""
}

// decide gives up what is lost, and tells the truth about transactions and copies.
// It reports whether
// there was anything new to decide.
func (o *operator) decide(left []decision) bool {
	before := len(o.decided)
	add := func(flag, value string) {
		if !slices.Contains(o.decided, value) {
			o.decided = append(o.decided, flag, value)
		}
	}
	for _, d := range left {
		i := slices.IndexFunc(o.Partitions, d.about)
		switch {
		case d.Kind == "lost-log-start":
			for _, start := range d.LogStarts { // no fault lets the epochs begin anew
				if flag := "--accept-log-start=" + start.Partition; !slices.Contains(o.decided, flag) {
					o.decided = append(o.decided, flag)
				}
			}
		case i < 0:
		case d.Kind == "lost-records" || d.Kind == "unseen-replica" || d.Kind == "conflict" && o.Diverged && strings.Contains(fmt.Sprint(d.Choices), "--accept-loss"):
			add("--accept-loss", o.Partitions[i].Name())
		case d.Kind == "compaction":
			if sound := soundCopy(o.Partitions[i], d); sound != "" {
				add("--prefer", sound)
			}
		case d.Kind == "transaction":
			for _, found := range abortFlag.FindAllStringSubmatch(d.Choices[0].Command, -1) {
				if offset, _ := strconv.ParseInt(found[2], 10, 64); o.Partitions[i].Aborted(offset) {
					add("--abort", found[1])
				} else {
					add("--commit", found[1])
				}
			}
		}
	}
	return len(o.decided) > before
}

// repairTogether has all log dirs on one machine.
func (o *operator) repairTogether() []decision {
	for {
		if left := o.apply(o.Dirs()...); !o.decide(left) {
			return left
		}
	}
}

// repairApart goes from machine to machine until nothing changes. Each gets only the
// digests of the others, and the segments that it asks for.
func (o *operator) repairApart() (left []decision) {
	for range 4 {
		before := o.state()
		left = nil
		for _, n := range o.Nodes {
			left = append(left, o.repairOn(n)...)
		}
		if fixture.DiffTrees(before, o.state()) == nil {
			return left
		}
	}
	o.Fatal("the repairs don't end")
	return nil
}

func (o *operator) repairOn(here *chaos.Node) (left []decision) {
	visit, err := os.MkdirTemp(o.work, "visit")
	o.check(err)
	args := here.Dirs()
	for _, n := range o.Nodes {
		if n == here {
			continue
		}
		digest := filepath.Join(visit, fmt.Sprint(n.ID, ".kfd"))
		o.run(append([]string{"scrub", "--digest", digest}, n.Dirs()...)...)
		args = append(args, digest)
		for _, dir := range n.Dirs() {
			o.check(os.Rename(dir, dir+".away"))
			defer func() { o.check(os.Rename(dir+".away", dir)) }()
		}
	}
	fetched := filepath.Join(visit, "fetched")
	o.decided = nil
	for {
		left = o.apply(args...)
		if got := o.fetch(left, fetched); got && !slices.Contains(args, fetched) {
			args = append(args, "--from", fetched)
		} else if !got && !o.decide(left) {
			return left
		}
	}
}

// fetch copies the files that decisions name, and reports whether one was new.
func (o *operator) fetch(left []decision, into string) (got bool) {
	for _, d := range left {
		for _, f := range d.Fetch {
			partition, name := filepath.Dir(f.Path), filepath.Base(f.Path)
			data, err := os.ReadFile(filepath.Join(filepath.Dir(partition)+".away", filepath.Base(partition), name))
			o.check(err)
			to := filepath.Join(into, fmt.Sprint(f.BrokerID), filepath.Base(partition), name)
			if _, err := os.Stat(to); err != nil {
				o.check(errors.Join(os.MkdirAll(filepath.Dir(to), 0o700), os.WriteFile(to, data, 0o600)))
				got = true
			}
		}
	}
	return got
}

// undo takes back all repairs, the last first.
func (o *operator) undo() {
	o.Helper()
	for _, keep := range slices.Backward(o.kept) {
		if entries, _ := os.ReadDir(keep); len(entries) > 0 {
			o.run("repair", "--undo", keep)
		}
	}
	o.kept = nil
}

// state returns the names, modes and bytes of all files of the cluster.
func (o *operator) state() map[string]string {
	state := map[string]string{}
	o.check(filepath.Walk(o.Root, func(path string, info os.FileInfo, err error) error {
		if err == nil && info.Name() != ".lock" {
			data, _ := os.ReadFile(path) // none for a directory
			state[path] = fmt.Sprint(info.Mode(), len(data), crc32.ChecksumIEEE(data))
		}
		return err
	}))
	return state
}

func (o *operator) requireState(want map[string]string, when string) {
	o.Helper()
	if differences := fixture.DiffTrees(want, o.state()); differences != nil {
		o.Fatalf("%s: %v", when, differences[:min(3, len(differences))])
	}
}
