// Package limit has the largest size of each kind of file that is read into memory, and
// reads files up to it. docs/reference/size-limits.md lists them, and the files that are streamed.
package limit

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/kafsck/kafsck/internal/base/stream/interruptible"
)

// Limit is the largest size of one kind of input.
type Limit struct {
	// Of names the input, with its article.
	Of  string
	MiB int64
}

// The limits. Each is far above what brokers, schema registries and kafsck write. Several are for kafsck's own files:
//   - a baseline has the findings of an earlier check
//   - a bundle is a support bundle, with the stored output (answers) of commands
//   - a digest summarizes partitions so that replicas can be compared, and its inventory lists their segments
//   - a scrub (which verifies logs in parts) and a carve (which searches raw bytes for batches) save their progress
var (
	TextFile         = Limit{"a broker's text file", 64}
	ProducerSnapshot = Limit{"a producer snapshot", 256}
	SchemaExport     = Limit{"an export of schemas", 512}
	SchemaEntry      = Limit{"one entry of a registry", 8}
	Schemas          = Limit{"all schemas of a registry", 256}
	SchemaFiles      = Limit{"all files of one Avro or Protobuf schema", 4}
	Baseline         = Limit{"a baseline", 256}
	BaselineObject   = Limit{"one object in a baseline", 1}
	BundleFile       = Limit{"the manifest, findings or predictions in a bundle", 2048}
	BundleStatus     = Limit{"the status in a bundle", 256}
	BundleObject     = Limit{"one object in a bundle", 256}
	Digest           = Limit{"a digest", 512}
	DigestEntry      = Limit{"one partition or the header of a digest", 64}
	Inventory        = Limit{"the unpacked inventory in a digest", 128}
	Leaders          = Limit{"the output of kafka-topics.sh", 128}
	Quorum           = Limit{"the output of kafka-metadata-quorum.sh", 4}
	AnswerLine       = Limit{"a line in the output of Kafka's tools", 4}
	ScrubState       = Limit{"the state of a scrub", 512}
	CarveState       = Limit{"the progress file of --carve", 512}
	RepairJournal    = Limit{"the journal of a repair", 512}
)

// Error means that an input is larger than its limit. It may be intact.
type Error struct{ Limit }

func (e Error) Error() string {
	return fmt.Sprintf("exceeds kafsck's limit of %d MiB for %s", e.MiB, e.Of)
}

// Bytes returns the largest size that is accepted.
func (l Limit) Bytes() int64 { return l.MiB << 20 }

// Check returns an Error if a size is above the limit.
func (l Limit) Check(size int64) error {
	if size > l.Bytes() {
		return Error{l}
	}
	return nil
}

// Reader returns a reader that fails with an Error once r has more than the limit. Unlike
// io.LimitReader, it doesn't make a long input look like one that was cut.
func (l Limit) Reader(r io.Reader) io.Reader { return &reader{r: r, limit: l} }

type reader struct {
	r     io.Reader
	limit Limit
	read  int64
}

func (r *reader) Read(p []byte) (int, error) {
	n, err := r.r.Read(p)
	r.read += int64(n)
	if tooLarge := r.limit.Check(r.read); tooLarge != nil {
		return 0, tooLarge
	}
	return n, err
}

// Drain reads all of r into memory, so that input above the limit is refused before a slow parser has spent time on
// it. The returned reader frees each piece of that memory once it has been read.
func (l Limit) Drain(r io.Reader) (io.Reader, error) {
	const pieceSize = 1 << 20
	limited := l.Reader(r)
	var pieces []io.Reader
	for {
		piece, err := io.ReadAll(io.LimitReader(limited, pieceSize))
		if err != nil {
			return nil, err
		}
		pieces = append(pieces, bytes.NewReader(piece))
		if len(piece) < pieceSize {
			return io.MultiReader(pieces...), nil
		}
	}
}

// Lines scans lines, each up to the limit.
type Lines struct {
	*bufio.Scanner
	limit Limit
}

// Lines returns a scanner of the lines of r.
func (l Limit) Lines(r io.Reader) Lines {
	const lineEnd = len("\r\n")
	scanner := bufio.NewScanner(r)
	scanner.Buffer(nil, int(l.Bytes())+lineEnd)
	return Lines{scanner, l}
}

// Err returns what ended the scan early: an Error for a line that is too long.
func (l Lines) Err() error {
	err := l.Scanner.Err()
	if errors.Is(err, bufio.ErrTooLong) {
		return Error{l.limit}
	}
	return err
}

// JSONDecoder returns a decoder of r that fails with an Error at a value that is larger than the limit.
func (l Limit) JSONDecoder(r io.Reader) *json.Decoder {
	in := &valueReader{r: r, limit: l}
	in.decoder = json.NewDecoder(in)
	return in.decoder
}

// valueReader applies the limit while reading, because a json.Decoder buffers a whole value before it returns anything.
type valueReader struct {
	r       io.Reader
	limit   Limit
	decoder *json.Decoder
	read    int64
}

func (v *valueReader) Read(p []byte) (int, error) {
	pending := v.read - v.decoder.InputOffset()
	if err := v.limit.Check(pending); err != nil {
		return 0, err
	}
	// The decoder scans pending white space again after each read, so small reads would take quadratic time.
	const smallestRead = 64 << 10
	room := max(smallestRead, v.limit.Bytes()-pending)
	n, err := v.r.Read(p[:min(int64(len(p)), room)])
	v.read += int64(n)
	return n, err
}

// Input opens the value of a flag: a file, a pipe, or "-" for standard input. A file that is too large is refused at
// once. For a pipe, reading fails when it exceeds the limit, or when ctx ends.
func (l Limit) Input(ctx context.Context, path string, stdin io.Reader) (io.ReadCloser, error) {
	if path == "-" && stdin != nil {
		return io.NopCloser(l.Reader(interruptible.Reader(ctx, stdin))), nil
	}
	if info, err := os.Stat(path); err == nil && l.Check(info.Size()) != nil {
		return nil, fmt.Errorf("%s: %w", path, Error{l})
	}
	f, err := interruptible.Open(ctx, path)
	if err != nil {
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{l.Reader(f), f}, nil
}

// ReadFile reads one of kafsck's own files. It refuses a pipe or a device in its place,
// which may never end.
func (l Limit) ReadFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("%s: is not a regular file", path)
	case l.Check(info.Size()) != nil:
		return nil, fmt.Errorf("%s: %w", path, Error{l})
	}
	return os.ReadFile(path)
}
