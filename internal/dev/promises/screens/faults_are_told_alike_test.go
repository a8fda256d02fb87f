package screens

// This file damages the files of real brokers at random, and requires that the commands tell each fault alike.

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// toldFault has the fields of a finding, or of a problem of status, that the commands must agree on.
type toldFault struct {
	Type     string
	Code     finding.Code
	Severity string
	File     string
	Position int64
	Message  string
	Broker   string
	Detail   finding.Detail
	Start    string // of the last object of status
	Reason   string // for that answer
}

func toldBy(ctx context.Context, t *testing.T, kind string, args ...string) (all []toldFault) {
	t.Helper()
	for line := range strings.Lines(stdoutOf(ctx, append(args, "--format=json")...)) {
		var header struct{ Type string }
		if err := json.Unmarshal([]byte(line), &header); err != nil {
			t.Fatal(err)
		}
		if header.Type != kind {
			continue
		}
		var told toldFault
		if err := json.Unmarshal([]byte(line), &told); err != nil {
			t.Fatal(err)
		}
		if told.Severity != finding.Info.String() {
			all = append(all, told)
		}
	}
	return all
}

// fileDamage returns new content for a file. used is the length of the content without its preallocated zeros.
type fileDamage func(random *rand.Rand, content []byte, used int) []byte

func flipAnyBit(random *rand.Rand, content []byte, used int) []byte {
	content[random.IntN(used)] ^= 1 << random.IntN(8)
	return content
}

func cutLastBytes(random *rand.Rand, content []byte, used int) []byte {
	return content[:used-1-random.IntN(min(used, 60))]
}

func zeroLastBytes(random *rand.Rand, content []byte, used int) []byte {
	clear(content[used-1-random.IntN(min(used, 600)):])
	return content
}

func appendZeros(_ *rand.Rand, content []byte, _ int) []byte {
	return append(content, make([]byte, 4096)...)
}

func fillWithGarbage(random *rand.Rand, content []byte, used int) []byte {
	for i := range used {
		content[i] = byte(random.Uint32())
	}
	return content
}

// damageAnyFile damages a log or an index of a partition, half of the time in the newest segment, and returns its path.
func damageAnyFile(t *testing.T, random *rand.Rand, partition string) string {
	t.Helper()
	extensions := []string{".log", ".log", ".index", ".index", ".timeindex", ".txnindex"}
	extension := extensions[random.IntN(len(extensions))]
	paths, _ := filepath.Glob(filepath.Join(partition, "*"+extension))
	if len(paths) == 0 {
		return ""
	}
	path := paths[min(len(paths)-1, random.IntN(2*len(paths)))]
	content := filetest.Content(t, path)
	used := len(bytes.TrimRight(content, "\x00"))
	if used == 0 {
		return ""
	}
	damages := []fileDamage{flipAnyBit, cutLastBytes, zeroLastBytes, fillWithGarbage}
	if extension == ".log" {
		damages = []fileDamage{flipAnyBit, cutLastBytes, zeroLastBytes, appendZeros}
	}
	filetest.Put(t, path, damages[random.IntN(len(damages))](random, content, used))
	return path
}

// enterCapture changes to a copy of one image of a captured state, and returns a context with the clock of that day.
func enterCapture(t *testing.T, state, image string) context.Context {
	t.Helper()
	root := filepath.Join(fixture.State(t, state, image), image)
	ctx := fixture.AfterCapture(t, root)
	t.Chdir(root)
	return ctx
}

// capturedBroker changes to a directory with the log dir "d1" of a real broker.
func capturedBroker(t *testing.T, image string, withZooKeeper bool) context.Context {
	t.Helper()
	ctx := enterCapture(t, "killed", image)
	if withZooKeeper {
		filetest.Put(t, "d1/meta.properties", []byte("version=0\nbroker.id=1\n"))
		if err := os.RemoveAll("d1/__cluster_metadata-0"); err != nil {
			t.Fatal(err)
		}
	}
	return ctx
}

// damagedBroker is a capturedBroker that has crashed or was shut down cleanly, with up to three faults in one partition.
func damagedBroker(t *testing.T, seed uint64) (ctx context.Context, partition string) {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 0))
	image := []string{"a/killed", "a/killed-recovered"}[random.IntN(2)]
	withZooKeeper := random.IntN(3) == 0
	ctx = capturedBroker(t, image, withZooKeeper)
	partition = filepath.Join("d1", []string{"txn-0", "idem-0"}[random.IntN(2)])
	for range 1 + random.IntN(3) {
		t.Log("damaged:", damageAnyFile(t, random, partition))
	}
	return ctx, partition
}

func checkFaultsAreToldAlike(t *testing.T, from, to uint64) {
	for seed := from; seed < to; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			ctx, partition := damagedBroker(t, seed)
			findings := toldBy(ctx, t, "finding", "sanity-check", partition)
			checkStatusNamesTheFindings(ctx, t, partition, findings)
			checkEndHasOneEffect(ctx, t, partition, findings)
		})
	}
}

func TestFaultsAreToldAlike(t *testing.T) { checkFaultsAreToldAlike(t, 0, 25) }

func stopsStartup(f toldFault) bool {
	return slices.Contains(f.Detail.Harms, finding.StartupFails) || strings.Contains(f.Broker, "does not load")
}

func checkStatusNamesTheFindings(ctx context.Context, t *testing.T, partition string, findings []toldFault) {
	t.Helper()
	screen := stdoutOf(ctx, "sanity-check", partition)
	for _, problem := range toldBy(ctx, t, "problem", "status", "--full", "d1") {
		isSame := func(f toldFault) bool { return f.Code == problem.Code && f.File == problem.File }
		// Only status asks the transaction coordinator whether a log had more records.
		if problem.Code == finding.RecordsMissing {
			continue
		}
		if !slices.ContainsFunc(findings, isSame) || !regexp.MustCompile(" "+string(problem.Code)+"[:,\n]").MatchString(screen) {
			t.Errorf("status names %s in %s, but sanity-check says:\n%s", problem.Code, problem.File, screen)
		}
	}
	answer := toldBy(ctx, t, "status", "status", "--full", "d1")[0]
	if strings.HasPrefix(answer.Reason, "startup would fail") != slices.ContainsFunc(findings, stopsStartup) {
		t.Errorf("status says %q, but sanity-check says:\n%s", answer.Reason, screen)
	}
	if answer.Start == "yes" && slices.ContainsFunc(findings, harmsClients) {
		t.Errorf("status says that startup is safe, but sanity-check says:\n%s", screen)
	}
}

// harmsClients reports whether a damaged index costs more than time or disk space.
func harmsClients(f toldFault) bool {
	mild := []finding.Harm{finding.LateRetention, finding.SlowFetches, finding.RecoveryAtStartup}
	return len(f.Detail.Harms) > 0 && !slices.Contains(mild, f.Detail.Harms[0])
}

// Zeros that begin inside an entry leave a wrong one, which looks like what a truncation leaves in an open index.
func TestZerosInAClosedIndexExcuseNoWrongEntry(t *testing.T) {
	ctx := capturedBroker(t, "a/killed-recovered", false)
	const index = "d1/txn-0/00000000000000000310.index"
	intact := filetest.Content(t, index)
	harmful := 0
	for from := range intact {
		zeroed := make([]byte, len(intact)+indexfile.OffsetEntrySize)
		copy(zeroed, intact[:from])
		filetest.Put(t, index, zeroed)
		findings := toldBy(ctx, t, "finding", "sanity-check", "d1/txn-0")
		if slices.ContainsFunc(findings, harmsClients) {
			harmful++
			checkStatusNamesTheFindings(ctx, t, "d1/txn-0", findings)
		}
	}
	if harmful == 0 {
		t.Error("no damage has harmed clients")
	}
}

// checkEndHasOneEffect compares what the commands say about damage at the end of the log. Only sanity-check simulates
// startup and reads the earlier segments, so it may know better if those matter.
func checkEndHasOneEffect(ctx context.Context, t *testing.T, partition string, findings []toldFault) {
	t.Helper()
	logs, _ := filepath.Glob(filepath.Join(partition, "*.log"))
	newest := logs[len(logs)-1]
	isInOlderLog := func(f toldFault) bool { return f.File != newest && f.Code.Class().HarmsLog() }
	if slices.ContainsFunc(findings, stopsStartup) || slices.ContainsFunc(findings, isInOlderLog) {
		return
	}
	base := logdir.ParseName(filepath.Base(newest)).BaseOffset
	for _, command := range [][]string{
		{"dump", "--only-damaged"}, {"index"}, {"rebuild-index"}, {"lookup", "--verify", "--offset", strconv.FormatInt(base, 10)},
	} {
		for _, told := range toldBy(ctx, t, "finding", append(command, partition)...) {
			contradicts := func(f toldFault) bool {
				isSameEnd := f.Code.IsTail() && f.Code == told.Code && f.File == told.File && f.Position == told.Position
				return isSameEnd && !strings.HasSuffix(f.Broker, told.Broker)
			}
			if i := slices.IndexFunc(findings, contradicts); i >= 0 {
				t.Errorf("%s: %s says %q, but sanity-check says %q", told.Code, command[0], told.Broker, findings[i].Broker)
			}
		}
	}
}

// Kafka 4.4 refuses this version of an entry, but the releases that run with ZooKeeper only read its other byte.
func TestEffectsAssumeTheReleaseThatStatusDoes(t *testing.T) {
	for _, withZooKeeper := range []bool{false, true} {
		ctx := capturedBroker(t, "a/killed-recovered", withZooKeeper)
		const index = "d1/txn-0/00000000000000000004.txnindex"
		content := filetest.Content(t, index)
		content[1] = 3
		filetest.Put(t, index, content)
		findings := toldBy(ctx, t, "finding", "sanity-check", "d1/txn-0")
		if slices.ContainsFunc(findings, stopsStartup) == withZooKeeper {
			t.Errorf("with ZooKeeper: %v: %+v", withZooKeeper, findings)
		}
		checkStatusNamesTheFindings(ctx, t, "d1/txn-0", findings)
	}
}

func TestALookupDoesNotVouchForABrokerThatFailsToStart(t *testing.T) {
	ctx := capturedBroker(t, "a/killed-recovered", false)
	const index = "d1/txn-0/00000000000000000310.index"
	filetest.Put(t, index, append(filetest.Content(t, index), 1))
	lookup := []string{"--offset", "312", "d1/txn-0"}
	if screen := runOnScreen(ctx, "lookup", lookup).all(); !strings.Contains(screen, "gives the same answer") || !strings.Contains(screen, "effect:") {
		t.Errorf("with a harmless fault:\n%s", screen)
	}
	filetest.Put(t, "d1/txn-0/00000000000000000004.txnindex", bytes.Repeat([]byte{0x55}, 34))
	if screen := runOnScreen(ctx, "lookup", lookup).all(); !strings.Contains(screen, "fails with KafkaException at startup") {
		t.Errorf("with a .txnindex that doesn't load:\n%s", screen)
	}
}

func TestAnEndThatStartupCutsOffIsToldOnce(t *testing.T) {
	ctx := capturedBroker(t, "a-torn/torn", false)
	screen := runOnScreen(ctx, "status", []string{"d1"}).all()
	for _, partition := range []string{"idem-0", "idem-1", "zs-0"} { // only the first is no error
		if strings.Count(screen, partition) != 1 {
			t.Errorf("%s:\n%s", partition, screen)
		}
	}
}

func TestAdviceKeepsTheOtherBrokersThatTheUserNamedByTheirFolders(t *testing.T) {
	s := singleBrokerWith(t, 1)
	for node, folder := range []string{"first", "second", "backups/third"} {
		s.Must(fixture.CopyTree(s.At(folder+"/data"), s.At("data")))
		s.EditMeta(folder+"/data", "node.id=.*", fmt.Sprint("node.id=", node))
		s.EditMeta(folder+"/data", "directory.id=.*", "")
	}
	s.Must(fixture.CopyTree(s.At("backups/older"), s.At("backups/third")))
	partitionHarms["zeroed batch"](s, "first/data/orders-0")
	t.Chdir(s.Root)
	screen := runOnScreen(s.Context(), "sanity-check", []string{"first", "second", "backups"}).all()
	if !strings.HasSuffix(screen, "next: kafsck repair "+filepath.FromSlash("first/data second/data")) {
		t.Error(screen)
	}
}

// editAt overwrites four bytes of a file, which is more than kafsck can correct.
func editAt(t *testing.T, path string, position int) {
	t.Helper()
	content := filetest.Content(t, path)
	copy(content[position:], "XXXX")
	filetest.Put(t, path, content)
}

func TestCountsOfADamagedBatchAreNoMoreExactThanTheFiles(t *testing.T) {
	ctx := capturedBroker(t, "a/killed", false)
	const inLastOffsetDelta = 3000
	editAt(t, "d1/idem-0/00000000000000000000.log", inLastOffsetDelta)
	if screen := stdoutOf(ctx, "recovery", "--all", "d1"); !strings.Contains(screen, "offsets 20 to 310;") {
		t.Error(screen)
	}
	// This batch has 9 offsets, but compaction has left only 2 records.
	editAt(t, "d1/compacted-0/00000000000000000000.log", 1000)
	if screen := stdoutOf(ctx, "status", "--topic", "compacted", "d1"); !strings.Contains(screen, "  up to 9\n") {
		t.Error(screen)
	}
}

func TestDamageBeforeTheLogStartStopsNoConsumer(t *testing.T) {
	ctx := enterCapture(t, "deleterecords", "a/stopped")
	editAt(t, "d1/trimmed-0/00000000000000000095.log", 2000) // the log starts at offset 187
	findings := toldBy(ctx, t, "finding", "sanity-check", "d1/trimmed-0")
	if len(findings) != 1 || !strings.HasPrefix(findings[0].Broker, "no consumer reads") {
		t.Errorf("%+v", findings)
	}
	for _, command := range []string{"dump", "sanity-check", "status"} {
		screen := runOnScreen(ctx, command, []string{"d1/trimmed-0"}).all()
		if strings.Contains(screen, "can continue at") || strings.Contains(screen, "get stuck") {
			t.Errorf("%s:\n%s", command, screen)
		}
	}
	if plan := stdoutOf(ctx, "repair", "d1"); !strings.Contains(plan, "damaged bytes before the log start offset") {
		t.Error(plan)
	}
	// Recovery truncates the log there, and then deletes it because it ends before its start.
	filetest.Put(t, "d1/recovery-point-offset-checkpoint", []byte("0\n0\n"))
	if err := os.Remove("d1/.kafka_cleanshutdown"); err != nil {
		t.Fatal(err)
	}
	checkStatusNamesTheFindings(ctx, t, "d1/trimmed-0", findings)
}

// A .txnindex that fails its check makes startup recover that one segment, as a missing .index does.
func TestEveryCommandKnowsThatATxnIndexCausesARecovery(t *testing.T) {
	const segment = "d1/txn-0/00000000000000000004"
	withZeroedTxnIndex := func() context.Context {
		ctx := capturedBroker(t, "a/killed-recovered", false)
		filetest.Put(t, segment+".txnindex", make([]byte, len(filetest.Content(t, segment+".txnindex"))))
		return ctx
	}
	ctx := withZeroedTxnIndex()
	const inPositionOfThirdEntry = 20
	editAt(t, segment+".index", inPositionOfThirdEntry)
	wrongOffset := 4 + int64(filetest.Content(t, segment+".index")[inPositionOfThirdEntry-1])
	if screen := stdoutOf(ctx, "lookup", "--offset", fmt.Sprint(wrongOffset), "d1/txn-0"); !strings.Contains(screen, "rebuilds the index at startup") {
		t.Error(screen)
	}

	ctx = withZeroedTxnIndex()
	editAt(t, segment+".log", 30_000)
	damage := toldBy(ctx, t, "finding", "sanity-check", "d1/txn-0")[0].Detail
	reason := toldBy(ctx, t, "status", "status", "d1")[0].Reason
	if !damage.KeepsLaterSegments || !strings.Contains(reason, fmt.Sprint(*damage.LostRecords, " of them intact")) {
		t.Errorf("status says %q, but sanity-check has %+v", reason, damage)
	}
}

func TestOnlyTheNewestSnapshotIsSaidToBeRepairedByStartup(t *testing.T) {
	for offset, isNewest := range map[int64]bool{300: false, 344: true} {
		ctx := capturedBroker(t, "a/killed-recovered", false)
		editAt(t, filepath.Join("d1/txn-0", logdir.FileName(offset, logdir.KindProducerSnapshot)), 20)
		for _, promise := range []struct{ command, text string }{
			{"status", "startup repairs it"},
			{"status", "fixes the listed problems"},
			{"sanity-check", "normally repairs this"},
			{"repair", "startup fixes it"},
		} {
			if screen := runOnScreen(ctx, promise.command, []string{"d1"}).all(); strings.Contains(screen, promise.text) != isNewest {
				t.Errorf("snapshot %d, %q:\n%s", offset, promise.text, screen)
			}
		}
	}
}

func TestRecordsThatRemoteStorageHasAreNotCalledLost(t *testing.T) {
	ctx := enterCapture(t, "tiered", "a")
	if err := os.Remove("d1/coldtx-0/00000000000000000262.log"); err != nil {
		t.Fatal(err)
	}
	for _, command := range [][]string{{"sanity-check"}, {"dump"}, {"lookup", "--offset", "270"}} {
		told := toldBy(ctx, t, "finding", append(command, "d1/coldtx-0")...)
		namesCopy := func(f toldFault) bool { return strings.Contains(f.Message, "remote storage may have a copy") }
		if !slices.ContainsFunc(told, namesCopy) {
			t.Errorf("%s: %+v", command[0], told)
		}
	}
}

// One finding covers neighbouring batches, of which only the first are before the log start offset.
func TestDamageAcrossTheLogStartStopsConsumers(t *testing.T) {
	ctx := enterCapture(t, "deleterecords", "a/stopped")
	const log = "d1/trimmed-0/00000000000000000095.log"
	content := filetest.Content(t, log)
	for b, err := range recordbatch.Headers(bytes.NewReader(content), int64(len(content)), 0) {
		if err != nil {
			t.Fatal(err)
		}
		editAt(t, log, int(b.Position)+recordbatch.HeaderSize)
		isDeleted := b.LastOffset() < 187
		told := toldBy(ctx, t, "finding", "sanity-check", "d1/trimmed-0")[0]
		if told.Detail.BeforeLogStart != isDeleted || strings.HasPrefix(told.Broker, "no consumer reads") != isDeleted {
			t.Errorf("with damage up to offset %d: %+v", b.LastOffset(), told)
		}
	}
}
