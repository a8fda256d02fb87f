//go:build kafka && unix

package advice

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/advicetest"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// stepTrial carries out a step on damage for which it is recommended, and compares the
// behaviour of the real Kafka with what the step promises. It gets Kafka and a copy
// of the log dir of a broker that was stopped cleanly.
type stepTrial func(t *testing.T, k *oracle.Client, logDir string)

// trials lists all recommended steps that change files or let a broker change them,
// by the beginning of their command, or of their text if they have no command.
var trials = []struct {
	name  string
	try   stepTrial
	steps []string
}{
	{"salvage", salvageTrial, []string{"kafsck salvage DIR --out-dir OUT"}},
	{"decoded", decodeTrial, []string{"kafsck salvage DIR --decode --out-dir OUT"}},
	{"git", gitTrial, []string{finding.StopGitConversion, finding.CopyOriginalsAgain}},
	{"healed", healTrial, []string{"kafsck salvage DIR --heal --out-dir OUT"}},
	{"expired", expiredTrial, []string{"if you need the records, give the .log.deleted files"}},
	{"truncated", truncatedTrial, []string{"if you need the records, move the .log.deleted files"}},
	{"renamed", renamedTrial, []string{"if the segment was renamed, give it its name back"}},
	{"index", indexTrial, []string{"kafsck rebuild-index --only-damaged --in-place DIR"}},
	{"sparse index", sparseIndexTrial, []string{"kafsck rebuild-index --in-place DIR"}},
	{"snapshots", snapshotTrial, []string{"kafsck rebuild-index --kinds snapshot --in-place DIR"}},
	{"restored", restoredTrial, []string{
		"if the log dir has partitions, restore meta.properties", "set metadata.log.dir to the log dir", "if you don't need them, move the directory out",
		"to keep the records, set log.retention.ms=-1", "if the log begins at offset 0",
	}},
	{"bad snapshot", badSnapshotTrial, []string{"do nothing: the broker deletes"}},
	{"preallocated", preallocatedTrial, []string{"do nothing if this is the newest segment", "kafsck rebuild-index --only-damaged --in-place DIR"}},
	{"deletion", deletionTrial, []string{"do nothing, unless you need the data", "if you don't need them, run kafsck status with --accept-deletion"}},
	{"strange directory", strangeDirTrial, []string{"while the broker is stopped, move the file or directory out", "if the directory's id belongs to a topic with another name"}},
	{"topic id", partitionMetadataTrial, []string{"while the broker is stopped, copy the file from another"}},
	{"cluster id", metaPropertiesTrial, []string{"while the broker is stopped, copy the values from"}},
	{"twice", duplicateTrial, []string{"while the broker is stopped, move the directory that kafsck status names"}},
	{"checkpoint", checkpointTrial, []string{"for log-start-offset-checkpoint: while the broker is stopped, correct"}},
	{"checkpoints away", checkpointsAwayTrial, []string{"for recovery-point-, replication- and cleaner-offset-checkpoint"}},
	{"fetched anew", refetchTrial, []string{
		"if another broker leads the partition", "if you have replaced the disk", "if the disk is new, format it",
		"or move replicas to another disk", "if this is a new node that was cloned",
	}},
	{"lost disk", lostDiskTrial, []string{"if you have taken the disk out of log.dirs"}},
	{"controller", controllerTrial, []string{"if a majority of the controllers is running without this node"}},
	{"go on", goOnTrial, []string{"to unblock the consumers for now, move them past", "move the consumers past"}},
	{"owner", ownerTrial, []string{"make the broker's user the owner"}},
	{"time unit", timeUnitTrial, []string{
		"make the producer send milliseconds", "for seconds: to keep the existing records", "for microseconds or nanoseconds: to free the space",
	}},
	{"abort", abortTrial, nil}, // only kafsck transactions prints that command
}

// elsewhere lists steps that need more than the files.
var elsewhere = []string{
	"don't start the broker yet", "mount the right volumes", "before you delete anything, find out which id",
	"check the disk", "if permissions are missing", "try a newer release",
	"check that the right disk", "search the broker's log", "if the file is a copy, such as a test fixture, capture it again",
	"if that file has no such line, or the broker is running again", "download the objects of that segment again",
}

// undoing lists steps that only bring back the files and settings on which the broker ran.
// They aren't tried with Kafka.
var undoing = []string{
	"mount the disk", "if the metadata log is complete and belongs to this voter", "go back to the old configuration",
	"start the release that ran before", "correct log.dirs", "if the quorum is static", "if the setting is missing", "if epochs are missing",
	"take the cluster.id from another node", "with ZooKeeper, first check that ZooKeeper still has its data",
	"if this node had a different volume before", "if only the configuration changed", "if the broker had data there",
	"move the directory back to the log dir", "do nothing if this is only a note",
	"only if you know that the records were deleted on purpose", "if nobody deleted the records, restore leader-epoch-checkpoint",
}

// triedByOthers lists steps that other tests carry out, with Kafka as the judge.
var triedByOthers = []string{
	"kafsck rebuild-metadata LOGDIR --out-dir OUT", // TestClusterComesBack
	"kafsck repair ",          // chaos.TestBrokersAgree
	"don't delete the volume", // incidents.TestIncidents
	"or grow the volume",      // incidents.TestIncidents
	"kafsck usage --free ",    // usage.TestBrokerDeletesWhatFreeDeletes

	"first start a broker that has all records",                       // aged.TestTheOrderOfStartsLosesNothing
	"if so, replace this replica with a copy of it",                   // matrix.TestBrokersWorkWithWhatKafsckWrites
	"stop the broker, and delete the files in remote-log-index-cache", // incidents.TestRepairsOfTieredTopics
	"when you format a controller",                                    // incidents.TestNewDiskOfAVoter
	"while Graylog is stopped, rename",                                // incidents.TestGraylogReadOffset
	"or, if you know that all messages in the journal",                // incidents.TestGraylogReadOffset
}

// looks lists the commands that only read.
var looks = []string{
	"kafsck dump ", "kafsck index ", "kafsck lookup ", "kafsck compare ", "kafsck recovery ", "kafsck transactions ", "kafsck cluster ", "kafsck version",
	"kafsck groups ", "kafsck status ", "kafsck sanity-check ", "kafsck rebuild-index DIR", "kafka-transactions.sh --bootstrap-server HOST:9092 find-hanging ",
	"kafsck rebuild-index --only-damaged DIR",
}

// Every step that an explanation recommends is carried out here and works, or is in a list above.
func TestRecommendedStepsHelp(t *testing.T) {
	begins := func(text string) func(string) bool {
		return func(start string) bool { return strings.HasPrefix(text, start) }
	}
	recommended := map[string]bool{}
	for _, e := range finding.Explanations() {
		for _, s := range e.Next {
			text := textOf(s)
			if slices.ContainsFunc(slices.Concat(elsewhere, undoing, triedByOthers, looks), begins(text)) {
				continue
			}
			tried := false
			for _, trial := range trials {
				for _, step := range trial.steps {
					if strings.HasPrefix(text, step) {
						recommended[step], tried = true, true
					}
				}
			}
			if !tried {
				t.Errorf("%s: nobody has tried what is recommended: %s", e.Code, text)
			}
		}
	}
	for _, code := range advicetest.Codes(advicetest.Kafka) {
		e, _ := finding.Explain(code)
		first := slices.IndexFunc(e.Next, func(s finding.Step) bool { return !slices.ContainsFunc(elsewhere, begins(textOf(s))) })
		if first < 0 || slices.ContainsFunc(slices.Concat(undoing, looks), begins(textOf(e.Next[first]))) {
			t.Errorf("%s: no test carries out its first step", code)
		}
	}
	for _, trial := range trials {
		t.Run(trial.name, func(t *testing.T) {
			for _, step := range trial.steps {
				if !recommended[step] {
					t.Errorf("nothing recommends %q", step)
				}
			}
			trial.try(t, oracle.Open(t), fixture.Copy(t, "kafka-4.4.0/closed"))
		})
	}
}

func textOf(s finding.Step) string {
	if s.Command != "" {
		return s.Command
	}
	return s.Do
}

// works runs a command of kafsck that must succeed.
func works(t *testing.T, args ...string) {
	t.Helper()
	if stdout, stderr, code := cmdtest.Run(t, args...); code != cmdtest.ExitOK && code != cmdtest.ExitDamage {
		t.Fatalf("%s: exit %d\n%s%s", args, code, stdout, stderr)
	}
}

func change(t *testing.T, file string, f func([]byte) []byte) (before []byte) {
	t.Helper()
	before, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, f(bytes.Clone(before)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return before
}

func move(t *testing.T, from, to string) {
	t.Helper()
	if err := os.Rename(from, to); err != nil {
		t.Fatal(err)
	}
}

func same(t *testing.T, what string, want, got any) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s: -want +got\n%s", what, diff)
	}
}

var small = oracle.LogOpts{IndexInterval: new(4096), MaxIndexSize: 10 << 20, NowMs: 1}

// A segment that a recovery has cut off is moved away. The broker loads the rest, and salvage reads the moved file.
func truncatedTrial(t *testing.T, k *oracle.Client, logDir string) {
	const last, recordsInLast = "00000000000000001800", 450
	dir := filepath.Join(logDir, "many-0")
	for _, suffix := range []string{".log", ".index", ".timeindex"} {
		move(t, filepath.Join(dir, last+suffix), filepath.Join(dir, last+suffix+".deleted"))
	}
	kept := filepath.Join(t.TempDir(), last+".log.deleted")
	move(t, filepath.Join(dir, last+".log.deleted"), kept)
	if l := k.Load(dir, oracle.LoadOpts{LogOpts: small}); !l.Loaded {
		t.Errorf("%+v", l)
	}
	out := filepath.Join(t.TempDir(), "out")
	works(t, "salvage", kept, "--as", "many-0", "--out-dir", out)
	records := 0
	for _, b := range k.Records(filepath.Join(out, "many-0", last+".log"), oracle.RecordsOpts{}).Batches {
		records += len(b.Records)
	}
	same(t, "saved records", recordsInLast, records)
}

// The broker loads a compacted log without its renamed segment, and doesn't notice. With the name, it has the records again.
func renamedTrial(t *testing.T, k *oracle.Client, _ string) {
	var segments []*batchtest.Segment
	for offset, key := range []string{"a", "b", "c"} {
		segments = append(segments, batchtest.NewSegment(int64(offset), batchtest.NewBatch(int64(offset), 1000, batchtest.KV(key, "value"))))
	}
	logDir := t.TempDir()
	files := batchtest.LogDir{
		Partitions: []*batchtest.Partition{{Topic: "t", Segments: segments}},
		Files:      map[string][]byte{"cleaner-offset-checkpoint": batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: 2})},
	}
	dir := filepath.Join(logDir, "t-0")
	middle := filepath.Join(dir, "00000000000000000001")
	// The indexes are gone, as after a startup without their log.
	if err := errors.Join(files.Write(logDir), os.Remove(middle+".index"), os.Remove(middle+".timeindex")); err != nil {
		t.Fatal(err)
	}
	expect := func(state string, isReported bool, wantEnds ...int64) {
		stdout, _, _ := cmdtest.Run(t, "sanity-check", logDir)
		same(t, state+": reported", isReported, bytes.Contains(stdout, []byte(finding.SegmentRenamed)))
		var ends []int64
		for _, segment := range k.Load(dir, oracle.LoadOpts{LogOpts: small, Clean: true}).Segments {
			ends = append(ends, segment.NextOffset)
		}
		same(t, state+": the ends of the segments", wantEnds, ends)
	}
	move(t, middle+".log", middle+".log.1")
	expect("renamed", true, 1, 3)
	move(t, middle+".log.1", middle+".log")
	expect("with its name", false, 1, 2, 3)
	move(t, middle+".log", filepath.Join(t.TempDir(), "kept"))
	expect("moved out", false, 1, 3)
}

// The broker removes a .log.deleted at startup. Salvage saves its records in a log that the broker loads.
func expiredTrial(t *testing.T, k *oracle.Client, logDir string) {
	const first, recordsInFirst = "00000000000000000000", 450
	dir, out := filepath.Join(logDir, "many-0"), filepath.Join(t.TempDir(), "out")
	for _, suffix := range []string{".log", ".index", ".timeindex"} {
		move(t, filepath.Join(dir, first+suffix), filepath.Join(dir, first+suffix+".deleted"))
	}
	deleted := filepath.Join(dir, first+".log.deleted")
	works(t, "salvage", deleted, "--out-dir", out)
	saved := filepath.Join(out, "many-0")
	if l := k.Load(saved, oracle.LoadOpts{LogOpts: small}); !l.Loaded {
		t.Errorf("%+v", l)
	}
	records := 0
	for _, b := range k.Records(filepath.Join(saved, first+".log"), oracle.RecordsOpts{}).Batches {
		records += len(b.Records)
	}
	same(t, "saved records", recordsInFirst, records)
	move(t, deleted, filepath.Join(t.TempDir(), "kept"))
	if l := k.Load(dir, oracle.LoadOpts{LogOpts: small, Clean: true}); !l.Loaded {
		t.Errorf("without the file: %+v", l)
	}
}

// Salvage recovers everything but the damaged batch. The broker loads the result,
// including the leader epochs, which can replace the damaged file.
func salvageTrial(t *testing.T, k *oracle.Client, logDir string) {
	dir, out := filepath.Join(logDir, "codec-none-0"), filepath.Join(t.TempDir(), "out")
	change(t, filepath.Join(dir, "00000000000000000000.log"), func(b []byte) []byte { b[600000] ^= 1; return b })
	epochs := change(t, filepath.Join(dir, "leader-epoch-checkpoint"), func([]byte) []byte { return []byte("0\n1\nzero zero\n") })
	if l := k.Load(dir, oracle.LoadOpts{LogOpts: small, Clean: true}); l.Loaded {
		t.Error("a malformed leader-epoch-checkpoint is loaded")
	}
	works(t, "salvage", dir, "--out-dir", out)
	l := k.Load(filepath.Join(out, "codec-none-0"), oracle.LoadOpts{LogOpts: small})
	if !l.Loaded || l.LogEndOffset != 6000 || len(l.ChangesByLoad.Removed) > 0 {
		t.Errorf("%+v", l)
	}
	records := 0
	for _, name := range []string{"00000000000000000000.log", "00000000000000003201.log"} {
		for _, b := range k.Records(filepath.Join(out, "codec-none-0", name), oracle.RecordsOpts{}).Batches {
			records += len(b.Records)
		}
	}
	same(t, "records", 6000-11, records)
	anew, err := os.ReadFile(filepath.Join(out, "codec-none-0", "leader-epoch-checkpoint"))
	if err != nil {
		t.Fatal(err)
	}
	same(t, "leader epochs", string(epochs), string(anew))
}

// A batch with a correct checksum may still not be readable. Kafka reads every batch of the salvaged copy.
func decodeTrial(t *testing.T, k *oracle.Client, _ string) {
	record := batchtest.KV("key", "value")
	overcounted := batchtest.NewBatch(1, 1000, record)
	overcounted.Count = new(int32(2))
	segment := batchtest.NewSegment(0, batchtest.NewBatch(0, 1000, record), overcounted, batchtest.NewBatch(2, 1000, record))
	dir, out := filepath.Join(t.TempDir(), "t-0"), filepath.Join(t.TempDir(), "out")
	const log = "00000000000000000000.log"
	if err := errors.Join(os.Mkdir(dir, 0o755), os.WriteFile(filepath.Join(dir, log), segment.Data, 0o600)); err != nil {
		t.Fatal(err)
	}
	works(t, "salvage", dir, "--decode", "--out-dir", out)
	saved := filepath.Join(out, "t-0")
	if l := k.Load(saved, oracle.LoadOpts{LogOpts: small}); !l.Loaded || l.LogEndOffset != 3 {
		t.Errorf("%+v", l)
	}
	var offsets []int64
	for _, b := range k.Records(filepath.Join(saved, log), oracle.RecordsOpts{}).Batches {
		for _, r := range b.Records {
			offsets = append(offsets, r.Offset)
		}
	}
	same(t, "offsets", []int64{0, 2}, offsets)
}

// An index with only its last entry is right, and slow. Afterwards it is the one that Kafka wrote.
func sparseIndexTrial(t *testing.T, _ *oracle.Client, logDir string) {
	dir := filepath.Join(logDir, "codec-none-0")
	index := filepath.Join(dir, "00000000000000000000.index")
	var want []byte
	change(t, index, func(b []byte) []byte {
		want = slices.Clone(b)
		return b[len(b)-8:]
	})
	works(t, "rebuild-index", "--in-place", dir)
	got, err := os.ReadFile(index)
	if err != nil {
		t.Fatal(err)
	}
	same(t, "the index", want, got)
}

// With the new index Kafka finds all records again.
func indexTrial(t *testing.T, k *oracle.Client, logDir string) {
	dir := filepath.Join(logDir, "codec-none-0")
	var offsets []int64
	for offset := int64(0); offset <= 3200; offset += 100 {
		offsets = append(offsets, offset)
	}
	found := func() (all []any) {
		for _, a := range k.Lookup(dir, 0, offsets, nil, oracle.LookupOpts{}).ByOffset {
			all = append(all, a.Found)
		}
		return all
	}
	want := found()
	change(t, filepath.Join(dir, "00000000000000000000.index"), func(b []byte) []byte {
		for i := 7; i < len(b); i += 8 {
			b[i] ^= 1 // positions inside batches
		}
		return b
	})
	if cmp.Equal(want, found()) {
		t.Error("the damage does no harm")
	}
	works(t, "rebuild-index", "--only-damaged", "--in-place", dir)
	same(t, "batches found", want, found())
}

// producers returns what a broker knows after a clean start.
func producers(k *oracle.Client, dir string) []oracle.Producer {
	return k.Load(dir, oracle.LoadOpts{LogOpts: small, Clean: true}).Producers
}

// Without snapshots the broker forgets its producers. With new snapshots it knows
// them.
func snapshotTrial(t *testing.T, k *oracle.Client, logDir string) {
	dir := filepath.Join(logDir, "txn-0")
	want := producers(k, dir)
	list, err := filepath.Glob(filepath.Join(dir, "*.snapshot"))
	if err != nil || len(list) == 0 || len(want) == 0 {
		t.Fatal(err, list, want)
	}
	for _, name := range list {
		remove(t, name)
	}
	if got := producers(k, dir); len(got) > 0 {
		t.Errorf("known without a snapshot: %v", got)
	}
	works(t, "rebuild-index", "--kinds", "snapshot", "--in-place", dir)
	same(t, "producers", want, producers(k, dir))
}

// A broker ignores a damaged snapshot, and still knows its producers.
func badSnapshotTrial(t *testing.T, k *oracle.Client, logDir string) {
	dir := filepath.Join(logDir, "txn-0")
	want := producers(k, dir)
	list, err := filepath.Glob(filepath.Join(dir, "*.snapshot"))
	if err != nil || len(list) == 0 {
		t.Fatal(err)
	}
	change(t, list[len(list)-1], func(b []byte) []byte { b[len(b)-1] ^= 1; return b })
	l := k.Load(dir, oracle.LoadOpts{LogOpts: small, Clean: true})
	same(t, "producers", want, l.Producers)
}

// The start truncates preallocated indexes, and no record is lost. A closed one is
// rebuilt without its zeros.
func preallocatedTrial(t *testing.T, k *oracle.Client, logDir string) {
	dir := filepath.Join(logDir, "many-0")
	change(t, filepath.Join(dir, "00000000000000001800.index"), func(b []byte) []byte { return append(b, make([]byte, 80000)...) })
	l := k.Load(dir, oracle.LoadOpts{LogOpts: small})
	if !l.Loaded || l.LogEndOffset != 2250 {
		t.Errorf("%+v", l)
	}
	closed := filepath.Join(dir, "00000000000000000450.index")
	brokers := change(t, closed, func(b []byte) []byte { return append(b, make([]byte, 80000)...) })
	works(t, "rebuild-index", "--only-damaged", "--in-place", dir)
	same(t, "the closed index", brokers, change(t, closed, bytes.Clone))
}
