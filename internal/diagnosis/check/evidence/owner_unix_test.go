//go:build unix

package evidence_test

import (
	"fmt"
	"io/fs"
	"os"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// kafka is a user and a group that owns no real file of the test.
const kafka = 54321

func chmod(name string, mode fs.FileMode) Change {
	return Do(func(c *Cluster) { c.Must(os.Chmod(c.Path(name), mode)) })
}

// openToAll lets anybody use the log dir and all its files.
var openToAll = Do(func(c *Cluster) {
	c.Must(fs.WalkDir(os.DirFS(c.Path(".")), ".", func(name string, _ fs.DirEntry, _ error) error {
		return os.Chmod(c.Path(name), 0o777)
	}))
})

// runsAs is --user.
func runsAs(uid uint32, groups ...uint32) Change {
	return Do(func(c *Cluster) { c.Options.User = &evidence.User{UID: uid, Groups: groups} })
}

func TestThePermissionsThatABrokerNeeds(t *testing.T) {
	const denied = "error owner-mismatch"
	with := func(name string, mode fs.FileMode) With {
		return With{Append(name, ""), openToAll, chmod(name, mode), runsAs(kafka, kafka)}
	}
	rows{
		{"it may use a log", "a", with("0.log", 0o666), ""},
		{"it may only read a log", "a", with("0.log", 0o644), denied},
		{"it may only read an index", "a", with("0.index", 0o644), denied},
		{"it may only read a swap file", "a", with("0.index.swap", 0o644), denied},
		{"it only removes a deleted file", "a", with("0.index.deleted", 0o644), ""},
		{"it only reads a snapshot", "a", with("1.snapshot", 0o644), ""},
		{"it overwrites a temporary file", "a", with("t-0/leader-epoch-checkpoint.tmp", 0o644), denied},
		{"it must read any file of a partition", "a", with("t-0/notes.txt", 0o600), denied},
		{"it ignores a directory there", "a", With{Mkdir("t-0/old"), openToAll, chmod("t-0/old", 0o700), runsAs(kafka, kafka)}, ""},
		{"it can't write to the partition", "a", With{openToAll, chmod("t-0", 0o755), runsAs(kafka, kafka)}, denied},
		{"it replaces a checkpoint", "a", with(HighWatermarks, 0o644), ""},
		{"it can't read a checkpoint", "a", with(HighWatermarks, 0o600), denied},
		{"it can't take the lock", "a", with(".lock", 0o644), denied},
		{"it ignores other files of the log dir", "a", with("notes.txt", 0o600), ""},
		{"it only removes the clean-shutdown marker", "a", with(".kafka_cleanshutdown", 0o600), ""},

		{"root may do anything", "a", With{with("0.log", 0o444), runsAs(0)}, ""},
		{"it is in the group of a log", "a", With{with("0.log", 0o660), runsAs(kafka, uint32(os.Getgid()))}, ""},
		{"it isn't in that group", "a", with("0.log", 0o660), denied},
		{"it may be in that group", "a", With{with("0.log", 0o660), runsAs(kafka)}, "warning owner-mismatch"},
		{"it may be in the group of the lock", "a", With{with(".lock", 0o660), runsAs(kafka)}, "warning owner-mismatch"},
		{"a running broker evidently is", "a", With{with("0.log", 0o660), runsAs(kafka), Running}, ""},
		{"a running broker is denied a log", "a", With{with("0.log", 0o644), Running}, denied},
	}.check(t, func(c *Cluster, d *evidence.Dir) string { return findings(c, d) + mismatches(c, d) })
}

// Without --user, the owner of the checkpoints is the user who last ran the broker. Root owns the log of t-0.
func TestGuessingTheBrokersUser(t *testing.T) {
	for _, row := range []struct {
		name        string
		changes     With
		checkpoints bool // belong to the user kafka, and otherwise only meta.properties does
		want        string
	}{
		{"it owns the checkpoints", nil, true, "error owner-mismatch"},
		{"nobody may write to the log dir", With{chmod(".", 0o555)}, true, ""},
		{"no broker has used the log dir", With{unused, Remove(LogStarts)}, false, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := Changed(t, "a", openToAll, row.changes)
			defer c.Apply(chmod(".", 0o755))
			s := c.Open()
			listing := s.Dirs()[0]
			listing.MetaProperties.Access.UID = kafka
			if row.checkpoints {
				listing.HighWatermarks.Access.UID = kafka
			}
			d := s.DirEvidence(listing)
			p := firstPartition(c, d)
			p.Segments[0].Log.Access = logdir.Access{Mode: 0o644, Known: true}
			state, err := d.Partition(p, evidence.Known{ReportUnverified: true})
			c.Must(err)
			if got := describe(state.Findings); got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
		})
	}
}

func TestParseUser(t *testing.T) {
	for spec, want := range map[string]string{
		"54321":     "&{54321 []}",
		"54321:5,6": "&{54321 [5 6]}",
		"root:5":    "&{0 [5]}",
		"54321:":    "<nil>",
		"no one":    "<nil>",
	} {
		if user, _ := evidence.ParseUser(spec); fmt.Sprint(user) != want {
			t.Errorf("%s: got %v, want %s", spec, user, want)
		}
	}
}
