package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/diagnosis/store/packed"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
)

// The files of a stopped broker can't show the current state of its cluster. So the operator saves the output of
// Kafka's tools, and gives it to kafsck with --leaders or --quorum. This file loads that output, and package
// described parses it.

// LoadLeaders reads the saved output of kafka-topics.sh --describe. It describes the
// brokers that are running. The path may be a pipe, or "-" for stdin; for "" it returns nil.
func LoadLeaders(ctx context.Context, path string, stdin io.Reader) (*described.Cluster, error) {
	leaders, err := loadAnswer(ctx, "--leaders", path, stdin, limit.Leaders, described.Read)
	if leaders == nil {
		return nil, err
	}
	// Saved lets callers recognize output that is older than a broker's last write. It stays zero for a pipe.
	if info, err := os.Stat(path); err == nil && IsFile(path) {
		leaders.Saved = info.ModTime()
	}
	return leaders, nil
}

// LoadQuorum reads the saved output of kafka-metadata-quorum.sh describe --replication, from the
// same kinds of path.
func LoadQuorum(ctx context.Context, path string, stdin io.Reader) (*described.Quorum, error) {
	return loadAnswer(ctx, "--quorum", path, stdin, limit.Quorum, described.ReadQuorum)
}

// loadAnswer reads the saved output of a Kafka tool from a file, a pipe or stdin, and parses it with read.
// flag names the option for error messages.
func loadAnswer[T any](ctx context.Context, flag, path string, stdin io.Reader, sizeLimit limit.Limit, read func(io.Reader) (*T, error)) (*T, error) {
	switch {
	case path == "":
		return nil, nil
	case path == packed.Stdin && stdin == nil:
		return nil, errors.New(flag + ": there is no standard input")
	}
	f, err := sizeLimit.Input(ctx, path, stdin)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	defer f.Close()
	var input io.Reader = f
	if !IsFile(path) { // the size of a pipe is unknown, so read it up to the limit before parsing
		if input, err = sizeLimit.Drain(f); err != nil {
			return nil, fmt.Errorf("%s %s: %w", flag, path, err)
		}
	}
	answer, err := read(input)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", flag, path, err)
	}
	return answer, nil
}

// IsFile reports whether a path can be read again, which a pipe can't.
func IsFile(path string) bool {
	info, err := os.Stat(path)
	return path != packed.Stdin && err == nil && info.Mode().IsRegular()
}

// IsLeaders reports whether a file begins like the output that LoadLeaders reads. It returns false for a pipe,
// because looking at it would consume its data.
func IsLeaders(path string) bool {
	if !IsFile(path) {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head, err := io.ReadAll(io.LimitReader(f, described.HeadSize))
	return err == nil && described.Is(head)
}
