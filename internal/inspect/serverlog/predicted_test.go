package serverlog

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/segments/lookup"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// predictions damages a small log in many ways, and collects the exceptions that lookup predicts.
type predictions struct {
	*testing.T
	partition string
	// byShape has one exception for each text, whatever its numbers are.
	byShape map[string]*indexfile.KafkaError
}

var (
	numbers   = regexp.MustCompile(`-?\d+`)
	ofLibrary = regexp.MustCompile("payload does not decompress|newLimit > capacity|IndexOutOfBoundsException")
)

func (p *predictions) write(suffix string, content []byte) {
	if err := os.WriteFile(filepath.Join(p.partition, batchtest.FileName(0, suffix)), content, 0o600); err != nil {
		p.Fatal(err)
	}
}

// lookUp searches the first segment by offset and by time.
func (p *predictions) lookUp() {
	s := storetest.Open(p, p.partition)
	for _, target := range []lookup.Target{{Offset: 3}, {ByTime: true, Timestamp: 1003}} {
		_, result, err := lookup.At(p.Context(), s, lookup.Sources(s)[0], target, lookup.Options{})
		if err != nil {
			p.Fatal(err)
		}
		if b := result.Broker; b != nil && b.Exception != nil {
			p.byShape[numbers.ReplaceAllString(b.Exception.Error(), "N")] = b.Exception
		}
	}
}

// damage tries a log whose second batch has the offsets 2 and 3. First its index entry points to every position, and then
// each byte of that batch is wrong.
func (p *predictions) damage(first, second batchtest.Entry) {
	segment := batchtest.NewSegment(0, first, second)
	active := batchtest.NewSegment(4, batchtest.NewBatch(4, 1004, batchtest.Record{}))
	partition := &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{segment, active}}
	logDir := p.TempDir()
	if err := (&batchtest.LogDir{NodeID: 1, Clean: true, Partitions: []*batchtest.Partition{partition}}).Write(logDir); err != nil {
		p.Fatal(err)
	}
	p.partition = filepath.Join(logDir, "t-0")
	p.write(".timeindex", batchtest.AppendTimeIndex(nil, 0, batchtest.TimeEntry{Timestamp: 1003, Offset: 3}))
	for position := -1; position <= len(segment.Data); position++ {
		p.write(".index", binary.BigEndian.AppendUint32([]byte{0, 0, 0, 3}, uint32(position)))
		p.lookUp()
	}
	p.write(".index", nil)
	for position := len(first.Append(nil)); position < len(segment.Data); position++ {
		for _, bits := range []byte{0x01, 0x04, 0x05, 0x20, 0x80} {
			log := slices.Clone(segment.Data)
			log[position] ^= bits
			p.write(".log", log)
			p.lookUp()
		}
	}
}

// Users bring the broker's message to explain, so that must lead to the files whenever lookup predicts an exception.
func TestEveryExceptionThatLookupPredictsIsKnown(t *testing.T) {
	p := predictions{T: t, byShape: map[string]*indexfile.KafkaError{}}
	batch := func(base int64) batchtest.Entry {
		return batchtest.NewBatch(base, 1001+base, make([]batchtest.Record, 2)...)
	}
	wrapper := func(codec batchtest.Codec, base int64) batchtest.Entry {
		return batchtest.NewWrapper(1, codec, batchtest.Compression{}, batchtest.V1(base, 1000+base, nil, nil), batchtest.V1(base+1, 1001+base, nil, nil))
	}
	p.damage(batch(0), batch(2))
	p.damage(batch(0), wrapper(batchtest.Snappy, 2))

	const leastShapes = 15
	if len(p.byShape) < leastShapes {
		t.Errorf("the damage only causes %d kinds of exceptions", len(p.byShape))
	}
	for shape, exception := range p.byShape {
		if cause := diagnose(t, asLogged(exception)); cause.Kind != CauseInLogDirs || cause.namesOnlyComponent {
			t.Errorf("%s: %s", shape, cause.Title)
		}
	}
}

// asLogged adds what Kafka 4.4 logs, and a prediction lacks. A text from the JDK or a compression library says too little, so
// explain needs the stack trace there.
func asLogged(e *indexfile.KafkaError) string {
	text := e.Error()
	switch {
	case text == "java.lang.IllegalArgumentException":
		return text + ": Invalid magic used in LegacyRecord: -127"
	case ofLibrary.MatchString(text):
		return text + "\n\tat org.apache.kafka.common.record.internal.AbstractLegacyRecordBatch$DeepRecordsIterator.<init>"
	}
	return text
}
