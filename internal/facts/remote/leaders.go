package remote

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/kafsck/kafsck/internal/statefile/described"
	"github.com/kafsck/kafsck/internal/store/packed"
	"github.com/kafsck/kafsck/internal/stream/limit"
)

// LoadLeaders reads the saved output of kafka-topics.sh --describe. It describes the
// brokers that are running. The path may be a pipe, or "-" for stdin; for "" it returns nil.
func LoadLeaders(path string, stdin io.Reader) (*described.Cluster, error) {
	leaders, err := loadAnswer("--leaders", path, stdin, limit.Leaders, described.Read)
	if leaders == nil {
		return nil, err
	}
	if info, err := os.Stat(path); err == nil && IsFile(path) {
		leaders.Saved = info.ModTime()
	}
	return leaders, nil
}

// LoadQuorum reads the saved output of kafka-metadata-quorum.sh describe --replication, from the
// same kinds of path.
func LoadQuorum(path string, stdin io.Reader) (*described.Quorum, error) {
	return loadAnswer("--quorum", path, stdin, limit.Quorum, described.ReadQuorum)
}

// loadAnswer reads the saved output of a Kafka tool from a file, a pipe or stdin, and parses it with read.
// flag names the option for error messages.
func loadAnswer[T any](flag, path string, stdin io.Reader, sizeLimit limit.Limit, read func(io.Reader) (*T, error)) (*T, error) {
	input := stdin
	switch {
	case path == "":
		return nil, nil
	case path != packed.Stdin:
		f, err := sizeLimit.Open(path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", flag, err)
		}
		defer f.Close()
		input = f
	case stdin == nil:
		return nil, errors.New(flag + ": there is no standard input")
	}
	if !IsFile(path) { // only the size of a file is known beforehand
		drained, err := sizeLimit.Drain(input)
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", flag, path, err)
		}
		input = drained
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

// IsLeaders reports whether a path is a file for LoadLeaders. It doesn't touch a pipe.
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
