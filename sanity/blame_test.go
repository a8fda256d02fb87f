package sanity_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The tests in this file damage one place in a log of a cleanly stopped broker, and run every command that reads it.

const blamedCapture = "kafka-4.4.0/closed"

// Each seed flips one bit in the header of a random batch. The bits take turns, beginning with the fields that no
// checksum covers, so that KAFSCK_SEEDS=488 flips each bit in each partition.
func TestCommandsBlameTheBatchWithAFlippedBit(t *testing.T) {
	fixture.SkipIfShort(t)
	const headerBits = recordbatch.HeaderSize * 8
	for i, partition := range []string{"many-0", "txn-0", "compacted-0", "__consumer_offsets-0", "__cluster_metadata-0"} {
		t.Run(partition, func(t *testing.T) {
			t.Parallel()
			b := newBlamedLog(t, partition)
			for seed := range fixture.Seeds(t, 10) {
				random := rand.New(rand.NewPCG(seed, uint64(i)))
				bit := int64(seed % headerBits)
				if !fixture.SeedsAreSet() {
					bit = random.Int64N([]int64{64, 27 * 8, headerBits}[seed%3]) // the base offset, up to the last offset, or any
				}
				b.choose(t, random)
				batches := b.layout.Batches
				batch := []int{0, len(batches) - 1, random.IntN(len(batches))}[random.IntN(3)]
				data := bytes.Clone(b.intact)
				data[batches[batch].Position+bit/8] ^= 0x80 >> (bit % 8)
				truth := batchtest.Expect{At: batches[batch].Position, Batch: batch}
				for other := range batches {
					if other != batch {
						truth.Intact = append(truth.Intact, batchtest.Intact{Batch: other, Position: batches[other].Position})
					}
				}
				b.check(t, fmt.Sprintf("seed %d, bit %d of batch %d", seed, bit, batch), data, truth)
			}
		})
	}
}

// Each seed gives each damage of the zoo one of the partitions.
func TestCommandsBlameTheDamagedPlace(t *testing.T) {
	fixture.SkipIfShort(t)
	partitions := []string{"many-0", "__cluster_metadata-0"}
	for i, partition := range partitions {
		t.Run(partition, func(t *testing.T) {
			t.Parallel()
			b := newBlamedLog(t, partition)
			for seed := range fixture.Seeds(t, 1) {
				for n, damage := range batchtest.LogDamages() {
					if (n+int(seed))%len(partitions) != i {
						continue
					}
					b.choose(t, rand.New(rand.NewPCG(seed, uint64(n))))
					data, truth := damage.Apply(b.intact, &b.layout)
					b.check(t, fmt.Sprintf("seed %d, %s", seed, damage.Name), data, truth)
				}
			}
		})
	}
}

// blamedLog is a log dir with one partition, of which one log is damaged at a time.
type blamedLog struct {
	logDir, partition string
	original          string // an intact copy of the partition

	path   string // of the chosen log
	intact []byte
	layout batchtest.Layout
}

func newBlamedLog(t *testing.T, partition string) *blamedLog {
	capture := filepath.Join(fixture.Segments(t), blamedCapture)
	b := &blamedLog{logDir: filepath.Join(t.TempDir(), "data"), original: filepath.Join(capture, partition)}
	b.partition = filepath.Join(b.logDir, partition)
	must(t, os.CopyFS(b.partition, os.DirFS(b.original)))
	meta, err := os.ReadFile(filepath.Join(capture, "meta.properties"))
	must(t, err, os.WriteFile(filepath.Join(b.logDir, "meta.properties"), meta, 0o644))
	must(t, os.WriteFile(filepath.Join(b.logDir, ".kafka_cleanshutdown"), nil, 0o644))
	return b
}

// choose selects a log with batches, and reads their places.
func (b *blamedLog) choose(t *testing.T, random *rand.Rand) {
	logs := logsIn(t, b.partition)
	for b.layout = (batchtest.Layout{}); len(b.layout.Batches) == 0; {
		b.path = logs[random.IntN(len(logs))]
		data, err := os.ReadFile(b.path)
		must(t, err)
		b.intact = data
		b.layout.Size = int64(len(data))
		for h, err := range recordbatch.Headers(bytes.NewReader(data), b.layout.Size, 0) {
			must(t, err)
			b.layout.Batches = append(b.layout.Batches, batchtest.Content{
				Position: h.Position, Size: int(h.Size), Magic: h.Magic, BaseOffset: h.Offset, LastOffset: h.LastOffset(),
				Attributes: int16(h.Attributes), Count: h.Count, Records: make([]batchtest.ContentRecord, h.Count),
			})
		}
	}
	b.layout.BaseOffset = b.layout.Batches[0].BaseOffset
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

func orNone(n *int64) int64 {
	if n == nil {
		return -1
	}
	return *n
}

// blames runs a command, and returns the places that it calls wrong.
func blames(t *testing.T, line string, paths ...string) (found []blame) {
	command, flags, _ := strings.Cut(line, " ")
	result, stdout := run(t, command+" -f json "+flags, paths...)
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
			must(t, json.Unmarshal(text, &comparison))
			found = append(found, comparison.A.DamagedPlaces...)
		case bytes.HasPrefix(text, []byte(`{"type":"finding"`)), bytes.HasPrefix(text, []byte(`{"type":"left"`)):
			must(t, json.Unmarshal(text, &object))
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
	must(t, os.WriteFile(b.path, data, 0o644))
	defer func() { must(t, os.WriteFile(b.path, b.intact, 0o644)) }()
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
	case f.Code.IsTail() || !f.Code.Class().HarmsLog():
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
	if inFrameOrOffsets && !sameOffsets && want.Detail.OtherPosition == nil && !want.Code.IsTail() {
		return "but sanity-check names other offsets"
	}
	return ""
}
