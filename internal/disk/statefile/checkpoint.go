package statefile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// This file reads and writes Kafka's line-based checkpoints.

// checkpointVersion is the only version of the line-based checkpoints.
const checkpointVersion = 0

// CheckpointEntry is one line of an offset checkpoint.
type CheckpointEntry struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	// Line is the number of the line in the file, from 1.
	Line int `json:"-"`
}

// OffsetCheckpoint is the content of recovery-point-offset-checkpoint,
// replication-offset-checkpoint (high watermarks), log-start-offset-checkpoint or
// cleaner-offset-checkpoint. Entries are in file order; if a partition has several,
// a broker uses the last.
type OffsetCheckpoint struct {
	Entries []CheckpointEntry
}

// PartitionOffsets are the offsets that a broker uses from a checkpoint. The zero
// value is empty.
type PartitionOffsets map[topicPartition]int64

type topicPartition struct {
	topic     string
	partition int32
}

// ByPartition returns the offsets in a map, since a log directory may have
// thousands of partitions to look up.
func (c OffsetCheckpoint) ByPartition() PartitionOffsets {
	offsets := make(PartitionOffsets, len(c.Entries))
	for i := range c.Entries {
		e := &c.Entries[i]
		offsets[topicPartition{e.Topic, e.Partition}] = e.Offset
	}
	return offsets
}

// Lookup returns the offset that a broker uses for a partition.
func (o PartitionOffsets) Lookup(topic string, partition int32) (offset int64, ok bool) {
	offset, ok = o[topicPartition{topic, partition}]
	return offset, ok
}

// Sorted returns the entries by topic and partition.
func (o PartitionOffsets) Sorted() []CheckpointEntry {
	entries := make([]CheckpointEntry, 0, len(o))
	for k, offset := range o {
		entries = append(entries, CheckpointEntry{Topic: k.topic, Partition: k.partition, Offset: offset})
	}
	slices.SortFunc(entries, func(a, b CheckpointEntry) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	return entries
}

// ReadOffsetCheckpoint reads an offset checkpoint (Kafka's CheckpointFile and
// OffsetCheckpointFile):
//
//	0              version
//	2              number of entries
//	topicA 0 15    topic, partition, offset
//	topicB 3 9001
//
// Tokens are separated by any white space; white space at the beginning of a line
// makes an empty first token. A file that ends before its second line is empty, not
// damaged. Entries after a malformed line are read too, although a broker uses
// none of the file; the error describes the first fault. Non-ASCII digits, which Java
// accepts, are malformed here.
func ReadOffsetCheckpoint(r io.ReaderAt, size int64) (OffsetCheckpoint, error) {
	var c OffsetCheckpoint
	const tokensPerEntry = 3
	err := readCheckpoint(r, size, tokensPerEntry, func(l line, fields []string) *Error {
		partition, err := strconv.ParseInt(fields[1], 10, 32)
		if err != nil {
			return badNumber(l, fields[1], "partition")
		}
		offset, err := strconv.ParseInt(fields[2], 10, 64)
		if err != nil {
			return badNumber(l, fields[2], "offset")
		}
		c.Entries = append(c.Entries, CheckpointEntry{Topic: fields[0], Partition: int32(partition), Offset: offset, Line: l.number})
		return nil
	})
	return c, err
}

// AppendOffsetCheckpoint appends the file that a broker would write for entries.
func AppendOffsetCheckpoint(dst []byte, entries []CheckpointEntry) []byte {
	dst = fmt.Appendf(dst, "%d\n%d\n", checkpointVersion, len(entries))
	for _, e := range entries {
		dst = fmt.Appendf(dst, "%s %d %d\n", e.Topic, e.Partition, e.Offset)
	}
	return dst
}

// EpochEntry is one line of a leader-epoch-checkpoint: the offset of the first
// record of a leader epoch.
type EpochEntry struct {
	Epoch       int32 `json:"epoch"`
	StartOffset int64 `json:"startOffset"`
	// Line is the number of the line in the file, from 1; Position is that of its
	// first byte.
	Line     int   `json:"-"`
	Position int64 `json:"-"`
}

// LeaderEpochs is the content of a leader-epoch-checkpoint, in file order.
type LeaderEpochs struct {
	Entries []EpochEntry
}

// OutOfOrder returns the index of the first entry whose epoch isn't higher than the
// previous one, or whose start offset is lower. A broker loads such a file without a
// warning (LeaderEpochFileCache). The result is -1 if all entries are in order.
func (e LeaderEpochs) OutOfOrder() int {
	for i := 1; i < len(e.Entries); i++ {
		a, b := &e.Entries[i-1], &e.Entries[i]
		if b.Epoch <= a.Epoch || b.StartOffset < a.StartOffset {
			return i
		}
	}
	return -1
}

// ReadLeaderEpochs reads a leader-epoch-checkpoint (LeaderEpochCheckpointFile). It
// has the layout of an offset checkpoint, with two tokens per entry: epoch and
// start offset. Tiered storage keeps the same files per segment. After a fault, the
// broker can't load the log. Negative numbers (ErrNegativeEpoch) are a fault since
// 2.7; earlier releases don't check for them.
func ReadLeaderEpochs(r io.ReaderAt, size int64) (LeaderEpochs, error) {
	var c LeaderEpochs
	const tokensPerEntry = 2
	err := readCheckpoint(r, size, tokensPerEntry, func(l line, fields []string) *Error {
		epoch, err := strconv.ParseInt(fields[0], 10, 32)
		if err != nil {
			return badNumber(l, fields[0], "epoch")
		}
		start, err := strconv.ParseInt(fields[1], 10, 64)
		if err != nil {
			return badNumber(l, fields[1], "start offset")
		}
		c.Entries = append(c.Entries, EpochEntry{Epoch: int32(epoch), StartOffset: start, Line: l.number, Position: l.position})
		return nil
	})
	if err == nil {
		err = c.checkNotNegative()
	}
	return c, err
}

// ErrNegativeEpoch means that a number in a leader-epoch-checkpoint is below 0.
var ErrNegativeEpoch = errors.New("epochs and start offsets must not be negative")

// checkNotNegative returns the fault of the first entry with a number below 0. A broker
// checks this only after it has read all entries (LeaderEpochFileCache.assign).
func (e LeaderEpochs) checkNotNegative() error {
	for i := range e.Entries {
		if e := &e.Entries[i]; e.Epoch < 0 || e.StartOffset < 0 {
			return &Error{
				Line: e.Line, Position: e.Position, Kind: ErrMalformed,
				Cause: fmt.Errorf("epoch %d from offset %d on: %w", e.Epoch, e.StartOffset, ErrNegativeEpoch),
				broker: javaException("IllegalArgumentException", fmt.Sprintf(
					"Received invalid partition leader epoch entry EpochEntry[epoch=%d, startOffset=%d]", e.Epoch, e.StartOffset)),
			}
		}
	}
	return nil
}

// AppendLeaderEpochs appends the file that a broker would write for entries.
func AppendLeaderEpochs(dst []byte, entries []EpochEntry) []byte {
	dst = fmt.Appendf(dst, "%d\n%d\n", checkpointVersion, len(entries))
	for _, e := range entries {
		dst = fmt.Appendf(dst, "%d %d\n", e.Epoch, e.StartOffset)
	}
	return dst
}

// readCheckpoint reads the lines of a checkpoint. It calls entry with the tokens of
// each entry that has the right number of them.
func readCheckpoint(r io.ReaderAt, size int64, tokens int, entry func(line, []string) *Error) error {
	data, err := readText(r, size)
	if err != nil {
		return err
	}
	firstFault := checkUTF8(data)
	recordFault := func(fault *Error) {
		if firstFault == nil {
			firstFault = fault
		}
	}
	if declared, entries, ok := checkpointHead(splitLines(data), recordFault); ok {
		for _, l := range entries {
			fields := strings.FieldsFunc(l.text, isJavaSpace)
			if l.text != "" && isJavaSpace(rune(l.text[0])) {
				fields = slices.Insert(fields, 0, "")
			}
			if len(fields) != tokens {
				recordFault(malformedLine(l, isNot("the entry", fmt.Sprintf("%d tokens", tokens), l.text)))
			} else if fault := entry(l, fields); fault != nil {
				recordFault(fault)
			}
		}
		if int64(len(entries)) != declared {
			recordFault(wrongCount(declared, len(entries), int64(len(data))))
		}
	}
	if firstFault == nil {
		return nil
	}
	return firstFault
}

// checkpointHead reads the version and the count, and returns the lines after them
// as entries. ok is false if there is nothing more to read.
func checkpointHead(lines []line, recordFault func(*Error)) (declared int64, entries []line, ok bool) {
	if len(lines) == 0 {
		return 0, nil, false
	}
	version, err := strconv.ParseInt(lines[0].text, 10, 32)
	if err != nil {
		recordFault(malformedLine(lines[0], isNot("the version", "a number", lines[0].text)))
		return 0, nil, false
	}
	if version != checkpointVersion {
		recordFault(&Error{
			Line: 1, Position: 0, Kind: ErrVersion,
			Cause:  fmt.Errorf("%s, not %d", shownVersion(version), checkpointVersion),
			broker: ioException("Unrecognised version:%s, expected version: %d in checkpoint file at: %s", shownVersion(version), checkpointVersion, pathArg),
		})
		return 0, nil, false
	}
	if len(lines) == 1 {
		return 0, nil, false
	}
	l := lines[1]
	declared, err = strconv.ParseInt(l.text, 10, 32)
	switch {
	case err != nil:
		recordFault(malformedLine(l, isNot("the number of entries", "a number", l.text)))
	case declared < 0:
		recordFault(&Error{
			Line: l.number, Position: l.position, Kind: ErrMalformed,
			Cause:  fmt.Errorf("number of entries is negative: %d", declared),
			broker: javaException("IllegalArgumentException", fmt.Sprintf("Illegal Capacity: %d", declared)),
		})
	}
	return declared, lines[2:], true
}

func malformedLine(l line, cause error) *Error {
	return &Error{
		Line: l.number, Position: l.position, Kind: ErrMalformed, Cause: cause,
		broker: ioException("Malformed line in checkpoint file [%s]: …", pathArg),
	}
}

func wrongCount(declared int64, found int, end int64) *Error {
	return &Error{
		Line: 2, Position: end, Kind: ErrCount,
		Cause:  fmt.Errorf("%d promised, %d found", declared, found),
		broker: ioException("Expected [%d] entries in checkpoint file [%s], but found only [%d]", declared, pathArg, found),
	}
}

// badNumber returns the fault for a token of an entry that should be a number. Unlike a wrong
// number of tokens, this isn't an IOException in a broker, so nothing catches it during startup.
func badNumber(l line, text, what string) *Error {
	return &Error{
		Line: l.number, Position: l.position, Kind: ErrMalformed,
		Cause:  isNot("the "+what, "a number", text),
		broker: numberFormat(),
	}
}
