package salvage

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/segments/salvage/redact"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func redactionOf(dir string) call {
	return call{Paths: []string{dir}, Request: Request{Options: Options{Redact: true}}}
}

// secrets makes random content, and recognises any eight consecutive bytes of it.
type secrets struct {
	random *rand.Rand
	pieces map[uint64]bool
}

func (s *secrets) make() []byte {
	secret := batchtest.Noise(s.random.Uint64(), 8+s.random.IntN(100))
	for i := range len(secret) - 7 {
		s.pieces[binary.BigEndian.Uint64(secret[i:])] = true
	}
	return secret
}

var longNumber = regexp.MustCompile(`-?\d{10,}`)

// leakIn reports whether data has a piece of a secret, either as bytes or as the decimal number that a report would make
// of it.
func (s *secrets) leakIn(data []byte) bool {
	for i := range len(data) - 7 {
		if s.pieces[binary.BigEndian.Uint64(data[i:])] {
			return true
		}
	}
	for _, digits := range longNumber.FindAll(data, -1) {
		if n, err := strconv.ParseInt(string(digits), 10, 64); err == nil && s.pieces[uint64(n)] {
			return true
		}
	}
	return false
}

// segment returns a log with secrets in every place of a batch that can have them.
func (s *secrets) segment(codec batchtest.Codec) *batchtest.Segment {
	log := batchtest.NewSegment(0)
	for number := range 40 {
		offset := log.Layout.NextOffset()
		var records []batchtest.Record
		for range 3 {
			records = append(records, batchtest.Record{Key: s.make(), Value: s.make(), Headers: []batchtest.Header{{Key: "h", Value: s.make()}}})
		}
		b := batchtest.NewBatch(offset, 1000, records...)
		switch number % 10 {
		case 1:
			b = b.WithCodec(codec, batchtest.Compression{Stored: true, Tail: s.make()})
		case 2: // bytes after the last record
			b.RawRecords = append(b.Records[0].Append(nil), s.make()...)
			b.Count = new(int32(1))
			b = b.WithCodec(codec, batchtest.Compression{})
		case 3:
			b = batchtest.EmptyBatch(offset, 0, 1000)
			b.Payload = s.make()
		case 4:
			b = batchtest.Marker(offset, 1000, 7, 0, true, 0)
			marker := &b.Records[0]
			marker.Key = append(marker.Key, s.make()...)
			marker.Value = append(marker.Value, s.make()...)
			marker.Headers = records[0].Headers
		case 5:
			unknownType := []byte{0, 0, 0, 99}
			b = batchtest.ControlBatch(offset, 1000, batchtest.Record{Key: unknownType, Value: s.make()})
		case 6, 7:
			b = b.WithCodec(codec, batchtest.Compression{})
		}
		log.Add(b)
	}
	return log
}

// damage flips a bit, or copies a secret over a header or into some other place.
func (s *secrets) damage(log *batchtest.Segment) {
	header := log.Layout.Batches[s.random.IntN(len(log.Layout.Batches))].Position
	switch s.random.IntN(4) {
	case 0:
		log.Data[s.random.IntN(len(log.Data))] ^= 1 << s.random.IntN(8)
	case 1:
		copy(log.Data[header:], s.make()[:8]) // only the base offset, which no checksum covers
	case 2:
		copy(log.Data[header:], s.make())
	case 3:
		copy(log.Data[s.random.IntN(len(log.Data)):], s.make())
	}
}

func TestRedactionLeavesNoSecret(t *testing.T) {
	for seed := range fixture.Seeds(t, 60) {
		s := &secrets{random: rand.New(rand.NewPCG(seed, 0)), pieces: map[uint64]bool{}}
		log := s.segment(batchtest.Codecs[seed%5])
		p := batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{log}}
		p.Files = map[string][]byte{"leader-epoch-checkpoint": s.make(), "quorum-state": s.make(), "notes.txt": s.make()}
		for range seed % 4 {
			s.damage(log)
		}
		dir, err := p.Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		if !s.leakIn(log.Data) {
			t.Fatal("the search finds no secret in the source")
		}

		c := redactionOf(dir)
		c.Request.Heal = seed%3 == 0
		r := salvage(t, c)
		if summary := r.summaries[0]; summary.Batches < 20 || summary.Left.Batches < 4 || summary.Outcome.ExitCode() != 3 {
			t.Errorf("seed %d: kept %d batches, left out %d, exit %d", seed, summary.Batches, summary.Left.Batches, summary.Outcome.ExitCode())
		}
		written := filesBelow(t, filepath.Dir(r.dir))
		written["the report"], _ = json.Marshal(r.left)
		for i, batch := range batches(t, r.dir) {
			written[fmt.Sprint("the records of batch ", i)] = uncompressed(t, batch)
		}
		for name, data := range written {
			if s.leakIn(data) {
				t.Errorf("seed %d: there is a secret in %s", seed, name)
			}
		}
	}
}

func filesBelow(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	files := map[string][]byte{}
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			files[path], err = os.ReadFile(path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func uncompressed(t *testing.T, batch []byte) []byte {
	t.Helper()
	var b recordbatch.Batch
	recordbatch.ParseHeader(&b, batch, 0)
	payload := batch[recordbatch.HeaderSize:]
	if b.Codec() == recordbatch.CodecNone || len(payload) == 0 {
		return payload
	}
	var d recordbatch.Decompressor
	resetErr := d.Reset(b.Codec(), b.Magic, payload)
	records, err := io.ReadAll(&d)
	if err = errors.Join(resetErr, err); err != nil {
		t.Fatal(err)
	}
	return records
}

// outline describes a log without its content. It has a number in the place of each key, which is the same for equal
// keys.
func outline(t *testing.T, dir string) (lines []string) {
	t.Helper()
	keys := map[string]int{}
	var decoder recordbatch.Decoder
	for _, data := range batches(t, dir) {
		b := recordbatch.Batch{}
		recordbatch.ParseHeader(&b, data, 0)
		b.Data = data
		header := b
		header.Data, header.Size, header.CRC = nil, 0, 0
		lines = append(lines, fmt.Sprintf("%+v", header))
		for r, err := range decoder.Records(&b) {
			if err != nil {
				t.Fatal(err)
			}
			if _, known := keys[string(r.Key)]; !known && !b.IsControl() {
				keys[string(r.Key)] = len(keys)
			}
			line := fmt.Sprint(r.Offset, r.Timestamp, r.Sequence, r.KeySize(), r.ValueSize())
			if b.IsControl() {
				control, err := recordbatch.ParseControl(r)
				line += fmt.Sprint(" ", control.Version, control.Type, control.CoordinatorEpoch, err)
			} else {
				line += fmt.Sprint(" key ", keys[string(r.Key)])
			}
			for h := range r.Headers() {
				line += fmt.Sprintf(" %q %d %v", h.Key, len(h.Value), h.HasValue)
			}
			lines = append(lines, line)
		}
	}
	return lines
}

func TestRedactionKeepsEverythingButTheContent(t *testing.T) {
	profile := batchtest.Wild()
	profile.Magics = []int8{2}
	for seed := range fixture.Seeds(t, 10) {
		dir, err := batchtest.GeneratePartition(seed, profile, 2).Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		r := salvage(t, redactionOf(dir))
		if diff := cmp.Diff(outline(t, dir), outline(t, r.dir)); diff != "" {
			t.Errorf("seed %d: -original +redacted:\n%s", seed, diff)
		}
		if found := complaints(t, r.dir); found != nil {
			t.Errorf("seed %d: %q", seed, found)
		}
	}
}

func TestEachRedactionHasItsOwnSecret(t *testing.T) {
	dir := replicaOf(t, "customer-1=")
	if once, again := consumed(t, salvage(t, redactionOf(dir)).dir), consumed(t, salvage(t, redactionOf(dir)).dir); once == again {
		t.Errorf("both runs wrote %q", once)
	}
}

func TestRedactedValuesStillCompress(t *testing.T) {
	for _, codec := range batchtest.Codecs[1:] {
		const size = 4 << 20
		b := batchtest.NewBatch(0, 1000, batchtest.Record{Value: bytes.Repeat([]byte("x"), size)}).WithCodec(codec, batchtest.Compression{})
		dir, err := (&batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{batchtest.NewSegment(0, b)}}).Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		if redacted := batches(t, salvage(t, redactionOf(dir)).dir); len(redacted) != 1 || len(redacted[0]) > size/15 {
			t.Errorf("%s: %d batches, of which the first has %d bytes", codec, len(redacted), len(redacted[0]))
		}
	}
}

func TestRedactionRefusesWhatItCannotRewrite(t *testing.T) {
	voters := batchtest.Record{Key: []byte{0, 0, 0, byte(batchtest.ControlKRaftVoters)}, Value: batchtest.KRaftVoters()}
	for want, second := range map[error]batchtest.Entry{
		redact.ErrLegacy: batchtest.V1(1, 1000, nil, []byte("v")),
		redact.ErrKRaft:  batchtest.ControlBatch(1, 1000, voters),
	} {
		log := batchtest.NewSegment(0, batchtest.NewBatch(0, 1000, batchtest.KV("k", "v")), second)
		dir, err := (&batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{log}}).Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		c := redactionOf(dir)
		c.Request.OutDir = t.TempDir()
		if err := c.run(t.Context(), nil, new(result).tell); !errors.Is(err, want) || len(filesBelow(t, c.Request.OutDir)) > 0 {
			t.Errorf("got %v, want %v and no files", err, want)
		}
	}
}
