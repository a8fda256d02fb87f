package logsegment

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/recordbatch"
)

// BaseOffset returns the offset of the first record of a batch. For a v0 or v1 wrapper, a broker has to decompress it
// (AbstractLegacyRecordBatch.baseOffset, DeepRecordsIterator). It reads only the offsets and sizes of the messages
// inside. b.Data must be set for such a batch. An exception of the broker is an *indexfile.KafkaError.
func BaseOffset(b *recordbatch.Batch, d *recordbatch.Decompressor) (int64, error) {
	codec := b.Codec()
	switch {
	case !b.IsLegacy() || codec == recordbatch.CodecNone:
		return b.BaseOffset(), nil
	case !codec.Valid():
		return 0, thrown(classIllegalArgument, "Unknown compression type id: %d", codec)
	case b.Magic < 0:
		return 0, thrown(classInvalidRecord, "Invalid wrapper magic found in legacy deep record iterator %d", b.Magic)
	case codec == recordbatch.CodecZstd:
		return 0, thrown(classInvalidRecord, "Invalid wrapper compressionType found in legacy deep record iterator %d", b.Magic)
	}
	value, err := wrapped(b)
	if err != nil {
		return 0, err
	}
	if err := d.Reset(codec, b.Magic, value); err != nil {
		return 0, err
	}
	r := bufio.NewReader(d)
	var first, last int64 // the offsets that the inner messages declare
	n := 0
	for ; ; n++ {
		// head has room for an inner message's offset and size (LogOverhead), checksum, magic and attributes.
		var head [recordbatch.LogOverhead + attributesPosition + 1]byte
		if _, err = io.ReadFull(r, head[:recordbatch.LogOverhead]); err != nil {
			break
		}
		offset := int64(binary.BigEndian.Uint64(head[:]))
		size := int32(binary.BigEndian.Uint32(head[8:]))
		if size < minOverhead {
			return 0, corrupt("Record size %d is less than the minimum record overhead (%d)", size, minOverhead)
		}
		message := head[recordbatch.LogOverhead:]
		if _, err = io.ReadFull(r, message); err != nil {
			break
		}
		if _, err = r.Discard(int(size) - len(message)); err != nil {
			break
		}
		if n == 0 {
			if inner := recordbatch.Codec(message[attributesPosition] & 7); inner != recordbatch.CodecNone {
				return 0, thrown(classInvalidRecord, "Inner messages must not be compressed")
			}
			first = offset
		}
		last = offset
	}
	// The loop only ends with a read error. The end of the data is normal, even in the middle of a message.
	reachedEnd := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
	switch {
	// This limit is kafsck's own, so the error isn't one of the broker's exceptions.
	case errors.Is(err, recordbatch.ErrDecompressLimit):
		return 0, err
	case !reachedEnd || errors.Is(err, recordbatch.ErrDecompress):
		return 0, thrown(classKafka, "%v", err)
	case n == 0:
		return 0, thrown(classInvalidRecord, "Found invalid compressed record set with no inner records")
	// In v0, the inner offsets are absolute. They are also taken as they are if a v1 wrapper has the offset 0, as
	// old versions of librdkafka wrote it.
	case b.Magic == 0, b.Offset == 0:
		return first, nil
	case b.Offset < last:
		return 0, thrown(classInvalidRecord, "Found invalid wrapper offset in compressed v1 message set, wrapper offset '%d' is less than the last inner message offset '%d' and it is not zero.", b.Offset, last)
	}
	// In v1, the inner offsets are relative: a wrapper at offset 102 with the inner offsets 0 to 2 begins at 100.
	return b.Offset - last + first, nil
}

// attributesPosition is the position of a message's attributes, after checksum
// and magic.
const attributesPosition = 5

// wrapped returns the value of a wrapper (LegacyRecord.value):
//
//	offset (8), size (4), checksum (4), magic (1), attributes (1), in v1 timestamp (8),
//	size of the key (4), key, size of the value (4), value
func wrapped(b *recordbatch.Batch) ([]byte, error) {
	rest := b.Data[recordbatch.LogOverhead+attributesPosition+1:]
	if b.Magic == 1 {
		rest = rest[min(8, len(rest)):]
	}
	for _, what := range []string{"key", "value"} {
		if len(rest) < 4 {
			return nil, thrown("java.lang.IndexOutOfBoundsException", "the size of the %s", what)
		}
		size := int64(int32(binary.BigEndian.Uint32(rest)))
		rest = rest[4:]
		switch {
		case what == "key":
			rest = rest[min(max(0, size), int64(len(rest))):]
		case size < 0:
			return nil, thrown(classInvalidRecord, "Found invalid compressed record set with null value (magic = %d)", b.Magic)
		case size > int64(len(rest)):
			return nil, thrown(classIllegalArgument, "newLimit > capacity: (%d > %d)", size, len(rest))
		default:
			rest = rest[:size]
		}
	}
	return rest, nil
}

// thrown returns the Java exception of this class that a broker would throw.
func thrown(class, message string, args ...any) error {
	return &indexfile.KafkaError{Class: class, Message: fmt.Sprintf(message, args...)}
}
