package described

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/terminal"
)

var answers = map[string]string{
	"current": current +
		"Topic: Other-1\tTopicId: SYsJQABrRcyCUJmaudNvzQ\tPartitionCount: 1\tReplicationFactor: 3\tConfigs: retention.ms=1,unclean.leader.election.enable=true\n" +
		"\tTopic: Other-1\tPartition: 0\tLeader: none\tReplicas: 21,12,1\tIsr: \tElr: 21,12\tLastKnownElr: 1,12\n",
	"without eligible replicas": "Topic: a\tPartitionCount: 2\tReplicationFactor: 3\tConfigs: \n" +
		"\tTopic: a\tPartition: 0\tLeader: 2\tReplicas: 1,2,31\tIsr: 2,31,1\n" +
		"\tTopic: a\tPartition: 1\tLeader: 2\tReplicas: 1,2,31\tIsr: 2,1,31\n",
	"with ZooKeeper": "\tTopic: a\tPartition: 0\tLeader: 2\tReplicas: 1,2,3\tIsr: 2,3,1\tElr: N/A\tLastKnownElr: N/A\n",
	"filtered":       "\tTopic: pair\tPartition: 0\tLeader: none\tReplicas: 1,2\tIsr: \tElr: 1\tLastKnownElr: 1\n",
}

// Whatever is read of a changed answer is true, and a topic counts as whole only if it is.
func TestAPartSaysNothingElseThanTheWhole(t *testing.T) {
	for name, answer := range answers {
		whole := mustRead(t, answer)
		for how, changed := range terminal.Parts(answer) {
			part, err := Read(strings.NewReader(changed))
			if err != nil {
				continue
			}
			if lie := untrue(part, whole); lie != "" {
				t.Errorf("%s, %s: %s\n%s", name, how, lie, changed)
			}
		}
	}
}

func untrue(part, whole *Cluster) string {
	for name, topic := range part.Topics {
		want := whole.Topics[name]
		if want == nil {
			return "topic " + name
		}
		if topic.Complete() && !cmp.Equal(topic.Configs, want.Configs) {
			return fmt.Sprint("settings ", topic.Configs)
		}
		if topic.Complete() && len(topic.Partitions) != len(want.Partitions) {
			return "a missing row of " + name
		}
		for number, p := range topic.Partitions {
			w := want.Partitions[number]
			sameLeaders := w != nil && p.Leader == w.Leader && slices.Equal(p.Replicas, w.Replicas) && slices.Equal(p.ISR, w.ISR)
			if !sameLeaders || !p.ELRUnknown && !cmp.Equal(p, w) {
				return fmt.Sprintf("%+v %+v", p, p.Lists)
			}
		}
	}
	return ""
}

func TestWrappedRowsAreJoined(t *testing.T) {
	for name, answer := range answers {
		whole := mustRead(t, answer)
		for width := 40; width < 160; width++ {
			folded := terminal.Fold(answer, width)
			for _, wrapped := range []string{folded, terminal.WrapWords(answer, width), terminal.Prefix("> ", folded)} {
				got, err := Read(strings.NewReader(wrapped))
				if err != nil || !cmp.Equal(got, whole) {
					t.Fatalf("%s at %d columns: %v %s\n%s", name, width, err, cmp.Diff(whole, got), wrapped)
				}
			}
		}
	}
}

func TestWhatAnAnswerCovers(t *testing.T) {
	lines := strings.SplitAfter(answers["current"], "\n")
	type covers struct {
		Cut        bool
		Incomplete []string
	}
	for output, want := range map[string]covers{
		answers["current"]:                    {},
		answers["filtered"]:                   {Incomplete: []string{"pair"}},
		lines[0] + lines[1]:                   {Incomplete: []string{"orders"}},
		current + lines[4]:                    {Incomplete: []string{"Other-1"}},
		current + lines[3][:20]:               {Cut: true},
		current + "Connection to a closed.\n": {},
	} {
		c := mustRead(t, output)
		if diff := cmp.Diff(want, covers{c.Cut, c.Incomplete()}); diff != "" {
			t.Errorf("%s%s", output, diff)
		}
	}
}

const voters = "NodeId\tDirectoryId           \tLogEndOffset\tLag\tLastFetchTimestamp\tLastCaughtUpTimestamp\tStatus  \t\n" +
	"2     \tAAAAAAAAAAAAAAAAAAAAAA\t9000        \t0  \t4000000060000     \t4000000060000        \tLeader  \t\n" +
	"11    \tAAAAAAAAAAAAAAAAAAAAAA\t8880        \t120\t4000000000000     \t4000000000000        \tFollower\t\n" +
	"3     \tAAAAAAAAAAAAAAAAAAAAAA\t8999        \t1  \t4000000059900     \t4000000059400        \tFollower\t\n"

func TestAPartOfTheQuorumHasOnlyTrueRows(t *testing.T) {
	whole, err := ReadQuorum(strings.NewReader(voters))
	if err != nil {
		t.Fatal(err)
	}
	for how, changed := range terminal.Parts(voters) {
		part, err := ReadQuorum(strings.NewReader(changed))
		isWrapped := strings.Contains(how, "columns")
		switch {
		case err != nil && isWrapped && !strings.Contains(err.Error(), "wrapped"):
			t.Errorf("%s: %v", how, err)
		case err != nil:
		case isWrapped && !cmp.Equal(part, whole), slices.ContainsFunc(part.Voters, func(m Member) bool { return !slices.Contains(whole.Voters, m) }):
			t.Errorf("%s: %+v", how, part)
		}
	}
	for _, prefix := range []string{"> ", ">", "kafka-2  | ", "2026-12-26T10:00:00.123456789Z ", "\x1b[36mkafka |\x1b[0m "} {
		if got, err := ReadQuorum(strings.NewReader(terminal.Prefix(prefix, voters))); err != nil || !cmp.Equal(got, whole) {
			t.Errorf("after %q: %+v, %v", prefix, got, err)
		}
	}
}

func BenchmarkRead(b *testing.B) {
	for _, count := range []int{100_000, 1_000_000} {
		var output strings.Builder
		for i := range count {
			fmt.Fprintf(&output, "\tTopic: t%d\tPartition: %d\tLeader: 1\tReplicas: 1,2,3\tIsr: 1,2\tElr: \tLastKnownElr: \n", i/100, i%100)
		}
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			for b.Loop() {
				if _, err := Read(strings.NewReader(output.String())); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
