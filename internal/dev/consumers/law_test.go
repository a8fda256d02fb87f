package consumers

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/exits"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// line has the keys of the JSON lines that the laws need.
type line struct {
	Type, Code, State, File, Start, Reason, Command string
	ProducerID, FirstOffset, LastStableOffset       int64
	BlockedBy                                       *int64
	ExpiredEarly                                    struct{ Records int64 }
	Hanging, Findings                               []line
}

// run returns the lines of one type that a command prints for the log dir.
func (b *broker) run(kind string, args ...string) (lines []line) {
	b.Helper()
	var out, errs bytes.Buffer
	if args[0] == "status" || args[0] == "repair" { // with ZooKeeper, no file shows that a torn log has no other replica
		args = append(args, "--assume-complete", "t-0")
	}
	args = append(args, "--format", "json", b.dir)
	if exit := cmd.Run(b.Context(), args, cmd.Streams{Out: &out, Err: &errs}); !exits.HasAnswered(exit, out.Bytes()) {
		b.Fatalf("%s: exit %d: %s", args, exit, &errs)
	}
	for text := range bytes.Lines(out.Bytes()) {
		var l line
		// Some keys have another type in other kinds of line.
		if err := json.Unmarshal(text, &l); err != nil && !errors.As(err, new(*json.UnmarshalTypeError)) {
			b.Fatalf("%v: %s", err, text)
		}
		if l.Type == kind {
			lines = append(lines, l)
		}
	}
	return lines
}

func (b *broker) status(depth string) line { return b.run("status", "status", depth)[0] }
func (b *broker) transactions() line       { return b.run("transactions-summary", "transactions")[0] }

// harmsConsumers reports whether the broker, according to the command transactions, waits for
// other producers after startup than those that really are in a transaction.
func (b *broker) harmsConsumers(f fault) bool {
	var waitsFor, want []int64
	for _, l := range slices.Concat(b.run("ghost", "transactions"), b.run("transaction", "transactions")) {
		if l.Type == "ghost" || l.State == "open" {
			waitsFor = append(waitsFor, l.ProducerID)
		}
	}
	if !f.purged {
		want = slices.Sorted(maps.Keys(b.open))
	}
	slices.Sort(waitsFor)
	return !slices.Equal(slices.Compact(waitsFor), want)
}

// checkGhosts checks that all commands name the same ghosts, and reports whether there are any.
func (b *broker) checkGhosts(f fault) bool {
	ghosts := b.run("ghost", "transactions")
	isOther := func(l line) bool { return l.Code != "transaction-ghost" }
	sameFile := func(x, y line) bool { return x.File == y.File }
	for command, findings := range map[string][]line{
		"sanity-check": b.run("finding", "sanity-check"),
		"recovery":     b.run("recovery-summary", "recovery")[0].Findings,
	} {
		if findings = slices.DeleteFunc(findings, isOther); !slices.EqualFunc(findings, ghosts, sameFile) {
			b.Errorf("transactions has the ghosts %+v, but %s has %+v", ghosts, command, findings)
		}
	}
	if len(ghosts) == 0 {
		return false
	}
	if summary := b.transactions(); f.compacted && summary.LastStableOffset < b.lastStable() {
		blocker := func(l line) bool {
			return l.ProducerID == *summary.BlockedBy && (l.Type == "ghost" || l.State == "open")
		}
		blocking := slices.Concat(ghosts, b.run("transaction", "transactions"))
		if i := slices.IndexFunc(blocking, blocker); i < 0 || blocking[i].FirstOffset > summary.LastStableOffset {
			b.Errorf("producer %d doesn't hold back offset %d", *summary.BlockedBy, summary.LastStableOffset)
		}
	}
	return true
}

// checkVerdict checks that status names every harm, and raises no alarm about Kafka's own harmless files.
func (b *broker) checkVerdict(f fault, harm bool) {
	depths := []string{"--full"}
	if f.compacted || f.purged { // a quick check can't see inside closed logs
		depths = append(depths, "--quick")
	}
	for _, depth := range depths {
		verdict := b.status(depth)
		alarm := verdict.Start != "yes" || len(verdict.Hanging) > 0
		byKafka := f.changeSnapshot == nil || f.purged
		if harm && !alarm || !harm && alarm && byKafka {
			b.Errorf("status %s: harm to consumers is %t, but the verdict is %+v", depth, harm, verdict)
		}
	}
}

// checkRepair checks that one repair ends the harm. Only a running broker can abort a transaction
// that recovery opens again at an emptied batch, so status must go on naming that one.
func (b *broker) checkRepair(f fault) {
	b.run("", "repair", "--apply", "--keep-in", filepath.Join(b.TempDir(), "kept"))
	verdict := b.status("--full")
	if verdict.Start != "yes" {
		b.Errorf("after the repair: %+v", verdict)
	}
	if left := slices.Concat(b.run("repair-step", "repair"), b.run("ghost", "transactions")); len(left) > 0 {
		b.Errorf("after the repair: %+v", left)
	}
	if harm := b.harmsConsumers(f); harm != (len(verdict.Hanging) > 0) {
		b.Errorf("after the repair, harm to consumers is %t, but the verdict is %+v", harm, verdict)
	}
}

// A replay of the whole log meets emptied batches whose markers the cleaner has removed.
func TestRebuiltSnapshotsOpenNoFinishedTransaction(t *testing.T) {
	for seed := range fixture.Seeds(t, 40) {
		b, f := newBroker(t, seed), fault{compacted: true}
		b.write(f)
		b.run("", "rebuild-index", "--all", "--kinds", "snapshot", "--in-place")
		if b.harmsConsumers(f) {
			t.Errorf("seed %d: %+v, but the open transactions are %v", seed, b.transactions(), b.open)
		}
	}
}
