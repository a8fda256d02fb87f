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
		{"no group would give it another file", "a", With{with("0.log", 0o644), chmod("t-0", 0o770), runsAs(kafka)}, denied},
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

func TestWhichAccessIsDenied(t *testing.T) {
	rows{
		{"writing", "a", With{openToAll, chmod("0.log", 0o644), runsAs(kafka, kafka)}, "can't write"},
		{"reading too", "a", With{openToAll, chmod("0.log", 0o600), runsAs(kafka, kafka)}, "can't read"},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		return Phrases(stateOf(c, d, evidence.Known{}).Findings[0].Message, "can't write", "can't read")
	})
}

// Further users and groups.
const root, other, shared = 0, 54322, 54323

// chown gives a file other owners and a mode. It skips the test unless that runs as root.
func chown(name string, uid, gid int, mode fs.FileMode) Change {
	return Do(func(c *Cluster) {
		if err := os.Chown(c.Path(name), uid, gid); err != nil {
			c.Skip("needs root, to give files to other users")
		}
		c.Apply(chmod(name, mode))
	})
}

// ownedBy gives the log dir and all its files to a user and a group. Only that user may write them.
func ownedBy(uid, gid int) Change {
	return Do(func(c *Cluster) {
		c.Must(fs.WalkDir(os.DirFS(c.Path(".")), ".", func(name string, _ fs.DirEntry, _ error) error {
			c.Apply(chown(name, uid, gid, 0o755))
			return nil
		}))
	})
}

// The result is the user and the group that a repair gives its new files.
func TestInferredUser(t *testing.T) {
	names := map[uint32]string{root: "root", kafka: "kafka", other: "other", shared: "shared"}
	ofKafka, ofRoot := ownedBy(kafka, kafka), With{Write("notes.txt", ""), ownedBy(root, root)}
	rows{
		{"one user owns everything", "a", With{ofKafka}, "kafka:kafka"},
		{"root has restored a checkpoint", "a", With{ofKafka, chown(HighWatermarks, root, root, 0o644)}, "kafka:kafka"},
		{"root owns all but meta.properties", "a", With{ofRoot, chown("meta.properties", kafka, kafka, 0o644)}, "kafka:kafka"},
		{"root owns all of Kafka's files", "a", With{ofRoot, chown("notes.txt", other, other, 0o644)}, "root:root"},
		{"another user shares the log dir with it", "a", With{ofKafka, chown(".", other, shared, 0o775)}, "kafka:kafka"},
		{"another user has taken the log dir over", "a", With{ofKafka, chown(".", other, other, 0o755)}, "other:other"},

		{"the named user owns the log dir", "a", With{ofRoot, chown(".", kafka, shared, 0o755), runsAs(kafka)}, "kafka:shared"},
		{"the named user owns nothing", "a", With{ofRoot, runsAs(kafka)}, "kafka:kafka"},
		{"a group may write to the log dir", "a", With{ofRoot, chown(".", root, shared, 0o775), runsAs(kafka)}, "kafka:shared"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return names[d.Owner().UID] + ":" + names[d.Owner().GID] })
}

// A denial is only an error if neither the user nor its groups are a guess.
func TestAccessOfAnInferredUser(t *testing.T) {
	const denied, mayBeDenied = "error owner-mismatch", "warning owner-mismatch"
	ofKafka := ownedBy(kafka, kafka)
	logOfGroup := func(gid int) Change { return chown("0.log", root, gid, 0o664) }
	rows{
		{"it owns the log", "a", With{ofKafka}, ""},
		{"root has restored the log", "a", With{ofKafka, restoredByRoot("0.log")}, denied},
		{"the log has the group of its checkpoints", "a", With{ofKafka, logOfGroup(kafka)}, ""},
		{"that group is root's, which chown leaves in place", "a", With{ownedBy(kafka, root), logOfGroup(root)}, mayBeDenied},
		{"it needs the log's group to use the log dir", "a", With{ofKafka, logOfGroup(shared), chown(".", root, shared, 0o775)}, ""},
		{"it owns the log dir, and needs no group", "a", With{ofKafka, logOfGroup(shared), chown(".", kafka, shared, 0o775)}, mayBeDenied},
		{"it can't read a log of a read-only copy", "a", With{ofKafka, chown("0.log", root, root, 0o600), chmod(".", 0o555)}, mayBeDenied},
		{"it owns no checkpoint, and can't write a log", "a", With{ofKafka, checkpointsOfRoot, restoredByRoot("0.log")}, ""},
		{"it owns no checkpoint, and can't write the partition", "a", With{ofKafka, checkpointsOfRoot, restoredByRoot("t-0")}, mayBeDenied},
		{"the operator says that the broker runs as root", "a", With{ofKafka, runsAs(root, root)}, ""},
	}.check(t, findings)
}

func restoredByRoot(name string) Change { return chown(name, root, root, 0o755) }

// checkpointsOfRoot leaves nothing that shows which user has last run the broker.
var checkpointsOfRoot = With{restoredByRoot(HighWatermarks), restoredByRoot(RecoveryPoints), restoredByRoot(LogStarts)}

func TestAccessOfAGuessedUserIsCheckedOnRequest(t *testing.T) {
	c := Changed(t, "a", ownedBy(kafka, kafka), checkpointsOfRoot, restoredByRoot("0.log"))
	if got := describe(stateOf(c, firstDir(c), evidence.Known{ReportUnverified: true}).Findings); got != "warning owner-mismatch" {
		t.Errorf("got %q", got)
	}
}

func TestANamedAccountHasItsGroups(t *testing.T) {
	if user, err := evidence.ParseUser("root"); err != nil || len(user.Groups) == 0 {
		t.Errorf("got %v, %v", user, err)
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
