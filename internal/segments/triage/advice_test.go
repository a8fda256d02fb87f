package triage_test

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/kafsck/kafsck/internal/base/outcome"
	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/segments/triage"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

func TestMain(m *testing.M) { fixture.Run(m) }

// check runs a sanity check as the command does. In the rows, the log dir is named 0.
func check(c *Cluster, rules triage.Rules) (*store.Store, []*finding.Finding, triage.Result) {
	c.Options.Scope, c.Options.Archives, c.Options.SmallFiles = new(sanity.Options).Scope(), true, true
	s := c.Open()
	var found []*finding.Finding
	result, err := rules.Check(c.Context(), s, sanity.Options{Done: func(sanity.Unit) error { return nil }}, func(f *finding.Finding) error {
		found = append(found, new(*f))
		return nil
	})
	c.Must(err)
	return s, found, result
}

func stepAfterCheck(c *Cluster) advice.Step {
	s, found, _ := check(c, triage.Rules{})
	return triage.AfterCheck(s, found, s.Coverage())
}

// gist returns the command of a step without "kafsck", or else the first three words of its instruction. It is "" if there is no step.
// So "repair 0" stands for kafsck repair on the log dir 0.
func gist(c *Cluster, step advice.Step) string {
	words := strings.Fields(step.Instruction)
	command := strings.TrimPrefix(c.Short(step.Line()), "kafsck ")
	return cmp.Or(command, strings.Join(words[:min(3, len(words))], " "))
}

func afterCheck(c *Cluster) string { return gist(c, stepAfterCheck(c)) }

// wording returns all text of a step.
func wording(step advice.Step) string {
	text := step.Why + "\n" + step.Instruction + "\n" + step.Line()
	if step.StopBrokerFirst {
		text += "\nstop the broker"
	}
	for _, other := range slices.Concat(step.More, step.Later) {
		text += "\n" + wording(other)
	}
	return text
}

// says lists those of some phrases that the step after a check has.
func says(phrases ...string) func(*Cluster) string {
	return func(c *Cluster) string { return Phrases(wording(stepAfterCheck(c)), phrases...) }
}

const rebuildInPlace = "rebuild-index --only-damaged --in-place "

// The gists of the steps that have no command.
const (
	captureArchiveAgain   = "capture the files"
	captureFileAgain      = "capture the file"
	checkOwnFiles         = "to get advice"  // … on a repair, run kafsck again on the broker's own files
	checkPastedText       = "check that the" // … text is complete and unchanged
	copyWithoutConversion = "copy the original"
	correctOnePath        = "correct the path"  // … PATH, or leave it out
	correctOnlyPath       = "correct the path:" // … it must be a log dir, a partition directory, or one of Kafka's files
	downloadSegmentAgain  = "download the files"
	fixReadError          = "fix the cause"
	getSegmentElsewhere   = "if it is"          // … a segment, get it from another replica or a backup
	installNewerKafka     = "install the Kafka" // … release that wrote these logs, or a newer one
	pasteAllBytes         = "paste all bytes"
	putLogsBack           = "put the missing"          // … .log files back beside the other files
	rebuildOwnFiles       = "run kafsck rebuild-index" // … on the broker's own files
	restoreSegments       = "restore the missing"
	sendMilliseconds      = "make the producer"  // … send its timestamps in milliseconds
	turnBackIntoLog       = "turn that file"     // … into a plain .log again
	useNewOutDir          = "repeat the command" // … with a new directory for --out-dir
)

// batchSize is the number of bytes of each batch in a picture, and so the position of a log's second batch.
const batchSize = 573

var (
	// unflushed is a broker that has crashed before it flushed or acknowledged the records from offset 1 on.
	unflushed = With{Remove("t-0/*.snapshot"), Empty("t-0/*index"), Checkpointed(1)}
	// copied is t-0 outside any log dir, so that no broker uses it.
	copied = With{Copied, Given("t-0")}
	// readOnly is a file system that is mounted read-only.
	readOnly = Do(func(c *Cluster) {
		c.Options.Space = func(string) (logdir.Space, error) {
			return logdir.Space{ReadOnly: true, Size: 1 << 30, Free: 1 << 29, Block: 4096}, nil
		}
	})
)

// wrongIndex gives a segment an .index that points into the middle of a batch.
func wrongIndex(partition string, base int64) Change {
	return Write(fmt.Sprintf("%s/%d.index", partition, base), batchtest.AppendIndex(nil, base, batchtest.IndexEntry{Offset: base + 1, Position: 100}))
}

// topic is --topic.
func topic(pattern string) Change {
	return Do(func(c *Cluster) {
		c.Options.Filter.Topic = pattern
		c.Options.SelectionFlags.Partitions = advice.Run("--topic", pattern)
	})
}

// newest is --newest 1.
var newest = Do(func(c *Cluster) {
	c.Options.Filter.Newest = 1
	c.Options.SelectionFlags.Segments = advice.Run("--newest", "1")
})

// A sanity check ends with one suggested next step. In a log dir, that is kafsck status for what a crash explains or startup repairs, and
// kafsck repair for other damage. The result is that command ("repair 0" gets the log dir 0), a constant for advice without a command, or
// "" for no step.
func TestTheStepForALogDir(t *testing.T) {
	Rows{
		{"nothing is wrong", "ab|cd", With{Stopped}, ""},
		{"a damaged batch", "ab|cd", With{Stopped, Corrupt(0)}, "repair 0"},
		{"a crash has torn the end", "ab", With{Tear(1), unflushed}, "status 0"},
		{"a crash has taken acknowledged records", "ab", With{Cut(1), unflushed, HighWatermark(2)}, "status 0"},
		{"an older batch is damaged too", "abc", With{Corrupt(0), Cut(2), unflushed, HighWatermark(3)}, "repair 0"},
		{"no crash explains a torn log before the newest one", "ab|cd", With{Tear(1), RecoveryPoint(0)}, "repair 0"},
		{"no crash explains a torn end after a clean shutdown", "ab", With{Stopped, Tear(1)}, "repair 0"},
		{"startup deletes a damaged newest snapshot", "ab|cd", With{Stopped, Append("4.snapshot", "x")}, "status 0"},
		{"there is no repair plan while the broker runs", "ab|cd", With{Corrupt(0), Running}, "status 0"},

		// A repair gets whole log dirs, and keeps the user's --topic.
		{"a second given log dir may have the lost records", "ab|cd", With{Stopped, Corrupt(0), Broker(1, "ab|cd", Stopped)}, "repair 0 1"},
		{"a topic was chosen", "ab|cd", With{Stopped, Corrupt(0), Has("u-0", "a"), topic("t")}, "repair --topic t 0"},
		{"the partition was named", "ab|cd", With{Stopped, Corrupt(0), Given("t-0")}, "repair 0"},

		// These faults have steps of their own.
		{"the release is too old for the batches", "ab", With{Stopped, Release(0, 10)}, installNewerKafka},
		{"a segment is missing, and the cleanup policy is unknown", "ab..|ef", With{Stopped}, restoreSegments},
		{"the operator rules compaction out", "a.c|d", With{Stopped, Policy(evidence.PolicyDelete)}, "explain offset-gap"},
		{"a partition waits for its deletion", "ab", With{Stopped, Suffix(Deleting, "t-0"), Checkpointed(None)}, "salvage 0/t-0" + Deleting + " --out-dir OUT"},
		{"a directory with an invalid name stops startup", "ab", With{Stopped, Copy("t-0", "t-0.bak")}, "repair 0"},
		{"a log can't be read", "ab", With{Stopped, Unreadable("0.log")}, fixReadError},

		// The given path is wrong, or kafsck can't change its files.
		{"a path that doesn't exist only gets its error message", "ab", With{Stopped, Given("typo")}, ""},
		{"an empty directory may be an unmounted disk", "ab", With{Mkdir("new"), Given("new")}, "df -h 0/new"},
		{"a path has nothing of Kafka's", "ab", With{Write("../docs/notes.txt", "text"), Given("../docs")}, correctOnlyPath},
		{"one of two paths has nothing of Kafka's", "ab", With{Stopped, Write("../docs/notes.txt", "text"), Given(".", "../docs")}, correctOnePath},
		{"the log dir is in an archive", "ab", With{Corrupt(0), Stopped, Archived}, checkOwnFiles},
	}.Check(t, afterCheck)
}

// The user gives the folders a and b. In them, two() puts the damaged log dir a/0 (node 0 of cluster c) and the intact log dir b/1. The
// suggested repair also gets b/1, which may have the lost records, but only if it is the only broker in its folder, and is another node
// of the same cluster. The result is that command.
func TestWhichLogDirsAStepNames(t *testing.T) {
	inCluster := func(node int, id string) Change {
		return With{Meta(fmt.Sprintf("version=0 broker.id=%d cluster.id=%s", node, id)), Stopped}
	}
	below := func(folder, logDir string) Change {
		return With{Mkdir("../" + folder), Rename("../"+logDir, "../"+folder+"/"+logDir)}
	}
	two := func(other Change) Change {
		return With{inCluster(0, "c"), Corrupt(0), Broker(1, "ab", other), below("b", "1"), below("a", "0"), Given("../a", "../b")}
	}
	Rows{
		{"each path has a broker of one cluster", "ab", With{two(inCluster(1, "c"))}, "repair a/0 b/1"},
		{"the second broker is of another cluster", "ab", With{two(inCluster(1, "x"))}, "repair a/0"},
		{"the second log dir has the same node id, like a backup", "ab", With{two(inCluster(0, "c"))}, "repair a/0"},
		{"the second path has two brokers", "ab", With{two(inCluster(1, "c")), On("b/2", Mkdir("."), inCluster(2, "c"), Has("t-0", "ab"))}, "repair a/0"},
		{"a third path has no log dir", "ab", With{two(inCluster(1, "c")), Write("../c/a.txt", "x"), Given("../a", "../b", "../c/a.txt")}, "repair a/0 b/1"},
		{"neither log dir has a cluster id", "ab", With{two(Stopped), On("a/0", Meta("version=0 broker.id=0"))}, "repair a/0"},
		{"both brokers are below one given path", "ab", With{inCluster(0, "c"), Corrupt(0), Broker(1, "ab", inCluster(1, "c")), Given("..")}, "repair 0"},
		{"the second log dir is in an archive", "ab", With{Stopped, Corrupt(0), Broker(1, "ab", Stopped, Archived)}, "repair 0"},
	}.Check(t, afterCheck)
}

// The next step after a check gives its reason if startup deals with the fault, a crash explains it, or all logs are missing. It also
// says if the repair plan covers more than the user has named. The result lists which of the phrases in the last line it has, and is ""
// if it just suggests kafsck repair.
func TestWhyALogDirNeedsAStep(t *testing.T) {
	Rows{
		// Startup deals with all faults.
		{"startup cuts off a torn end", "ab", With{Tear(1), unflushed}, "cuts off"},
		{"startup deletes a damaged newest snapshot", "ab", With{Stopped, Append("2.snapshot", "x")}, "repairs this"},
		{"startup leaves a damaged older snapshot", "ab|cd", With{Stopped, Append("2.snapshot", "x")}, ""},
		{"startup would also remove a deleted partition", "ab", With{Tear(1), unflushed, Has("u-0", "a"), Suffix(Deleting, "u-0"), Append("1.snapshot", "x")}, "removes deleted partitions"},

		// After a crash, the need for a repair depends on whether another broker has the newest records.
		{"acknowledged records are cut off", "ab", With{Cut(1), unflushed, HighWatermark(2)}, "newest records"},
		{"a wrong older index beside that loss changes nothing", "ab|c", With{Cut(2), Empty("2.*index"), Remove("3.snapshot"), RecoveryPoint(2), wrongIndex("t-0", 0)}, "newest records"},
		{"a damaged newest snapshot beside that loss changes nothing", "ab", With{Cut(1), unflushed, HighWatermark(2), Write("1.snapshot", "x")}, "newest records"},
		{"an older index and the newest snapshot are wrong, but no record is lost", "ab|c", With{wrongIndex("t-0", 0), Append("3.snapshot", "x")}, "only indexes and snapshots"},

		// The step is a repair.
		{"a log dir without any log may come from a repository that ignores *.log", "ab", With{Stopped, Remove("0.log")}, "gitignore"},
		{"another partition has its log", "ab", With{Stopped, Remove("0.log"), Has("u-0", "a")}, ""},
		{"only a partition was named", "ab", With{Stopped, Corrupt(0), Given("t-0")}, "whole log dir"},
	}.Check(t, says("cuts off", "repairs this", "removes deleted partitions", "newest records", "only indexes and snapshots", "gitignore", "whole log dir"))
}

// loose gives only the first log, under another name and outside any partition.
func loose(name string) Change {
	return With{Mkdir("../loose"), Rename("0.log", "../loose/"+name), Given("../loose/" + name)}
}

// garbageAtEnd follows the batches of the first log.
var garbageAtEnd = Append("0.log", batchtest.Noise(1, 500))

// A copy is a partition outside any log dir. No broker uses it, so kafsck repair doesn't handle it. The next step is to salvage the
// intact records, or to copy the files again if the copying has probably caused the fault. The result is the suggested command, or a
// constant for advice without one.
func TestTheStepForACopy(t *testing.T) {
	undecodable := batchtest.NewBatch(0, 1, batchtest.KV("k", "v"))
	undecodable.Records[0].OffsetDelta = 5
	Rows{
		// Salvage gets the damaged partitions. It only gets --heal, which tries to correct a batch, if no batch is intact.
		{"a damaged batch", "ab|cd", With{Corrupt(0), copied}, "salvage 0/t-0 --out-dir OUT"},
		{"only decoding finds a damaged record under a right checksum", "a|b", With{Write("0.log", undecodable.Encode()), copied}, "salvage 0/t-0 --decode --out-dir OUT"},
		{"the only batch is damaged", "a", With{Corrupt(0), copied}, "salvage 0/t-0 --heal --out-dir OUT"},
		{"the only batch of one of two logs is damaged", "a|b", With{Corrupt(0), copied}, "salvage 0/t-0 --out-dir OUT"},
		{"one of two logs has only garbage", "a|b", With{Empty("0.*"), garbageAtEnd, copied}, "salvage 0/t-0 --out-dir OUT"},
		{"two partitions are damaged", "a", With{Corrupt(0), Copy("t-0", "u-0"), Copied}, "salvage 0/t-0 0/u-0 --out-dir OUT"},

		// The copying has probably caused the fault.
		{"the end is torn", "ab", With{Tear(1), copied}, captureFileAgain},
		{"the end is zeros", "ab", With{Zeros("0.log", 5000), copied}, captureFileAgain},
		{"a log was saved as text", "a", With{savedAsUTF16, copied}, copyWithoutConversion},

		// Only another replica has missing records, unless a renamed log has them, or the copy was made without logs.
		{"one of two logs is missing", "ab|cd", With{Remove("0.log"), copied}, "salvage 0/t-0 --from OTHER-DIR --out-dir OUT"},
		{"one of two logs was renamed", "ab|cd", With{Suffix(".bak", "0.log"), copied}, "explain records-missing"},
		{"the only log was renamed", "ab", With{Suffix(".bak", "0.log"), copied}, "explain records-missing"},
		{"the only log is empty", "ab", With{Empty("0.log"), copied}, "salvage 0/t-0 --from OTHER-DIR --out-dir OUT"},
		{"all logs are missing", "ab|cd", With{Remove("t-0/*.log"), copied}, putLogsBack},
		{"an empty log is missing", "", With{Remove("0.log"), copied}, putLogsBack},

		// Other files have the fault.
		{"salvage rebuilds damaged leader epochs", "ab", With{Write("t-0/leader-epoch-checkpoint", "x"), copied}, "salvage 0/t-0 --out-dir OUT"},
		{"a metadata log that lacks its start must be restored on its broker", "~~cd", With{Rename("t-0", MetadataDir), Copied, Given(MetadataDir)}, "status LOGDIR"},
		{"an index has no offset in its name", "ab", With{Write("t-0/x.index", ""), copied}, "mkdir -p OUT && mkdir OUT/t-0 && mv 0/t-0/x.index OUT/t-0"},

		// A loose log is outside any partition. It is salvaged by itself if it has an intact batch.
		{"a loose log", "ab", With{Corrupt(0), loose("capture.log")}, "salvage loose/capture.log --out-dir OUT"},
		{"a file that isn't named .log needs --carve", "ab", With{Corrupt(1), loose("capture.bin")}, "salvage --carve loose/capture.bin --out-dir OUT"},
		{"the only batch of a loose log is damaged", "a", With{Corrupt(0), loose("capture.log")}, captureFileAgain},
		{"a loose log with only garbage may be no segment", "a", With{Write("0.log", batchtest.Noise(1, 500)), loose("capture.log")}, getSegmentElsewhere},
		{"garbage follows the batches of a loose log", "ab", With{garbageAtEnd, loose("capture.log")}, "salvage loose/capture.log --out-dir OUT"},

		// kafsck doesn't change archives.
		{"a copy in an archive", "ab", With{Corrupt(0), Copied, Archived}, captureArchiveAgain},
	}.Check(t, afterCheck)
}

// A loose log is a .log outside any partition. kafsck salvage would merge several of them into one partition, although they may be
// unrelated. So the step names one, and says "repeat that" if another loose log is damaged.
func TestWhenTheStepForALooseLogMustBeRepeated(t *testing.T) {
	Rows{
		{"one loose log has two faults", "abc", With{Corrupt(0), garbageAtEnd, loose("a.log")}, ""},
		{"another loose log is damaged too", "ab", With{Corrupt(0), Copy("0.log", "../loose/b.log"), loose("a.log"), Given("../loose/a.log", "../loose/b.log")}, "repeat that"},
		{"the other damaged log is in a partition", "ab", With{Corrupt(0), Copy("t-0", "../u-0"), loose("a.log"), Given("../loose/a.log", "../u-0")}, ""},
	}.Check(t, says("repeat that"))
}

// kafsck salvage copies a batch with a right checksum as it is, so it needs --decode for an error in the records of such a batch. The
// result is the flags that salvage gets.
func TestWhenSalvageMustDecode(t *testing.T) {
	for _, row := range []struct {
		code     finding.Code
		severity finding.Severity
		want     string
	}{
		{finding.RecordUndecodable, finding.Error, "--decode"},
		{finding.RecordUndecodable, finding.Warning, ""},
		{finding.BatchCRCMismatch, finding.Error, ""},
	} {
		if got := triage.SalvageFlags([]*finding.Finding{{Code: row.code, Severity: row.severity}}).Line(); got != row.want {
			t.Errorf("the %s %s: got %q, want %q", row.severity, row.code, got, row.want)
		}
	}
}

// kafsck can't repair batches that were pasted as hex, so the user should check the text. In each row, pasted saves the log as such text,
// and gives kafsck that file. The result is the suggested command, or a constant for advice without one.
func TestTheStepForPastedText(t *testing.T) {
	pasted := Do(func(c *Cluster) {
		c.Apply(Write("../pasted.txt", hex.EncodeToString(c.Read(c.Path("0.log")))), Given("../pasted.txt"))
	})
	Rows{
		{"the text ends inside a batch", "ab", With{Tear(1), pasted}, pasteAllBytes},
		{"a batch is damaged", "ab", With{Corrupt(1), pasted}, checkPastedText},
		{"the text is intact, but a given log dir is damaged", "ab", With{pasted, Corrupt(0), Stopped, Given(".", "../pasted.txt")}, "repair 0"},
	}.Check(t, afterCheck)
}

// An archiver reads the files of a running broker one after the other, so those of the newest segment may disagree. The result is the
// phrase with which the step names that cause, or "" if it doesn't.
func TestWhenTheStepForAnArchiveBlamesTheCopying(t *testing.T) {
	Rows{
		{"the newest index is wrong", "ab", With{wrongIndex("t-0", 0), Archived}, "copy of a running broker"},
		{"a stopped broker changes no files during the copy", "ab", With{wrongIndex("t-0", 0), Stopped, Archived}, ""},
		{"the finding about a cut log already names that cause", "ab", With{Cut(1), unflushed, HighWatermark(2), Archived}, ""},
	}.Check(t, says("copy of a running broker"))
}

// savedAsUTF16 converts the first log as a redirection in PowerShell does.
var savedAsUTF16 = Do(func(c *Cluster) {
	text := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(string(c.Read(c.Path("0.log"))))) {
		text = append(text, byte(unit), byte(unit>>8))
	}
	c.Apply(Write("0.log", text))
})

// The advice for a damaged copy (a partition outside any log dir) mentions --baseline, with which a CI job accepts intended damage. It
// adds other alternatives where they can work, and never says to stop a broker. The result lists which of the phrases in the last line
// the advice has.
func TestWhatTheStepForACopyAdds(t *testing.T) {
	Rows{
		{"a damaged batch", "ab", With{Corrupt(0), copied}, "--baseline"},
		{"intact batches before a torn end can be salvaged", "ab", With{Tear(1), copied}, "--baseline, original is gone"},
		{"a torn first batch leaves nothing to salvage", "ab", With{Tear(0), copied}, "--baseline"},
		{"a torn end in an archive gets no salvage", "ab", With{Tear(1), Copied, Archived}, "--baseline"},
		{"salvage can write a copy without the zeros at the end", "ab", With{Zeros("0.log", 5000), copied}, "--baseline, without the zeros"},
		{"zeros in an archive get no salvage", "ab", With{Zeros("0.log", 5000), Copied, Archived}, "--baseline"},
		{"no batch is intact, so only another replica can help", "a", With{Corrupt(0), copied}, "--baseline, add --from"},
		{"the damaged directory is a stray", "ab", With{Corrupt(0), Suffix(Stray, "t-0"), Copied}, "--baseline, no longer serves"},
		{"a stray and a normal partition are damaged", "ab", With{Corrupt(0), Copy("t-0", "u-0"), Suffix(Stray, "t-0"), Copied}, "--baseline"},
		{"a checkpoint beside the partition is damaged too", "ab", With{Corrupt(0), Copied, Write(LogStarts, "x")}, "--baseline, how to fix the error in"},
		{"missing logs are to be put back, not accepted", "ab", With{Remove("0.log"), copied}, "originals are gone too"},
		{"a wrong index is just rebuilt", "ab", With{wrongIndex("t-0", 0), copied}, ""},
	}.Check(t, says("--baseline", "original is gone", "without the zeros", "add --from", "no longer serves", "how to fix the error in", "originals are gone too", "stop the broker"))
}

// For faulty indexes, a check suggests a rebuild that names as few logs as it can, so that it reads no others. It repeats the flags of
// the check that still matter. In the rows, wrong damages 0.index of a stopped broker's t-0, and alsoIn adds partitions with the same
// fault. The result is the suggested command.
func TestTheStepForIndexes(t *testing.T) {
	wrong := With{Stopped, wrongIndex("t-0", 0)}
	alsoIn := func(partitions ...string) (changes With) {
		for _, name := range partitions {
			changes = append(changes, Has(name, "ab"), wrongIndex(name, 0))
		}
		return changes
	}
	without := func(n int) (changes With) {
		for base := range n {
			changes = append(changes, Remove(fmt.Sprint(base, ".index")))
		}
		return changes
	}
	// The topic's index.interval.bytes is 0. With otherInterval, only the metadata log in the log dir 1 shows that.
	interval := With{KRaft(0), TopicConfig("index.interval.bytes", "0"), Write(MetadataDir+"/0.index", ""), Write(MetadataDir+"/0.timeindex", "")}
	otherInterval := With{Formatted, Broker(1, "a", interval, Voters(1), Remove("t-0"), Checkpointed(None))}
	Rows{
		// The command names up to four logs. It names the partition for more, for all its logs, or if a swap is pending.
		{"one of two segments", "ab|cd", wrong, rebuildInPlace + "0/t-0/0.log"},
		{"the only segment", "ab", wrong, rebuildInPlace + "0/t-0"},
		{"a missing index comes along", "ab|cd|e", With{wrong, Remove("2.timeindex")}, rebuildInPlace + "0/t-0/0.log 0/t-0/2.log"},
		{"four of six segments lack an index", "a|b|c|d|e|f", With{Stopped, without(4)}, rebuildInPlace + "0/t-0/0.log 0/t-0/1.log 0/t-0/2.log 0/t-0/3.log"},
		{"five of six segments lack an index", "a|b|c|d|e|f", With{Stopped, without(5)}, rebuildInPlace + "0/t-0"},
		{"a swap is pending", "ab|cd|e", With{wrong, Copy("2.log", "2.log.swap")}, rebuildInPlace + "0/t-0"},

		// For more than three partitions, it names their log dir if the user has given that.
		{"three partitions", "ab", With{wrong, alsoIn("u-0", "v-0")}, rebuildInPlace + "0/t-0 0/u-0 0/v-0"},
		{"four partitions", "ab", With{wrong, alsoIn("u-0", "v-0", "w-0")}, rebuildInPlace + "0"},
		{"four named partitions", "ab", With{wrong, alsoIn("u-0", "v-0", "w-0"), Has("x-0", ""), Given("t-0", "u-0", "v-0", "w-0")}, rebuildInPlace + "0/t-0 0/u-0 0/v-0 0/w-0"},

		// It only repeats --topic or --newest if its paths would select more without them.
		{"--topic chose four partitions", "ab", With{wrong, alsoIn("t-1", "t-2", "t-3", "u-0"), topic("t")}, rebuildInPlace + "--topic t 0"},
		{"--topic chose one partition", "ab", With{wrong, alsoIn("u-0"), topic("t")}, rebuildInPlace + "0/t-0"},
		{"the newest segments were chosen", "ab", With{wrong, newest}, rebuildInPlace + "--newest 1 0/t-0"},
		{"the newest log is named, which needs no --newest", "ab|cd", With{Stopped, wrongIndex("t-0", 2), newest}, rebuildInPlace + "0/t-0/2.log"},

		// The user has named only an index.
		{"the index was named", "ab|cd", With{wrong, Given("0.index")}, rebuildInPlace + "0/t-0/0.log"},
		{"no rebuild brings back records that the log has lost", "abc", With{Stopped, Cut(1), Given("0.index")}, "repair 0"},

		// The new files must go elsewhere.
		{"the disk is read-only", "ab", With{wrong, readOnly}, "rebuild-index --only-damaged --out-dir OUT 0/t-0"},

		// The command gets --interval if it wouldn't find the topic's setting by itself.
		{"another node has the topic's interval", "ab", With{wrong, otherInterval}, rebuildInPlace + "--interval 0 0/t-0"},
		{"another topic needs no such flag", "ab", With{wrong, otherInterval, alsoIn("u-0"), On("1", Topic("u", 0))}, rebuildInPlace + "--interval 0 0/t-0 && kafsck " + rebuildInPlace + "0/u-0"},
		{"four partitions are named if one needs the flag", "ab", With{wrong, otherInterval, alsoIn("u-0", "v-0", "w-0"), On("1", Topic("u", 0), Topic("v", 0), Topic("w", 0))}, rebuildInPlace + "--interval 0 0/t-0 && kafsck " + rebuildInPlace + "0/u-0 0/v-0 0/w-0"},
		{"--metadata supplies the interval", "ab", With{wrong, otherInterval, Do(func(c *Cluster) { c.Options.Metadata = c.Path("../1") })}, rebuildInPlace + "--metadata 1 0/t-0"},
		{"--config supplies only the index size", "ab", With{wrong, otherInterval, Config("node.id=0 log.index.size.max.bytes=4000", "0")}, rebuildInPlace + "--config server.properties --interval 0 0/t-0"},
		{"the broker's own metadata has the interval", "ab", With{wrong, interval, Voters(0)}, rebuildInPlace + "0/t-0"},

		// Startup makes the rebuild unnecessary.
		{"recovery after a crash rebuilds the index anyway", "ab", With{wrongIndex("t-0", 0)}, "status 0"},

		// A copied index can only be rebuilt if its log was copied too.
		{"an index and its log were copied out and renamed", "ab", With{wrong, Copy("0.log", "../x/capture.log"), Copy("0.index", "../x/capture.index"), Given("../x/capture.index")}, rebuildInPlace + "x/capture.log"},
		{"an index was copied without its log", "ab", With{Append("0.index", "x"), Remove("0.log"), Copied, Given("0.index")}, putLogsBack},
		{"a renamed index has no log", "ab", With{Append("0.index", "x"), Copy("0.index", "../x/capture.index"), Given("../x/capture.index")}, "explain index-size"},
	}.Check(t, afterCheck)
}

// A rebuild in a broker's log dir needs a stopped broker, unlike one in a copy or to another directory. The advice also says if it only
// creates missing indexes, and if startup would do the same. The result lists which of the phrases in the last line it has.
func TestWhatTheStepForIndexesAdds(t *testing.T) {
	noTxnIndex := Remove("0.txnindex")
	Rows{
		{"an index is wrong", "ab", With{Stopped, wrongIndex("t-0", 0)}, "stop the broker"},
		{"the .index is missing", "ab", With{Stopped, Remove("0.index")}, "stop the broker, create the missing, startup would also"},
		{"startup doesn't rebuild a missing .timeindex", "ab", With{Stopped, Remove("0.timeindex")}, "stop the broker, create the missing"},
		{"a .timeindex for a read-only disk is written elsewhere", "ab", With{Stopped, Remove("0.timeindex"), readOnly}, ""},
		{"the .index of a copy is missing", "ab", With{Remove("0.index"), copied}, "create the missing"},

		// The .txnindex lacks an aborted transaction. If the start offset of a copy is unknown, DeleteRecords may explain it.
		{"a copy lacks an aborted transaction", "A-", With{noTxnIndex, Remove("t-0/leader-epoch-checkpoint"), copied}, "DeleteRecords"},
		{"the leader epochs show where the copy starts", "A-", With{noTxnIndex, copied}, ""},
		{"the log is a broker's", "A-", With{noTxnIndex, Remove("t-0/leader-epoch-checkpoint", LogStarts), Stopped}, "stop the broker"},
	}.Check(t, says("stop the broker", "create the missing", "startup would also", "DeleteRecords"))
}

// A disk with a bad sector may get worse, so the advice for it comes before any other. A log is salvaged, and an index is rebuilt. Each
// row names the file that has the bad sector. The result is the suggested command, or a constant for advice without one.
func TestTheStepForABadSector(t *testing.T) {
	for _, row := range []struct{ name, file, want string }{
		{"in a log", "0.log", "salvage 0/t-0 --out-dir OUT"},
		{"in an index", "0.index", rebuildInPlace + "0/t-0/0.log"},
		{"in a snapshot", "2.snapshot", fixReadError},
		{"in no file, because 9.log doesn't exist", "9.log", ""},
	} {
		c := Changed(t, "ab|cd", Stopped)
		s := storetest.WithFailingFile(t, c.Path(row.file), c.Path("."))
		_, err := sanity.In(s).Check(t.Context(), sanity.Options{}, func(*finding.Finding) error { return nil })
		c.Must(err)
		if got := gist(c, triage.Next(s, nil)); got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}

// The first log has a bad sector. Salvage gets its partition, or the log alone if the folder has no partition's name. Only a broker's
// disk is to be replaced afterwards.
func TestWhatToSaveFromAFailingDisk(t *testing.T) {
	Rows{
		{"a broker's partition", "ab", nil, "salvage 0/t-0 --out-dir OUT, then replace the disk"},
		{"a copy of a partition", "ab", With{copied}, "salvage 0/t-0 --out-dir OUT"},
		{"a log in a folder without a partition's name", "ab", With{Rename("t-0", "saved"), Copied, Given("saved")}, "salvage 0/saved/0.log --out-dir OUT"},
	}.Check(t, func(c *Cluster) string {
		logs, err := filepath.Glob(c.Path("*/0.log"))
		c.Must(err)
		s := storetest.WithFailingFile(c.T, logs[0], c.Dirs...)
		_, err = sanity.In(s).Check(c.Context(), sanity.Options{}, func(*finding.Finding) error { return nil })
		c.Must(err)
		step := triage.ForFailingDisk(s)
		return Those(If(true, gist(c, step)), If(strings.Contains(wording(step), "replace the disk"), "then replace the disk"))
	})
}

// A crash only explains the loss of batches that weren't flushed. The result lists the partitions that have lost such an end.
func TestLogsThatHaveLostTheirEndsInACrash(t *testing.T) {
	Rows{
		{"a torn batch", "ab", With{Tear(1), unflushed}, "[0/t-0]"},
		{"a torn batch after a shutdown", "ab", With{Tear(1), Stopped}, "[]"},
		{"the torn log has lost flushed records too", "abc", With{Tear(1), Checkpointed(3)}, "[]"},
		{"whole batches that were acknowledged", "ab", With{Cut(1), unflushed, HighWatermark(2)}, "[0/t-0]"},
		{"zeros in place of an unflushed batch", "ab", With{Zero(1), unflushed}, "[0/t-0]"},
		{"zeros in place of a flushed batch", "ab", With{Zero(1)}, "[]"},
		{"preallocated zeros fill the log to 1 MiB", "a", With{Zeros("0.log", 1<<20-batchSize)}, "[]"},
		{"a wrong checksum in an older batch", "ab", With{Corrupt(0)}, "[]"},
	}.Check(t, func(c *Cluster) string {
		s, found, _ := check(c, triage.Rules{})
		return c.Short(fmt.Sprint(triage.LostEnds(s, found)))
	})
}

// LostEnds lists the partitions whose log a crash has cut short. A support bundle has only the findings, and no files that could show a
// crash (the store is nil), so a torn log isn't blamed on one.
func TestNoEndIsLostWithoutAStore(t *testing.T) {
	torn := finding.At(finding.LogTornTail, "t-0/0.log")
	if got := triage.LostEnds(nil, []*finding.Finding{&torn}); len(got) > 0 {
		t.Errorf("got %q", got)
	}
}

// A KRaft broker's partitions are assigned by its node id, so a damaged meta.properties hides whether some are missing. The result
// lists the phrases with which the run says so, and is "" if it has nothing to say.
func TestUncheckedPartitions(t *testing.T) {
	damaged := With{KRaft(0), Write("meta.properties", "version=x")}
	Rows{
		{"meta.properties is intact", "a", With{KRaft(0)}, ""},
		{"meta.properties is damaged", "a", damaged, "whether partitions are missing"},
		{"the directory has no meta.properties", "a", With{KRaft(0), Remove("meta.properties")}, ""},
		{"a partition in the checkpoints is gone too", "a", With{damaged, Remove("t-0")}, "whether partitions are missing, such as t-0"},
		{"with ZooKeeper, the check needs no node id", "a", With{Write("meta.properties", "version=x"), Config("broker.id=0 zookeeper.connect=h:1", "0")}, ""},
		{"only a partition was named", "a", With{damaged, Given("t-0")}, ""},
	}.Check(t, func(c *Cluster) string {
		return Phrases(triage.UncheckedPartitions(c.Open()), "whether partitions are missing", "such as t-0")
	})
}

// The log has a damaged batch, which is an error. --ignore hides the findings with a code. The result has "shown" if the error is
// printed, "hidden errors" if the run says that it has hidden one, and "absent" if an ignored code matches no finding.
func TestWhatTheRulesHide(t *testing.T) {
	for _, row := range []struct {
		name  string
		rules triage.Rules
		want  string
	}{
		{"nothing is ignored", triage.Rules{}, "shown"},
		{"the error is ignored", triage.Rules{Ignore: []finding.Code{finding.BatchCRCMismatch}}, "hidden errors"},
		{"a code that no finding has is ignored", triage.Rules{Ignore: []finding.Code{finding.LogGarbage}}, "shown, absent"},
	} {
		_, found, result := check(Changed(t, "ab", Stopped, Corrupt(0)), row.rules)
		got := Those(If(found != nil, "shown"), If(!result.Tally.AfterTable(false).IsZero(), "hidden errors"), If(len(result.Absent) > 0, "absent"))
		if got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}

// --only or --ignore has hidden an error, and --format table only counts the other findings. If the table counts any faults, the advice
// is to show those first. Otherwise it is to show the hidden error.
func TestTheStepAfterATable(t *testing.T) {
	for hasFaults, want := range map[bool]string{true: "without --format table", false: "without --only and --ignore"} {
		if step := (triage.Tally{HiddenErrors: 1}).AfterTable(hasFaults); !strings.Contains(step.Instruction, want) {
			t.Errorf("the table has faults: %t, and the step is %q", hasFaults, step.Instruction)
		}
	}
}

// A copied partition has 7.index without its log. That is only the warning file-orphan, but it fails the run, because the missing log
// couldn't be checked. With --ignore file-orphan the run passes, and with another code it still fails.
func TestIgnoringAnOrphanAcceptsTheMissingLog(t *testing.T) {
	for code, fails := range map[finding.Code]bool{finding.FileOrphan: false, finding.LogGarbage: true} {
		c := Changed(t, "|a", Write("7.index", ""), copied)
		_, _, result := check(c, triage.Rules{FailOn: finding.Error, Ignore: []finding.Code{code}})
		if got := result.Outcome() != outcome.Fine; got != fails {
			t.Errorf("ignoring %s: the run fails: %t", code, got)
		}
	}
}

func at(c *Cluster, code finding.Code, severity finding.Severity, file string) *finding.Finding {
	f := finding.At(code, c.Path(file))
	f.Severity = severity
	return &f
}

// A dump advises about damage as a check does. It only gives its own hint, here "read the rest", if there is no damage and the run hasn't
// failed. The result is the suggested command, or "" for none.
func TestTheStepAfterADump(t *testing.T) {
	c := Changed(t, "ab", Stopped)
	damage := []*finding.Finding{at(c, finding.BatchCRCMismatch, finding.Error, "0.log")}
	hint := advice.Do("read the rest")
	for name, row := range map[string]struct {
		end  triage.DumpEnd
		want string
	}{
		"nothing is wrong":              {triage.DumpEnd{IfUndamaged: hint}, "read the rest"},
		"the dump has met damage":       {triage.DumpEnd{IfUndamaged: hint, Findings: damage}, "repair 0"},
		"the dump has printed an error": {triage.DumpEnd{IfUndamaged: hint, HasFailed: true, PrintedError: true}, ""},
	} {
		if got := gist(c, row.end.Next(c.Open())); got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}

// A copied partition has the indexes of segment 2, but not its log. A dump is no check, so it only advises putting the log back if it
// fails, and has printed no error that explains why.
func TestWhenADumpAdvisesAboutAMissingLog(t *testing.T) {
	c := Changed(t, "ab|c", Remove("2.log"), copied)
	c.Options.Scope = store.Scope{Logs: true, Selects: true}
	for name, row := range map[string]struct {
		end  triage.DumpEnd
		want string
	}{
		"the dump fails without an error": {triage.DumpEnd{HasFailed: true}, putLogsBack},
		"the dump has printed an error":   {triage.DumpEnd{HasFailed: true, PrintedError: true}, ""},
		"the dump doesn't fail":           {triage.DumpEnd{}, ""},
	} {
		if got := gist(c, row.end.Next(c.Open())); got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}

// A command has read an internal topic, such as __consumer_offsets, and has these findings. For damage, it suggests status --full with
// each damaged partition once, or with the archive that has it. The result is that command, or "" for none.
func TestTheStepAfterAReplay(t *testing.T) {
	c := Changed(t, "ab")
	damage := at(c, finding.BatchCRCMismatch, finding.Error, "0.log")
	type findings = []*finding.Finding
	for name, row := range map[string]struct {
		found    findings
		archives []string
		want     string
	}{
		"a note is no damage":         {findings{at(c, finding.OffsetGap, finding.Info, "0.log")}, nil, ""},
		"an unread file is no damage": {findings{at(c, finding.IOError, finding.Error, "0.log")}, nil, ""},
		"two damaged batches":         {findings{damage, damage}, nil, "status --full 0/t-0"},
		"damage in an archive":        {findings{damage}, []string{c.Path("../a.tar")}, "status --full a.tar"},
	} {
		if got := gist(c, triage.AfterDamagedReplay(row.found, row.archives, "")); got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}

// Each row has one finding with a next step of its own. The result is the suggested command, or a constant for advice without one, or ""
// for no step. The findings are made by hand, because the situations that cause them take large logs or remote storage.
func TestTheStepForSingleFindings(t *testing.T) {
	const remote = "../store/t-0-BwAAAAAAAAAAAAAAAAAAAA/00000000000000000000-CQAAAAAAAAAAAAAAAAAAAA"
	uploaded := With{Copy("0.log", remote+".log"), Copy("0.index", remote+".index"), Given(filepath.Dir(remote))}
	movedBatch := finding.Detail{BatchPosition: new(int64(0))}
	atRisk, known := finding.Detail{RecordsAtRisk: true}, finding.Detail{Baseline: true}
	for _, row := range []struct {
		name     string
		changes  With
		code     finding.Code
		severity finding.Severity
		file     string
		detail   finding.Detail
		want     string
	}{
		// A few notes have a step, unless the user has accepted them with --baseline (known), or the step is impossible.
		{"timestamps in seconds", nil, finding.TimestampUnit, finding.Info, "0.log", finding.Detail{}, sendMilliseconds},
		{"the baseline has those timestamps", nil, finding.TimestampUnit, finding.Info, "0.log", known, ""},
		{"the baseline has a sparse index", nil, finding.IndexSparse, finding.Info, "0.index", known, ""},
		{"a sparse index is read-only", With{readOnly}, finding.IndexSparse, finding.Info, "0.index", finding.Detail{}, ""},

		// If an index disagrees with a batch, the batch may have the wrong offset, which a rebuild would hide. So the step is to
		// compare with another replica. But a wrong .txnindex can't wait, because it shows aborted records to consumers.
		{"an entry may show a moved batch", nil, finding.IndexOffsetMismatch, finding.Error, "0.index", movedBatch, "compare 0/t-0 OTHER-DIR"},
		{"a .txnindex must be rebuilt anyway", With{Stopped}, finding.TxnIndexMismatch, finding.Error, "0.txnindex", movedBatch, rebuildInPlace + "0/t-0"},

		// A warning only leads to status if a broker loads the files.
		{"a warning puts records at risk", nil, finding.SegmentsTruncated, finding.Warning, "0.log", atRisk, "status 0"},
		{"the same warning in a copy", With{copied}, finding.SegmentsTruncated, finding.Warning, "0.log", atRisk, "explain segments-truncated"},
		{"a copy has an index without its log", With{copied}, finding.FileOrphan, finding.Warning, "0.index", finding.Detail{}, putLogsBack},

		// A log dir inside another one wasn't checked.
		{"a log dir is in a log dir", With{On("0/inner", Mkdir("."), Meta("version=0"), Has("u-0", ""))}, finding.IOError, finding.Error, "inner", finding.Detail{}, "sanity-check 0/inner"},
		{"the inner log dir has an unknown format", With{On("0/inner", Mkdir("."), Meta("version=0"), Has("u-0", ""))}, finding.Unsupported, finding.Error, "inner", finding.Detail{}, "explain unsupported"},

		// kafsck changes nothing in a folder of remote segments.
		{"a remote index is rebuilt elsewhere", uploaded, finding.IndexSize, finding.Error, remote + ".index", finding.Detail{}, "rebuild-index --only-damaged --out-dir OUT store/t-0-BwAAAAAAAAAAAAAAAAAAAA"},
		{"a remote log", uploaded, finding.BatchCRCMismatch, finding.Error, remote + ".log", finding.Detail{}, downloadSegmentAgain},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := Changed(t, "ab", row.changes)
			f := at(c, row.code, row.severity, row.file)
			f.Detail = row.detail
			if got := gist(c, triage.Next(c.Open(), []*finding.Finding{f})); got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
		})
	}
}
