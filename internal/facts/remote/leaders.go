package remote

import (
	"fmt"
	"io"
	"os"

	"github.com/kafsck/kafsck/internal/statefile/described"
)

// LoadLeaders reads the saved output of kafka-topics.sh --describe, which stands for the
// brokers that are running. The path may be a pipe; for "" it returns nil.
func LoadLeaders(path string) (*described.Cluster, error) {
	if path == "" {
		return nil, nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("--leaders: %w", err)
	}
	defer f.Close()
	leaders, err := described.Read(f)
	if err != nil {
		return nil, fmt.Errorf("--leaders %s: %w", path, err)
	}
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
		leaders.Saved = info.ModTime()
	}
	return leaders, nil
}

// LoadQuorum reads the saved output of kafka-metadata-quorum.sh describe --replication. For ""
// it returns nil.
func LoadQuorum(path string) (*described.Quorum, error) {
	if path == "" {
		return nil, nil
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("--quorum %s: save the output to a file: the next commands need it too", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("--quorum: %w", err)
	}
	defer f.Close()
	quorum, err := described.ReadQuorum(f)
	if err != nil {
		return nil, fmt.Errorf("--quorum %s: %w", path, err)
	}
	return quorum, nil
}

// IsFile reports whether a path can be read again, which a pipe can't.
func IsFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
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
