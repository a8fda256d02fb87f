//go:build unix

package singlenode

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// note adds an accident to the history.
func (n *node) note(accident, path string, position int) {
	n.history = append(n.history, fmt.Sprintf("%s: %s at %d", accident, path, position))
}

// edit changes a file, and keeps its time.
func (n *node) edit(path string, change func([]byte) []byte) {
	info, err := os.Stat(path)
	n.must(err)
	n.must(os.WriteFile(path, change(n.read(path)), 0o644))
	n.must(os.Chtimes(path, info.ModTime(), info.ModTime()))
}

func (n *node) cut(path string, position int) {
	n.note("cut", path, position)
	n.edit(path, func(data []byte) []byte { return data[:position] })
}

func (n *node) zeroFrom(path string, position int) {
	n.note("zeros", path, position)
	n.edit(path, func(data []byte) []byte { return append(data[:position], make([]byte, len(data)-position)...) })
}

// staleFrom imitates a file system that shows the earlier content of the disk in place of unwritten data.
func (n *node) staleFrom(path string, position int) {
	n.note("stale bytes", path, position)
	n.edit(path, func(data []byte) []byte {
		return append(data[:position], bytes.Repeat([]byte{0xa5}, len(data)-position)...)
	})
}

func (n *node) zeroSector(path string, position int) {
	n.note("a zeroed sector", path, position)
	n.edit(path, func(data []byte) []byte {
		from := position / 512 * 512
		clear(data[from:min(from+512, len(data))])
		return data
	})
}

func (n *node) flip(path string, position int) {
	n.note("a flipped bit", path, position)
	n.edit(path, func(data []byte) []byte {
		data[position] ^= 0x10
		return data
	})
}

func (n *node) remove(path string) {
	n.note("deleted", path, 0)
	n.must(os.RemoveAll(path))
}

// removeSegment deletes a log with its indexes and its producer snapshot.
func (n *node) removeSegment(log string) {
	paths, err := filepath.Glob(strings.TrimSuffix(log, "log") + "*")
	n.must(err)
	for _, path := range paths {
		n.remove(path)
	}
}
