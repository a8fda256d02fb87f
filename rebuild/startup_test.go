package rebuild_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// worseStartupsOf lists the comparisons of the plans, with {Loads LogEnd LostRecords} before and after.
func worseStartupsOf(plans []*rebuild.Plan) string {
	var all []string
	for _, plan := range plans {
		if worse := plan.WorseStartup; worse != nil {
			all = append(all, fmt.Sprintf("%d: %v to %v", plan.BaseOffset, worse.Before, worse.After))
		}
	}
	return strings.Join(all, ", ")
}

func (b broker) crashAt(recoveryPoint int64) {
	b.crash()
	entry := batchtest.TopicPartitionOffset{Topic: "t", Offset: recoveryPoint}
	b.write(b.root+"/recovery-point-offset-checkpoint", batchtest.OffsetCheckpoint(entry))
}

func TestARebuildComparesStartupWithAPlainStart(t *testing.T) {
	for _, c := range []struct {
		name, drawing string
		change        func(broker)
		want          string
	}{
		{"zeros after a closed log, and a crash", "a|aa|aaa", func(b broker) { b.addZeros(1); b.remove("*01.index"); b.crash() },
			"1: {true 6 0} to {true 3 3}"},
		{"a torn closed log, and a crash", "aaa|aa", func(b broker) { b.tearBefore(0, 2); b.remove("*00.index"); b.crash() },
			"0: {true 5 0} to {true 2 2}"},
		{"a zeroed .txnindex, and a crash", "a|A-a|aa", func(b broker) { b.breakChecksum(1); b.write(b.file(1, ".txnindex"), make([]byte, 34)); b.crash() },
			"1: {true 6 1} to {true 3 3}"},
		{"records that are saved elsewhere", "aaaa|aa|a", func(b broker) { b.breakFirstChecksum(0); b.addZeros(1); b.remove("*.index"); b.crashAt(4) },
			"0: {true 7 4} to {true 6 1}"},
		{"zeros after the newest log", "a|aa", func(b broker) { b.addZeros(1); b.remove("*01.index") },
			"1: {true 3 0} to {false 0 0}"},
		{"records past a wrong log end", "a|A-aaaa", func(b broker) { b.tearBefore(1, 3); b.write(b.file(1, ".txnindex"), make([]byte, 34)) },
			"1: {true 4 0} to {true 1 3}"},
		{"damage below the recovery point", "aaa|aa", func(b broker) { b.tearBefore(0, 2); b.remove("*00.index"); b.crashAt(3) }, ""},
		{"damage after a clean shutdown", "aaa|aa", func(b broker) { b.breakFirstChecksum(0); b.remove("*00.index") }, ""},
		{"a loss with any indexes", "aaa|aa", func(b broker) { b.breakChecksum(0); b.remove("*00.timeindex"); b.crash() }, ""},
		{"a failure with any indexes", "a|aa", func(b broker) { b.addZeros(1); b.remove("*01.timeindex") }, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := draw(t, c.drawing)
			c.change(b)
			refused := b.plans(rebuild.Options{OnlyDamaged: true})
			doesHarm := slices.ContainsFunc(refused, func(plan *rebuild.Plan) bool { return plan.PrefixDoesHarm })
			if got := worseStartupsOf(refused); got != "" || doesHarm != (c.want != "") {
				t.Errorf("without Prefix: got %q, and PrefixDoesHarm is %t", got, doesHarm)
			}
			for _, inPlace := range []bool{false, true} {
				plans := b.mustRebuild(rebuild.Options{OnlyDamaged: true, Prefix: true, InPlace: inPlace})
				if got := worseStartupsOf(plans); got != c.want {
					t.Errorf("in place %t: got %q, want %q", inPlace, got, c.want)
				}
			}
		})
	}
}

func TestOnlyARefusedSegmentWarnsAgainstPrefix(t *testing.T) {
	b := draw(t, "aa|aaa")
	b.addZeros(0)
	b.remove("*00.index")
	b.breakChecksum(1)
	b.crash()
	plans := b.plans(rebuild.Options{OnlyDamaged: true})
	if refused, spared := plans[0], plans[1]; !refused.PrefixDoesHarm || !spared.Spared || spared.PrefixDoesHarm {
		t.Errorf("got %+v and %+v", refused, spared)
	}
}

func TestTheStartupOfACopyIsNotCompared(t *testing.T) {
	b := draw(t, "aa|a")
	b.addZeros(0)
	b.remove("*00.index")
	if got := worseStartupsOf(b.mustRebuild(rebuild.Options{Prefix: true}, b.copied())); got != "" {
		t.Errorf("got %q", got)
	}
}
