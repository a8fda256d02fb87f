package logsegment

import (
	"errors"
	"fmt"
	"io"
	"sort"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/producerstate"
)

// A transaction can span segments, so rebuilding a segment's .txnindex needs the producer state at
// the segment's base offset. This file computes that state from a producer snapshot and the batches
// after the snapshot.

// replay applies the batches of a log to the producer state, from the batch
// that contains the offset from on. In this way a broker gets from a snapshot
// to a later offset (LogLoader.rebuildProducerState). Like Kafka, it reads only
// headers and markers and verifies no checksum. If the last batch is
// incomplete, the walk ends without an error. thrown is the exception that
// prevents a broker from loading the log; err is an error of reading.
func replay(r io.ReaderAt, size int64, file string, from int64, version kafkaversion.Version, state *producerstate.State) (thrown *indexfile.KafkaError, err error) {
	// The walker steps through the file like Kafka: header parses the current batch header into w.batch, and
	// next moves on to the following batch.
	w := walker{r: r, end: size, file: file, version: version}
	for {
		ok, thrown, err := w.header()
		if !ok || err != nil {
			return thrown, err
		}
		b := &w.batch
		if !b.IsLegacy() && b.LastOffset() >= from {
			// Only the record of a marker says commit or abort, so the whole batch is read.
			if b.ProducerID >= 0 && b.IsControl() {
				if b.Size > maxWindow {
					return nil, requireInMemory(b, w.file)
				}
				if b.Data, err = w.bytes(b.Size); err != nil {
					return nil, err
				}
			}
			var kafka *indexfile.KafkaError
			if _, err := state.Append(b); errors.As(err, &kafka) {
				return kafka, nil
			} else if err != nil {
				return nil, err
			}
		}
		w.next()
	}
}

// Before is the producer state of a partition at the start of a segment, and
// where it comes from.
type Before struct {
	State *producerstate.State
	// Snapshot is the producer snapshot from which the state was loaded; nil if
	// there was no readable one in range.
	Snapshot *logdir.Entry
	// Replayed are the segments that were read after it.
	Replayed []logdir.Segment
	// Skipped are the errors of corrupt snapshots in range, which a broker
	// deletes.
	Skipped []error
	// Start is the offset from which on the state is known. Without a snapshot
	// that is the first segment's base offset. If it is above 0, transactions
	// that began earlier are unknown, also to a broker.
	Start int64
	// Thrown is the exception that ends a broker's replay early; State is then
	// incomplete.
	Thrown *indexfile.KafkaError
}

// StateBefore determines the producer state before the segment with the given
// base offset, like a broker that recovers the segment
// (LogLoader.recoverSegment). It uses the newest readable snapshot that is
// above the log start offset and not above the base offset, and the segments
// after it. Unlike a broker, it doesn't expire idle producers. That makes no
// difference for transactions, because a producer in a transaction never expires.
func StateBefore(p *logdir.Partition, base, logStart int64, version kafkaversion.Version) (*Before, error) {
	before := &Before{State: producerstate.New(version, logStart), Start: logStart}
	before.State.Partition = p.ParsedName.String()
	if first, ok := firstBase(p); ok && first > logStart {
		before.Start = first
	}
	before.State.SetEndOffset(before.Start)
	tooNew := sort.Search(len(p.Snapshots), func(i int) bool { return p.Snapshots[i].ParsedName.BaseOffset > base })
	for i := tooNew - 1; i >= 0 && before.Snapshot == nil; i-- {
		entry := &p.Snapshots[i]
		if entry.ParsedName.BaseOffset <= logStart {
			break
		}
		snapshot := logdir.Parse(entry, statefile.ReadProducerSnapshot)
		switch err := snapshot.Err; {
		// The content is corrupt, as opposed to a file that can't be read. A broker tries the next older one.
		case statefile.Damage(err) != nil:
			before.Skipped = append(before.Skipped, err)
			continue
		case logdir.IsDeletedByBroker(err):
			continue
		case err != nil:
			return before, err
		}
		before.State.Load(snapshot.Value.Entries, entry.ParsedName.BaseOffset)
		before.Snapshot = entry
		before.Start = entry.ParsedName.BaseOffset
	}
	from := before.State.EndOffset() // the snapshot's offset, or else the start of the log
	// Replay from the segment that contains the offset from, which is the last one that doesn't begin above it.
	after := sort.Search(len(p.Segments), func(i int) bool { return p.Segments[i].BaseOffset > from })
	for _, segment := range p.Segments[max(0, after-1):] {
		if segment.BaseOffset >= base {
			break
		}
		if segment.Log == nil {
			continue
		}
		before.Replayed = append(before.Replayed, segment)
		var err error
		before.Thrown, err = replayFile(segment.Log, max(from, logStart), version, before.State)
		if err != nil || before.Thrown != nil {
			return before, err
		}
	}
	return before, nil
}

func firstBase(p *logdir.Partition) (int64, bool) {
	for _, segment := range p.Segments {
		if segment.Log != nil {
			return segment.BaseOffset, true
		}
	}
	return 0, false
}

func replayFile(log *logdir.Entry, from int64, version kafkaversion.Version, state *producerstate.State) (*indexfile.KafkaError, error) {
	f, size, err := log.Open()
	if err != nil {
		return nil, fmt.Errorf("producer state: %w", err)
	}
	defer f.Close()
	return replay(f, size, log.Path, from, version, state)
}
