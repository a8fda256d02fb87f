package dumps

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/base/secret"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// twinTime is when all files of a twin were written. Twins are log dirs that only differ in their keys and values.
var twinTime = time.UnixMilli(1_700_000_100_000)

// twinText returns a key or a value. Its letters depend on the twin, but its size doesn't.
func twinText(twin *rand.Rand, size int) string {
	letters := make([]byte, size)
	for i := range letters {
		letters[i] = 'a' + byte(twin.IntN(26))
	}
	return string(letters)
}

// twinLog returns a segment with an aborted transaction, or one with messages of the format 1.
func twinLog(shape, twin *rand.Rand, isLegacy bool) *batchtest.Segment {
	const start = 1_700_000_000_000
	log, offset := batchtest.NewSegment(0), int64(0)
	for range 12 {
		if isLegacy {
			log.Add(batchtest.V1(offset, start+offset, []byte(twinText(twin, 4)), []byte(twinText(twin, 6+shape.IntN(90)))))
			offset++
			continue
		}
		records := make([]batchtest.Record, 1+shape.IntN(3))
		for i := range records {
			records[i] = batchtest.KV(twinText(twin, 4), twinText(twin, 6+shape.IntN(90)))
			records[i].Headers = []batchtest.Header{{Key: "trace", Value: []byte(twinText(twin, 8))}}
		}
		log.Add(batchtest.NewBatch(offset, start+offset, records...).WithProducer(7, 0, int32(offset)).WithAttributes(batchtest.AttrTransactional))
		offset += int64(len(records))
	}
	if !isLegacy {
		log.Add(batchtest.Marker(offset, start+offset, 7, 0, false, 0))
	}
	return log
}

// twinDamage changes one file of the partition, or of its log dir. piece is a value of the twin.
type twinDamage struct {
	file   string // the end of its name
	change func(data, piece []byte) []byte
}

// drawTwinDamage returns what a disk, a crash or a file system repair can do, and its description.
func drawTwinDamage(shape *rand.Rand) (twinDamage, string) {
	binary := []string{"0.log", "0.log", "0.log", ".index", ".timeindex", ".txnindex", ".snapshot"}
	texts := []string{"leader-epoch-checkpoint", "partition.metadata", "recovery-point-offset-checkpoint", "meta.properties", ".kafka_cleanshutdown"}
	files := slices.Concat(binary, texts)
	// Pieces of other files come in whole sectors, so they begin and end at multiples of 8. A field of which only one byte is
	// overwritten couldn't be told from one with a flipped bit.
	file, where, size := files[shape.IntN(len(files))], shape.Float64(), (16+shape.IntN(200))&^7
	position := func(data []byte) int { return int(where*float64(len(data))) &^ 7 }
	changes := []struct {
		name   string
		change func(data, piece []byte) []byte
	}{
		{"replaced by a value", func(_, piece []byte) []byte { return piece[:size] }},
		{"ends in a value", func(data, piece []byte) []byte { return append(data, piece[:size]...) }},
		{"overwritten by a value", func(data, piece []byte) []byte { copy(data[position(data):], piece[:size]); return data }},
		{"zeroed", func(data, _ []byte) []byte { copy(data[position(data):], make([]byte, size)); return data }},
		{"cut", func(data, _ []byte) []byte { return data[:position(data)] }},
		{"flipped", func(data, _ []byte) []byte { data[int(where*float64(len(data)))] ^= 0x80; return data }},
	}
	chosen := changes[shape.IntN(len(changes))]
	return twinDamage{file, chosen.change}, fmt.Sprintf("%s %s, at %.3f, %d bytes", file, chosen.name, where, size)
}

// writeTwin replaces the log dir at root. The seed decides everything but the keys and values. Seeds below 2 mean no damage.
func writeTwin(t *testing.T, root string, seed, twinNumber uint64) (description string) {
	t.Helper()
	shape, twin := rand.New(rand.NewPCG(seed, 0)), rand.New(rand.NewPCG(seed, twinNumber))
	isLegacy := seed%5 == 1
	partition := &batchtest.Partition{Topic: "codes", TopicID: [16]byte{1, 2}, Segments: []*batchtest.Segment{twinLog(shape, twin, isLegacy)}, IndexInterval: -1}
	dir := batchtest.LogDir{NodeID: 1, ClusterID: "cluster-1", DirectoryID: [16]byte{9, 9}, Clean: shape.IntN(2) == 0, Partitions: []*batchtest.Partition{partition}}
	if err := errors.Join(os.RemoveAll(root), dir.Write(root)); err != nil {
		t.Fatal(err)
	}
	damage, description := drawTwinDamage(shape)
	err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if err == nil && seed >= 2 && strings.HasSuffix(path, damage.file) {
			var data []byte
			if data, err = os.ReadFile(path); len(data) > 0 {
				err = os.WriteFile(path, damage.change(data, []byte(`{"code":"`+twinText(twin, 300))), 0o644)
			}
		}
		return errors.Join(err, os.Chtimes(path, twinTime, twinTime))
	})
	if err != nil {
		t.Fatal(err)
	}
	return description
}

func printed(ctx context.Context, args ...string) string {
	var out, messages bytes.Buffer
	code := cmd.Run(ctx, args, cmd.Streams{Out: &out, Err: &messages})
	return fmt.Sprintf("%s%s\nexit %d\n", &out, &messages, code)
}

// bundleText returns the names and the content of all members of a new bundle. The manifest comes last, so that the first
// difference between two bundles isn't the hash of a member.
func bundleText(ctx context.Context, t *testing.T, root string, flags ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "report.tar.gz")
	messages := printed(ctx, append([]string{"report", root, "--out", path}, flags...)...)
	packed, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(messages)
	}
	unzipped, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	var members []string
	for archive := tar.NewReader(unzipped); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return strings.Join(append(members[1:], members[0]), "\n")
		}
		content, readErr := io.ReadAll(archive)
		if err := errors.Join(err, readErr); err != nil {
			t.Fatal(err)
		}
		members = append(members, header.Name+"\n"+string(content))
	}
}

var keyedHash = regexp.MustCompile(`sha256:[0-9a-f]+`)

func redactedDump(ctx context.Context, root string, flags ...string) string {
	files, _ := filepath.Glob(filepath.Join(root, "codes-0", "*"))
	args := []string{"dump", "--print-data-log", "--value-format", "redacted", filepath.Join(root, "meta.properties")}
	return printed(ctx, slices.Concat(args, flags, files)...)
}

func TestSharedOutputIsIndependentOfKeysAndValues(t *testing.T) {
	ctx := secret.Fixed(clock.At(t.Context(), twinTime.Add(time.Hour)), secret.Key{1})
	root := filepath.Join(t.TempDir(), "data")
	for seed := range uint64(130) {
		var shared [2][]string
		var description string
		for twin := range shared {
			description = writeTwin(t, root, seed, uint64(1+twin))
			dumps := redactedDump(ctx, root) + redactedDump(ctx, root, "-f", "json") + redactedDump(ctx, root, "-J", "--grep", "^")
			if isUndamaged := seed < 2; isUndamaged && !keyedHash.MatchString(dumps) {
				t.Fatalf("the dumps have no record: %s", dumps)
			}
			shared[twin] = strings.Split(bundleText(ctx, t, root)+keyedHash.ReplaceAllString(dumps, ""), "\n")
		}
		for i, line := range shared[0] {
			if other := shared[1][min(i, len(shared[1])-1)]; line != other {
				t.Errorf("seed %d, %s:\n%s\n%s", seed, description, line, other)
				break
			}
		}
	}
}

var longNumber = regexp.MustCompile(`\b[0-9]{5,}\b`)

// The bytes of a log are no text. Which faults they make, and how many, depends on them, but no long number does.
func TestSharedOutputHasNoLogBytesFromAnIndex(t *testing.T) {
	ctx := secret.Fixed(clock.At(t.Context(), twinTime.Add(time.Hour)), secret.Key{1})
	root := filepath.Join(t.TempDir(), "data")
	for seed := range uint64(36) {
		random := rand.New(rand.NewPCG(seed, 0))
		extension := []string{".index", ".timeindex", ".txnindex"}[seed%3]
		from, size := random.IntN(400), 408*(1+random.IntN(2)) // 408 is a multiple of all entry sizes
		var shared [2][]string
		for twin := range shared {
			writeTwin(t, root, 0, uint64(1+twin))
			log, err := os.ReadFile(filepath.Join(root, "codes-0", batchtest.FileName(0, ".log")))
			index := filepath.Join(root, "codes-0", batchtest.FileName(0, extension))
			if err := errors.Join(err, os.WriteFile(index, log[from:from+size], 0o644), os.Chtimes(index, twinTime, twinTime)); err != nil {
				t.Fatal(err)
			}
			dumps := redactedDump(ctx, root) + redactedDump(ctx, root, "-f", "json") +
				printed(ctx, "dump", "--value-format", "redacted", "--index-sanity-check", index)
			members, _, _ := strings.Cut(bundleText(ctx, t, root), "kafsck-report/manifest.json") // it has their sizes
			shared[twin] = longNumber.FindAllString(members+dumps, -1)
			slices.Sort(shared[twin])
		}
		if a, b := slices.Compact(shared[0]), slices.Compact(shared[1]); len(a) == 0 || !slices.Equal(a, b) {
			t.Errorf("seed %d, %s:\n%s\n%s", seed, extension, a, b)
		}
	}
}

func TestEachRunHasItsOwnSecret(t *testing.T) {
	ctx := clock.At(t.Context(), twinTime.Add(time.Hour))
	root := filepath.Join(t.TempDir(), "data")
	writeTwin(t, root, 0, 1)
	hashedTopic := regexp.MustCompile(`topic\.[0-9a-f]{16}`)
	for name, hash := range map[string]func() string{
		"dump":   func() string { return keyedHash.FindString(redactedDump(ctx, root)) },
		"report": func() string { return hashedTopic.FindString(bundleText(ctx, t, root, "--redact-names")) },
	} {
		if first := hash(); first == hash() {
			t.Errorf("two runs of %s have the hash %q", name, first)
		}
	}
}
