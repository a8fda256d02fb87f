//go:build unix

package evidence_test

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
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

// It is an error if the broker's user lacks a permission that startup needs. The broker doesn't own the files here, so the last digit
// of a mode applies: with 0o666 it may write, with 0o644 only read, and with 0o600 neither.
func TestThePermissionsThatABrokerNeeds(t *testing.T) {
	const denied = "error owner-mismatch"
	with := func(name string, mode fs.FileMode) With {
		return With{Append(name, ""), openToAll, chmod(name, mode), runsAs(kafka, kafka)}
	}
	rows{
		// In a partition, the broker must read every file, and write logs, indexes, temporary files and the directory.
		{"a writable log", "a", with("0.log", 0o666), ""},
		{"a read-only log", "a", with("0.log", 0o644), denied},
		{"a read-only index", "a", with("0.index", 0o644), denied},
		{"a read-only swap file", "a", with("0.index.swap", 0o644), denied},
		{"a read-only deleted file is only removed", "a", with("0.index.deleted", 0o644), ""},
		{"a read-only snapshot is only read", "a", with("1.snapshot", 0o644), ""},
		{"a read-only temporary file can't be overwritten", "a", with("t-0/leader-epoch-checkpoint.tmp", 0o644), denied},
		{"an unreadable file of any name fails startup", "a", with("t-0/notes.txt", 0o600), denied},
		{"an unreadable subdirectory is ignored", "a", With{Mkdir("t-0/old"), openToAll, chmod("t-0/old", 0o700), runsAs(kafka, kafka)}, ""},
		{"a read-only partition directory", "a", With{openToAll, chmod("t-0", 0o755), runsAs(kafka, kafka)}, denied},

		// In the log dir itself, only Kafka's own files matter.
		{"a read-only checkpoint is replaced by renaming", "a", with(HighWatermarks, 0o644), ""},
		{"an unreadable checkpoint", "a", with(HighWatermarks, 0o600), denied},
		{"a read-only lock can't be taken", "a", with(".lock", 0o644), denied},
		{"an unreadable unknown file is ignored", "a", with("notes.txt", 0o600), ""},
		{"an unreadable clean-shutdown marker is only removed", "a", with(".kafka_cleanshutdown", 0o600), ""},

		// The user and its groups decide. If --user names no groups, access that depends on a group is a warning.
		{"root may do anything", "a", With{with("0.log", 0o444), runsAs(0)}, ""},
		{"the user is in the group of the log", "a", With{with("0.log", 0o660), runsAs(kafka, uint32(os.Getgid()))}, ""},
		{"the user isn't in the group of the log", "a", with("0.log", 0o660), denied},
		{"the user may be in the group of the log", "a", With{with("0.log", 0o660), runsAs(kafka)}, "warning owner-mismatch"},
		{"the user may be in the group of the lock", "a", With{with(".lock", 0o660), runsAs(kafka)}, "warning owner-mismatch"},
		{"a group may open the directory, but no group may write the log", "a", With{with("0.log", 0o644), chmod("t-0", 0o770), runsAs(kafka)}, denied},
		{"a running broker evidently is in the group", "a", With{with("0.log", 0o660), runsAs(kafka), Running}, ""},
		{"a running broker still gets an error for a certain denial", "a", With{with("0.log", 0o644), Running}, denied},
	}.check(t, func(c *Cluster, d *evidence.Dir) string { return findings(c, d) + mismatches(c, d) })
}

// Without --user, kafsck takes the owner of the checkpoints for the user who last ran the broker. The test pretends that this is the
// user kafka, and that only root may write the log of t-0. That is an error, unless the log dir looks like a copy ("").
func TestGuessingTheBrokersUser(t *testing.T) {
	for _, row := range []struct {
		name        string
		changes     With
		checkpoints bool // belong to the user kafka, and otherwise only meta.properties does
		want        string
	}{
		{"the user kafka owns the checkpoints", nil, true, "error owner-mismatch"},
		{"nobody may write to the log dir, so it is a protected copy", With{chmod(".", 0o555)}, true, ""},
		{"no broker has used the log dir, so its user is only a guess", With{unused, Remove(LogStarts)}, false, ""},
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

// The message says "can't write" if the user may at least read the file, and otherwise "can't read".
func TestWhichAccessIsDenied(t *testing.T) {
	rows{
		{"the log is read-only", "a", With{openToAll, chmod("0.log", 0o644), runsAs(kafka, kafka)}, "can't write"},
		{"the log is unreadable", "a", With{openToAll, chmod("0.log", 0o600), runsAs(kafka, kafka)}, "can't read"},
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

// Without --user, the broker's user is the owner of the checkpoints, unless that user can't write to the log dir. Root is the last
// choice, because people restore files as root. The result is the user and the group that a repair gives its new files.
func TestInferredUser(t *testing.T) {
	names := map[uint32]string{root: "root", kafka: "kafka", other: "other", shared: "shared"}
	ofKafka, ofRoot := ownedBy(kafka, kafka), With{Write("notes.txt", ""), ownedBy(root, root)}
	rows{
		// The owners of the files decide.
		{"one user owns everything", "a", With{ofKafka}, "kafka:kafka"},
		{"root has restored a checkpoint", "a", With{ofKafka, chown(HighWatermarks, root, root, 0o644)}, "kafka:kafka"},
		{"root owns all but meta.properties", "a", With{ofRoot, chown("meta.properties", kafka, kafka, 0o644)}, "kafka:kafka"},
		{"root owns all of Kafka's files, and other files don't count", "a", With{ofRoot, chown("notes.txt", other, other, 0o644)}, "root:root"},
		{"another user owns the log dir, but shares it through a group", "a", With{ofKafka, chown(".", other, shared, 0o775)}, "kafka:kafka"},
		{"another user has taken the log dir over", "a", With{ofKafka, chown(".", other, other, 0o755)}, "other:other"},

		// --user names only the user. The group comes from the log dir, or else has the same id as the user.
		{"the named user owns the log dir", "a", With{ofRoot, chown(".", kafka, shared, 0o755), runsAs(kafka)}, "kafka:shared"},
		{"the named user owns nothing", "a", With{ofRoot, runsAs(kafka)}, "kafka:kafka"},
		{"a group may write to the log dir", "a", With{ofRoot, chown(".", root, shared, 0o775), runsAs(kafka)}, "kafka:shared"},
	}.check(t, func(_ *Cluster, d *evidence.Dir) string { return names[d.Owner().UID] + ":" + names[d.Owner().GID] })
}

// A denial is only an error if neither the user nor its groups are a guess. Otherwise it is a warning. Without --user, kafsck infers
// both from the owners of the files. In every row, the user kafka at first owns all files, and "" means no finding.
func TestAccessOfAnInferredUser(t *testing.T) {
	const denied, mayBeDenied = "error owner-mismatch", "warning owner-mismatch"
	ofKafka := ownedBy(kafka, kafka)
	logOfGroup := func(gid int) Change { return chown("0.log", root, gid, 0o664) }
	rows{
		// The user kafka owns the checkpoints, so only its groups are a guess.
		{"the user owns the log", "a", With{ofKafka}, ""},
		{"root has restored the log", "a", With{ofKafka, restoredByRoot("0.log")}, denied},
		{"the log has the group of the user's checkpoints", "a", With{ofKafka, logOfGroup(kafka)}, ""},
		{"root's group on the checkpoints proves nothing, because chown leaves it in place", "a", With{ownedBy(kafka, root), logOfGroup(root)}, mayBeDenied},
		{"the user must be in the log's group, or it couldn't have used the log dir", "a", With{ofKafka, logOfGroup(shared), chown(".", root, shared, 0o775)}, ""},
		{"the user owns the log dir, so nothing shows that it is in the log's group", "a", With{ofKafka, logOfGroup(shared), chown(".", kafka, shared, 0o775)}, mayBeDenied},

		// The user is a guess too. Missing write access to a single file isn't reported then.
		{"the user can't read a log of a read-only copy", "a", With{ofKafka, chown("0.log", root, root, 0o600), chmod(".", 0o555)}, mayBeDenied},
		{"the user owns no checkpoint, and can't write a log", "a", With{ofKafka, checkpointsOfRoot, restoredByRoot("0.log")}, ""},
		{"the user owns no checkpoint, and can't write the partition's directory", "a", With{ofKafka, checkpointsOfRoot, restoredByRoot("t-0")}, mayBeDenied},

		// --user overrides the guess.
		{"the operator says that the broker runs as root", "a", With{ofKafka, runsAs(root, root)}, ""},
	}.check(t, findings)
}

// The user kafka has run the broker on its first disk. The result is what is wrong with the owners of the second one.
func TestAccessToTheOtherDisksOfABroker(t *testing.T) {
	const denied, mayBeDenied = "error owner-mismatch", "warning owner-mismatch"
	ofKafka, ofRoot, ofOther := ownedBy(kafka, kafka), ownedBy(root, root), ownedBy(other, other)
	formatted, used := Write("meta.properties", "version=0\nbroker.id=0\n"), Write(RecoveryPoints, "0\n0\n")
	second := func(changes ...Change) Change {
		return With{Disk("second", changes...), Config("broker.id=0 zookeeper.connect=a:1", "0", "second")}
	}
	Rows{
		{"a new disk of root", "a", With{ofKafka, second(formatted, ofRoot)}, denied},
		{"a new disk of another user", "a", With{ofKafka, second(formatted, ofOther)}, denied},
		{"root has restored a partition to it", "a", With{ofKafka, second(Mkdir("u-0"), ofRoot)}, denied},
		{"root has restored a checkpoint to it", "a", With{ofKafka, second(formatted, used, ofRoot)}, denied},
		{"an empty directory may be a mount point", "a", With{ofKafka, second(ofRoot)}, mayBeDenied},
		{"a new disk of that user", "a", With{ofKafka, second(formatted, ofKafka)}, ""},
		{"a new disk of that user's group", "a", With{ofKafka, second(formatted, chown(".", root, kafka, 0o775))}, ""},
		{"a protected copy", "a", With{ofKafka, second(formatted, chown(".", root, root, 0o555))}, ""},

		// The first disk must prove a user, and the second one must not.
		{"another user has written the checkpoint of the second disk", "a", With{ofKafka, second(formatted, used, ofOther)}, ""},
		{"root has run the broker last", "a", With{ofKafka, checkpointsOfRoot, second(formatted, ofRoot)}, ""},
		{"the operator names root", "a", With{ofKafka, second(formatted, ofRoot), runsAs(root, root)}, ""},

		// No configuration says that the broker uses the second log dir.
		{"it is new", "a", With{formatted, ofKafka, Disk("second", formatted, ofRoot)}, denied},
		{"it may be root's copy of a disk", "a", With{formatted, ofKafka, Disk("second", formatted, used, ofRoot)}, ""},
	}.Check(t, func(c *Cluster) string {
		c.Options.ConfigDirs = true
		s := c.Open()
		fit := s.DirEvidence(s.Dirs()[1]).Fit()
		isOtherFault := func(f finding.Finding) bool { return f.Code != finding.OwnerMismatch }
		return describe(slices.DeleteFunc(slices.Concat(fit.Faults, fit.Unverified), isOtherFault))
	})
}

func restoredByRoot(name string) Change { return chown(name, root, root, 0o755) }

// checkpointsOfRoot leaves nothing that shows which user has last run the broker.
var checkpointsOfRoot = With{restoredByRoot(HighWatermarks), restoredByRoot(RecoveryPoints), restoredByRoot(LogStarts)}

// Root owns the checkpoints, so kafsck can only guess from the other files that the broker runs as the user kafka. That user can't write
// 0.log, which a guess normally leaves unreported. Known.ReportUnverified asks for such findings, so there is a warning.
func TestAccessOfAGuessedUserIsCheckedOnRequest(t *testing.T) {
	c := Changed(t, "a", ownedBy(kafka, kafka), checkpointsOfRoot, restoredByRoot("0.log"))
	if got := describe(stateOf(c, firstDir(c), evidence.Known{ReportUnverified: true}).Findings); got != "warning owner-mismatch" {
		t.Errorf("got %q", got)
	}
}

// If --user names an account without groups, its groups are looked up on this machine. Root exists everywhere, and has at least its
// primary group.
func TestANamedAccountHasItsGroups(t *testing.T) {
	if user, err := evidence.ParseUser("root"); err != nil || len(user.Groups) == 0 {
		t.Errorf("got %v, %v", user, err)
	}
}

// --user is a name or an id, optionally with a colon and group ids. The result is the user id and its groups, or <nil> if it is
// invalid.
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
