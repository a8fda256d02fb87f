package serverlog

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store/packed"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// This file opens the input of kafsck explain, which may be compressed.

var errNoText = errors.New("isn't a text log such as server.log; to check a log dir or a segment, run kafsck status")

// ReadFiles reads the files or named pipes of one log, the oldest first. The path "-" means stdin.
func ReadFiles(ctx context.Context, paths []string, stdin io.Reader) (*Diagnosis, error) {
	var h history // collects the causes of failure from all files
	done := make(chan error, 1)
	go func() { // a read from a terminal or a pipe can't be interrupted
		var err error
		for i := 0; i < len(paths) && err == nil; i++ {
			err = h.readFile(ctx, paths[i], stdin)
		}
		done <- err
	}()
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case err := <-done:
		if err != nil {
			return nil, err
		}
		return h.conclude(ctx)
	}
}

func (h *history) readFile(ctx context.Context, path string, in io.Reader) error {
	if path != packed.Stdin {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		defer func() { _ = file.Close() }()
		in = file
	}
	plain, err := openText(in, skipZeros(ctx))
	if err == nil {
		err = h.read(ctx, path, plain)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// ReadMessage reads a pasted message. The diagnosis always has a cause: if nothing is recognised, the message itself
// is the cause, with the reason unknown.
func ReadMessage(ctx context.Context, message string) (*Diagnosis, error) {
	d, err := Read(ctx, strings.NewReader(message))
	if err != nil || len(d.Causes) > 0 {
		return d, err
	}
	d.Causes = []*Cause{{Reason: &unknown, Line: 1, Count: 1, Message: quote([]byte(message))}}
	return d, nil
}

// IsTextLog reports whether the file at path is a text log such as server.log: one of its first lines has a log level or
// mentions an exception. It is false for a file named like a segment, because text in a segment is damage.
// It is also false for a file that begins with zeros, which may be a damaged segment or a huge disk image.
func IsTextLog(path string) bool {
	var skipNothing skipper
	return hasLogLine(headOf(path, skipNothing))
}

func hasLogLine(head []byte) bool {
	isLogLine := func(line []byte) bool {
		l, _ := levelOf(plainCharacters(textOfJSONLine(line)))
		return l != levelNone || has(line, "Exception")
	}
	return slices.ContainsFunc(bytes.Split(head, []byte("\n")), isLogLine)
}

// headOf returns the beginning of a file's text, at most mostText bytes. It returns nil if the file isn't a regular
// one, has an offset in its name like the files of a segment, or can't be read as text.
func headOf(path string, skip skipper) []byte {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || logdir.ParseName(filepath.Base(path)).HasOffset {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = file.Close() }()
	plain, err := openText(file, skip)
	if err != nil {
		return nil
	}
	head, _ := io.ReadAll(io.LimitReader(plain, mostText)) // what could be read is enough
	return head
}

// skipper discards what precedes the text of a log.
type skipper func(*bufio.Reader) error

// skipZeros discards leading zeros. If a rotation truncates a log while it is open, as logrotate's copytruncate does,
// the log can begin with as many zeros as it had bytes.
func skipZeros(ctx context.Context) skipper {
	return func(r *bufio.Reader) error {
		for ctx.Err() == nil {
			block, err := r.Peek(r.Size())
			if err != nil && !errors.Is(err, io.EOF) {
				return err
			}
			zeros := len(block) - len(bytes.TrimLeft(block, "\x00"))
			if _, err := r.Discard(zeros); err != nil || zeros < r.Size() {
				return err
			}
		}
		return ctx.Err()
	}
}

// openText decompresses and decodes a log. It refuses segments and archives. skip may be nil.
func openText(r io.Reader, skip skipper) (io.Reader, error) {
	content, err := packed.Decompressed(bufio.NewReader(r))
	if err != nil {
		return nil, err
	}
	plain := bufio.NewReader(text.Decode(content))
	if skip != nil {
		if err := skip(plain); err != nil {
			return nil, err
		}
	}
	// Segments and archives have zeros among their first bytes, and a log's text doesn't.
	if head, _ := plain.Peek(32); bytes.IndexByte(head, 0) >= 0 {
		return nil, errNoText
	}
	const tarMagicEnd = 262 // a tar archive has "ustar" at position 257
	if head, _ := plain.Peek(tarMagicEnd); bytes.HasSuffix(head, []byte("\x00ustar")) {
		return nil, errNoText
	}
	return plain, nil
}
