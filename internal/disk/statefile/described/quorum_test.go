package described_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/statefile/described"
)

const (
	quorumHeader = "NodeId\tLogEndOffset\tLag\tLastFetchTimestamp\tLastCaughtUpTimestamp\tStatus  \t\n"
	quorumRows   = "2 90 0 60000 60000 Leader\n1 -1 91 -1 -1 Follower\n3 89 1 59900 59400 Follower\n4 5 85 59900 100 Follower\n9 90 0 59900 59900 Observer\n"
)

func TestQuorumShowsWhoRunsAndWhoHasCaughtUp(t *testing.T) {
	q, err := described.ReadQuorum(strings.NewReader("$ kafka-metadata-quorum.sh\r\n" + quorumHeader + quorumRows + "$ \n"))
	if err != nil {
		t.Fatal(err)
	}
	if got := q.CaughtUp(); !slices.Equal(got, []int32{2, 3}) || len(q.Voters) != 4 {
		t.Errorf("%v of %v have caught up", got, q.Voters)
	}
	for node, want := range map[int32]bool{1: false, 2: true, 4: true, 5: false, 9: true} {
		if q.Runs(node) != want {
			t.Errorf("node %d runs: want %t", node, want)
		}
	}
}

func TestQuorumRefusesWhatItCannotTrust(t *testing.T) {
	for want, output := range map[string]string{
		"no leader":        "ClusterId: x\nLeaderId: 2\n",
		"--human-readable": quorumHeader + "2 90 0 3 ms ago 3 ms ago Leader\n",
		"whole output":     quorumHeader + "2 90 0 60000 60000 Leader\n3 89 1 599",
		"the status":       quorumHeader + "2 90 0 60000 60000 Lead",
		"second table":     quorumHeader + quorumRows + quorumHeader,
		"listed twice":     quorumHeader + quorumRows + quorumRows,
		"not a number":     quorumHeader + "2 90 0 now now Leader\n",
		"is missing":       "NodeId Status\n2 Leader\n",
		"limit of 4 MiB":   quorumHeader + quorumRows + strings.Repeat("\n", 5<<20),
	} {
		if _, err := described.ReadQuorum(strings.NewReader(output)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// docker compose puts the name of a container before each line, and the rows may come from another one than the header.
func TestQuorumWithAnotherPrefixOnItsRows(t *testing.T) {
	const leader = "2 90 0 60000 60000 Leader\n"
	for _, c := range []struct {
		output   string
		isIntact bool
	}{
		{"kafka-a | " + quorumHeader + "kafka-b | " + leader, true},
		{"kafka-a | " + quorumHeader + "kafka-b | " + leader + "kafka-b | only 1 of these lines is complete\n", true},
		{"kafka-a | " + quorumHeader + "kafka-b | " + leader + "kafka-a | 3 89 1 59900 59400 Follower and more\n", false},
		{"kafka-a | " + quorumHeader + "kafka-b | " + leader + "kafka-a | 59400 Follower\n", false},
		{quorumHeader + "7 " + leader, false},
	} {
		q, err := described.ReadQuorum(strings.NewReader(c.output))
		if (err == nil) != c.isIntact || c.isIntact && q.Leader.Node != 2 {
			t.Errorf("%q: got %+v (%v)", c.output, q, err)
		}
	}
}
