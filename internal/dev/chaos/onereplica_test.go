package chaos_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/pasted"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/dev/terminal"
)

// role is what the damaged replica is to its partition at the next startup.
type role string

const (
	follower    role = "follower" // the other brokers run, and one of them leads
	leader      role = "leader"   // all brokers are stopped, and the replica may be elected
	onlyReplica role = "only-replica"
)

// accident is a day on which one replica has several faults.
type accident struct {
	role  role
	clean bool
	seed  uint64
}

// evidence is what the operator adds to the log dirs. Both files are true.
type evidence struct{ config, leaders bool }

func (a accident) evidence() []evidence {
	if a.role == leader { // no running broker can name the leaders
		return []evidence{{}, {config: true}}
	}
	return []evidence{{}, {config: true}, {leaders: true}, {config: true, leaders: true}}
}

func TestSeveralFaultsInOneReplica(t *testing.T) { eachAccident(t, 0, 2) }

// eachAccident tries so many seeds from first on, in each role and after each kind of shutdown.
func eachAccident(t *testing.T, first, seeds uint64) {
	for i, role := range []role{follower, leader, onlyReplica} {
		for k, shutdown := range []string{"clean", "crash"} {
			for seed := range fixture.Seeds(t, seeds) {
				a := accident{role: role, clean: shutdown == "clean", seed: uint64(2*i+k)<<32 | (first + seed)}
				t.Run(fmt.Sprint(role, "/", shutdown, "/", first+seed), a.check)
			}
		}
	}
}

// check requires that the advice ends in a right yes with each kind of evidence, so that none of it is ever a dead end.
// Only the operator of a follower may be stopped, by the question who leads.
func (a accident) check(t *testing.T) {
	for _, given := range a.evidence() {
		t.Run(fmt.Sprintf("config=%t,leaders=%t", given.config, given.leaders), func(t *testing.T) {
			o, p, r := a.happen(t)
			mayAskLeaders := a.role == follower && !given.leaders
			if o.followAdvice(o.arguments(a.role, r, given), mayAskLeaders) {
				o.check(a.judge(p, r))
			}
		})
	}
}

func (a accident) happen(t *testing.T) (*operator, *chaos.Partition, *chaos.Replica) {
	o := newOperator(t, a.seed, chaos.Shape{Quorum: true, Purged: a.seed%3 == 1, OneReplica: a.role == onlyReplica})
	o.StopAll(a.clean)
	p := o.Partitions[min(1, a.seed%4)] // most have transactions
	o.HurtOne(p.Replicas[0])
	return o, p, p.Replicas[0]
}

// arguments returns what the operator gives to each command.
func (o *operator) arguments(role role, r *chaos.Replica, given evidence) []string {
	node := o.Nodes[r.Node()-1]
	args := node.Dirs()
	if role == leader {
		args = o.Dirs()
	}
	addFile := func(flag, content string) {
		path := filepath.Join(o.work, strings.TrimPrefix(flag, "--"))
		o.check(os.WriteFile(path, []byte(content), 0o600))
		args = append(args, flag, path)
	}
	if given.config {
		addFile("--config", o.Config(node))
	}
	if given.leaders {
		addFile("--leaders", terminal.WithSummaries(o.Described(node)))
	}
	return args
}

// followAdvice runs the commands that status advises, and makes the decisions that it leaves, until the broker may start. It
// returns false if status asks who leads instead.
func (o *operator) followAdvice(args []string, mayAskLeaders bool) bool {
	type answer struct {
		Start, Reason, Command string
		AskLeaders             *struct{ Command string }
	}
	const mostRounds = 5
	for round := range mostRounds {
		out, _ := o.run(append([]string{"status"}, args...)...)
		status := lines[answer](o, out, "status")[0]
		o.Logf("start? %s: %s\nnext: %s", status.Start, status.Reason, status.Command)
		words := pasted.Words(status.Command)
		switch {
		case status.Start == "yes":
			return true
		case mayAskLeaders && status.AskLeaders != nil:
			return false
		case slices.Contains(words, "--apply"), slices.Contains(words, "rebuild-index"):
			if i := slices.Index(words, "OUT"); i >= 0 {
				words[i] = filepath.Join(o.work, fmt.Sprint("out", round))
			}
			o.run(words[1:]...)
		default:
			left := o.apply(args...)
			for o.decide(left) {
				left = o.apply(args...)
			}
			o.decided = nil
			// Without leader epochs, only the operator knows that records were purged, and is then told to start the broker.
			if len(left) == 1 && left[0].Kind == "log-start" && o.Purged {
				return true
			}
			if left != nil {
				o.Fatal("a dead end: ", left)
			}
		}
	}
	o.Fatal("the advice doesn't end")
	return false
}

// judge returns how the files that startup keeps would harm a client, once the replica leads.
func (a accident) judge(p *chaos.Partition, r *chaos.Replica) error {
	log := p.Load(r.Path)
	start, end := log.Bounds()
	switch {
	case a.role != follower && end < p.End():
		return fmt.Errorf("%s reuses the offsets from %d to %d", r.Path, end, p.End()-1)
	case !raw.Exists(r.Path), log.End() < start: // the broker begins with an empty log
		return nil
	}
	allow := chaos.Leeway{Assumed: !p.Whole()}
	if a.role == follower {
		allow.Follows = r
	}
	return errors.Join(p.Judge(r.Path, allow), p.JudgeClients(r.Path, a.role == follower))
}
