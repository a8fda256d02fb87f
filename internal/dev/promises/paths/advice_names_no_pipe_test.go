//go:build unix

package paths

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

// However the answer of the cluster is given, no advice names a path that is gone by then.
func TestLeadersFromAPipeOrWithoutTheFlag(t *testing.T) {
	const leaders = "Topic: eight PartitionCount: 1 ReplicationFactor: 2 Configs: \nTopic: eight Partition: 0 Leader: 2 Replicas: 1,2 Isr: 2\n"
	t.Chdir(t.TempDir())
	if err := fixture.CopyTo("data/eight-0", "kafka-4.4.0/closed/eight-0"); err != nil {
		t.Fatal(err)
	}
	filetest.Put(t, "data/replication-offset-checkpoint", []byte("garbage"))
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	fmt.Fprint(w, leaders)
	w.Close()
	var out strings.Builder
	cmd.Run(t.Context(), []string{"status", "--leaders", fmt.Sprint("/dev/fd/", r.Fd()), "data"}, cmd.Streams{Out: &out, Err: &out})
	if said := out.String(); strings.Contains(said, "/dev/fd") || !strings.Contains(said, "--leaders topics.txt data") {
		t.Error(said)
	}

	filetest.Put(t, "topics.txt", []byte(leaders))
	for _, command := range []string{"status", "repair"} {
		if exit, notes := outcomeOf(t, command+" data topics.txt"); exit != 2 || !strings.Contains(notes, "give it with --leaders") {
			t.Errorf("%s: exit %d: %s", command, exit, notes)
		}
	}
}
