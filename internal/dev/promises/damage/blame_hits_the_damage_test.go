package damage

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The tests in this file damage one place in a log of a cleanly stopped broker, and run every command that reads it.

const blamedCapture = "kafka-4.4.0/closed"

// blamedAborts is a compacted partition with aborted transactions, in the state "groups".
const blamedAborts = "a/after-compaction/d1/__consumer_offsets-0"

// The captures with the message formats v0 and v1.
const (
	blamedV0 = "legacy/0.9.0.1/closed"
	blamedV1 = "legacy/0.10.2.2/closed"
)

// moveSlightly chooses a log and one of its batches, and returns the log with another offset in that batch.
func (b *blamedLog) moveSlightly(t *testing.T, random *rand.Rand) (data []byte, batch int, distance int64) {
	b.choose(t, random)
	batches := b.layout.Batches
	batch = []int{0, len(batches) - 1, random.IntN(len(batches))}[random.IntN(3)]
	distance = (1 + random.Int64N(8)) * []int64{-1, 1}[random.IntN(2)]
	data = bytes.Clone(b.intact)
	field := data[batches[batch].Position:]
	binary.BigEndian.PutUint64(field, binary.BigEndian.Uint64(field)+uint64(distance))
	return data, batch, distance
}

// damageOf returns the truth about a change inside one batch.
func (b *blamedLog) damageOf(batch int) batchtest.Expect {
	batches := b.layout.Batches
	truth := batchtest.Expect{At: batches[batch].Position, Batch: batch}
	for other := range batches {
		if other != batch {
			truth.Intact = append(truth.Intact, batchtest.Intact{Batch: other, Position: batches[other].Position})
		}
	}
	return truth
}

// blamedLog is a log dir with one partition, of which one log is damaged at a time.
type blamedLog struct {
	logDir, partition string
	original          string // an intact copy of the partition

	path   string // of the chosen log
	intact []byte
	layout batchtest.Layout
}

// newBlamedLog copies a partition, given by its path in testdata/segments, or blamedAborts.
func newBlamedLog(t *testing.T, partition string) *blamedLog {
	b := &blamedLog{logDir: filepath.Join(t.TempDir(), "data")}
	if partition == blamedAborts {
		b.original = filepath.Join(fixture.State(t, "groups", partition), partition)
	} else {
		b.original = fixture.Copy(t, partition)
	}
	b.partition = filepath.Join(b.logDir, path.Base(partition))
	filetest.Must(t, fixture.CopyTree(b.partition, b.original))
	meta, err := os.ReadFile(filepath.Join(fixture.Segments(t), blamedCapture, "meta.properties"))
	filetest.Must(t, err, os.WriteFile(filepath.Join(b.logDir, "meta.properties"), meta, 0o644))
	filetest.Must(t, os.WriteFile(filepath.Join(b.logDir, ".kafka_cleanshutdown"), nil, 0o644))
	if strings.HasPrefix(partition, "legacy") {
		b.writeRecoveryPoint(t)
	}
	return b
}

// writeRecoveryPoint records where the log ends, as a clean shutdown does. Old brokers have no snapshot that shows it.
func (b *blamedLog) writeRecoveryPoint(t *testing.T) {
	logs := logsIn(t, b.partition)
	b.read(t, logs[len(logs)-1])
	end := b.layout.Batches[len(b.layout.Batches)-1].LastOffset + 1
	checkpoint := fmt.Sprintf("0\n1\n%s 0 %d\n", strings.TrimSuffix(filepath.Base(b.partition), "-0"), end)
	filetest.Must(t, os.WriteFile(filepath.Join(b.logDir, "recovery-point-offset-checkpoint"), []byte(checkpoint), 0o644))
}

// choose selects a log with batches.
func (b *blamedLog) choose(t *testing.T, random *rand.Rand) {
	logs := logsIn(t, b.partition)
	for b.layout = (batchtest.Layout{}); len(b.layout.Batches) == 0; {
		b.read(t, logs[random.IntN(len(logs))])
	}
	b.layout.BaseOffset = b.layout.Batches[0].BaseOffset
}

// read reads the places of the batches of a log.
func (b *blamedLog) read(t *testing.T, log string) {
	data, err := os.ReadFile(log)
	filetest.Must(t, err)
	b.path = log
	b.intact = data
	b.layout = batchtest.Layout{Size: int64(len(data))}
	var decoder recordbatch.Decoder
	for h, err := range recordbatch.NewScanner(bytes.NewReader(data), b.layout.Size, recordbatch.Options{}).Batches() {
		filetest.Must(t, err)
		first, last, records := decoder.Span(h)
		b.layout.Batches = append(b.layout.Batches, batchtest.Content{
			Position: h.Position, Size: int(h.Size), Magic: h.Magic, BaseOffset: first, LastOffset: last,
			Attributes: int16(h.Attributes), Count: h.Count, Records: make([]batchtest.ContentRecord, records),
		})
	}
}

// blame is a place that a command reports.
type blame struct {
	Code           finding.Code
	Severity, File string
	Reason         string // why salvage or compare leaves it out
	Position       int64
	// A finding has Offset, and a range that salvage or compare leaves out has FirstOffset.
	Offset, FirstOffset, LastOffset *int64
	Detail                          finding.Detail
}

func (b blame) String() string {
	return fmt.Sprintf("%s at %s:%d, offsets %d to %d", b.Code, filepath.Base(b.File), b.Position, b.first(), orNone(b.LastOffset))
}

func (b blame) first() int64 { return max(orNone(b.Offset), orNone(b.FirstOffset)) }

func (b blame) isAt(position int64) bool {
	return b.Position == position || b.Detail.OtherPosition != nil && *b.Detail.OtherPosition == position
}

// endsPartition reports whether the place is an incomplete end of the newest segment, after which nothing limits the
// lost offsets.
func (b blame) endsPartition() bool { return b.Code.IsTail() && b.Detail.ContinueOffset == nil }

func orNone(n *int64) int64 {
	if n == nil {
		return -1
	}
	return *n
}

// blames runs a command, and returns the places that it calls wrong.
func blames(t *testing.T, line string, paths ...string) (found []blame) {
	command, flags, _ := strings.Cut(line, " ")
	result, stdout := runForFindings(t, command+" -f json "+flags, paths...)
	if result.exit == 2 {
		t.Fatal(result.stderr)
	}
	for text := range bytes.Lines(stdout) {
		var object struct {
			blame
			Type string
		}
		var comparison struct {
			A struct{ DamagedPlaces []blame }
		}
		switch {
		case bytes.HasPrefix(text, []byte(`{"type":"compare-summary"`)):
			filetest.Must(t, json.Unmarshal(text, &comparison))
			found = append(found, comparison.A.DamagedPlaces...)
		case bytes.HasPrefix(text, []byte(`{"type":"finding"`)), bytes.HasPrefix(text, []byte(`{"type":"left"`)):
			filetest.Must(t, json.Unmarshal(text, &object))
			isOtherFile := object.Type == "left" && filepath.Ext(object.File) != ".log" // salvage lists what it doesn't copy
			if object.Severity != "info" && !isOtherFile {
				found = append(found, object.blame)
			}
		}
	}
	return found
}

// commands returns what each command but sanity-check reports. offset is in the damaged place. status and repair show the
// findings of sanity-check, and recovery and usage only describe what a broker does.
func (b *blamedLog) commands(t *testing.T, offset int64) map[string][]blame {
	scratch := t.TempDir()
	first := b.layout.Batches[0].BaseOffset
	all := map[string][]blame{
		"rebuild-index":                blames(t, "rebuild-index", b.partition),
		"rebuild-index --only-damaged": blames(t, "rebuild-index --only-damaged", b.partition),
		"dump --from-offset":           blames(t, fmt.Sprint("dump --only-damaged --from-offset ", offset), b.partition),
		"dump":                         blames(t, "dump --only-damaged", b.partition),
		"index":                        blames(t, "index", b.partition),
		"lookup":                       blames(t, fmt.Sprint("lookup --verify --offset ", first), b.partition),
		"scrub":                        blames(t, "scrub --bytes 1GB --state", filepath.Join(scratch, "state"), b.logDir),
		"compare":                      blames(t, "compare", b.partition, b.original),
		"salvage":                      blames(t, "salvage --out-dir", filepath.Join(scratch, "out"), b.partition),
	}
	switch name := filepath.Base(b.partition); {
	case strings.HasPrefix(name, "__cluster_metadata"):
		all["cluster"] = blames(t, "cluster", b.logDir)
		delete(all, "salvage") // it doesn't copy the metadata log
	case strings.HasPrefix(name, "__consumer_offsets"):
		all["groups"] = blames(t, "groups", b.logDir)
	default:
		all["transactions"] = blames(t, "transactions", b.partition)
	}
	return all
}

// check writes a damaged log, and compares what the commands report with the truth.
func (b *blamedLog) check(t *testing.T, name string, data []byte, truth batchtest.Expect) {
	t.Helper()
	filetest.Must(t, os.WriteFile(b.path, data, 0o644))
	defer func() { filetest.Must(t, os.WriteFile(b.path, b.intact, 0o644)) }()
	name = filepath.Base(b.path) + ", " + name
	reference := blames(t, "sanity-check", b.partition)
	// If bytes were added or removed, or a header was written anew, the indexes are wrong too. If the end of a log is
	// gone, a finding of its own says that its offsets will be used again.
	rewritten := slices.ContainsFunc(reference, func(f blame) bool { return f.Code == finding.BatchMaxTimestampMismatch })
	isConsequence := func(f blame) bool {
		outdatesIndex := rewritten || len(data) != len(b.intact)
		return outdatesIndex && f.Code.Area() == finding.AreaIndex || f.Code == finding.RecordsMissing
	}
	mayBeCompaction := slices.Contains(truth.Codes, string(finding.OffsetGap)) // which is only a note
	hasLoss := slices.ContainsFunc(reference, func(f blame) bool { return f.Code == finding.RecordsMissing })
	// In a gap, only an index can show that a batch has moved. Both indexes may, and each must then name the batch too.
	namesBatchToo := func(f blame) bool {
		return f.Code.Area() == finding.AreaIndex && orNone(f.Detail.BatchPosition) == truth.At
	}
	if truth.At >= 0 && slices.ContainsFunc(reference, namesBatchToo) {
		if others := slices.DeleteFunc(reference, namesBatchToo); len(others) > 0 {
			t.Errorf("%s: sanity-check also reports %v", name, others)
		}
		return
	}
	isTailOfClosed := func(f blame) bool { return f.Code.IsTail() && !f.endsPartition() }
	if hasLoss && slices.ContainsFunc(reference, isTailOfClosed) {
		t.Errorf("%s: sanity-check reports the lost end twice: %v", name, reference)
	}
	reference = onePerPlace(slices.DeleteFunc(reference, isConsequence))
	switch {
	case len(reference) == 0 && len(truth.Codes) > 0 && !hasLoss && !mayBeCompaction:
		t.Errorf("%s: sanity-check finds nothing", name)
		return
	case len(reference) > 1:
		t.Errorf("%s: sanity-check reports %v", name, reference)
		return
	case len(reference) == 1:
		if why := b.contradiction(reference[0], truth); why != "" {
			t.Errorf("%s: sanity-check reports %v, %s", name, reference, why)
			return
		}
	}
	offset := b.layout.Batches[0].BaseOffset
	if len(reference) == 1 && truth.Batch >= 0 {
		offset = b.layout.Batches[truth.Batch].LastOffset
	}
	for command, found := range b.commands(t, offset) {
		found = onePerPlace(slices.DeleteFunc(found, isConsequence))
		if sortsBatches := command == "salvage" && len(truth.Intact) == len(b.layout.Batches); sortsBatches && len(found) == 0 {
			continue // it has put swapped batches back, and left nothing out
		}
		if why := disagreement(found, reference); why != "" {
			t.Errorf("%s: %s reports %v, %s: %v", name, command, found, why, reference)
		}
	}
}

// onePerPlace leaves out a finding about the content of a batch if that batch is misplaced too.
func onePerPlace(found []blame) []blame {
	misplaced := slices.IndexFunc(found, func(f blame) bool { return f.Code.Class() == finding.Misplaced })
	if misplaced < 0 {
		return found
	}
	kept := found[misplaced]
	return slices.DeleteFunc(found, func(f blame) bool {
		return f.File == kept.File && f.Position == kept.Position && f.Code == finding.BatchMaxTimestampMismatch
	})
}

// contradiction returns why a finding doesn't describe the damage, or "".
func (b *blamedLog) contradiction(f blame, truth batchtest.Expect) string {
	switch {
	case f.File != b.path || truth.At >= 0 && !f.isAt(truth.At):
		return fmt.Sprint("but the damage is at position ", truth.At)
	case f.endsPartition() || !f.Code.Class().HarmsLog():
		return ""
	}
	first, last := f.first(), orNone(f.LastOffset)
	for i, batch := range b.layout.Batches {
		kept := slices.IndexFunc(truth.Intact, func(kept batchtest.Intact) bool { return kept.Batch == i })
		isIntact := kept >= 0
		covered := first <= batch.BaseOffset && batch.LastOffset <= last
		touched := first <= batch.LastOffset && batch.BaseOffset <= last
		isNext := isIntact && last >= 0 && batch.BaseOffset == last+1 && truth.Intact[kept].Position > f.Position
		switch {
		case !isIntact && !covered:
			return fmt.Sprintf("but the offsets %d to %d are lost", batch.BaseOffset, batch.LastOffset)
		case isIntact && touched && i != truth.Batch && f.Detail.OtherPosition == nil:
			return fmt.Sprintf("but the offsets %d to %d are intact", batch.BaseOffset, batch.LastOffset)
		case isNext && orNone(f.Detail.ContinueOffset) != last+1:
			return fmt.Sprint("but a consumer can continue at offset ", last+1)
		}
	}
	return ""
}

// disagreement returns how the places that a command reports differ from those of sanity-check, or "".
func disagreement(found, reference []blame) string {
	switch {
	case len(found) > len(reference):
		return "which is more than sanity-check"
	case len(reference) == 0:
		return ""
	}
	want := reference[0]
	// Other faults only show in the records, or in a comparison with other files.
	inFrameOrOffsets := want.Code.Class() == finding.Misplaced || want.Code.Class() == finding.BrokenBytes
	switch {
	case len(found) == 0 && inFrameOrOffsets:
		return "and passes"
	case len(found) == 0:
		return ""
	case found[0].File != want.File || !want.isAt(found[0].Position):
		return "but sanity-check names another place"
	}
	sameOffsets := found[0].first() == want.first() && orNone(found[0].LastOffset) == orNone(want.LastOffset)
	sameOffsets = sameOffsets || found[0].Reason == "duplicate" // it names the offsets that are there twice
	if inFrameOrOffsets && !sameOffsets && want.Detail.OtherPosition == nil && !want.endsPartition() {
		return "but sanity-check names other offsets"
	}
	return ""
}
