package aged

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/dev/raw"
)

// This file detects the flaws that Kafka itself leaves in an undamaged cluster. It reads the files
// directly, so that a wrong finding of kafsck can't justify a wrong repair step.

// HidesAnAbort reports whether a file is a .txnindex in which a fetch may stop before it comes to
// an abort that it needs. A follower writes a last stable offset past the marker if a later
// transaction began in the same fetch.
func HidesAnAbort(file string) bool {
	if filepath.Ext(file) != ".txnindex" {
		return false
	}
	entries := readAborts(file)
	for i, e := range entries {
		isAhead := e.stable > e.marker+1
		beginsBelow := func(later abort) bool { return later.first < e.stable }
		if isAhead && slices.ContainsFunc(entries[i+1:], beginsBelow) {
			return true
		}
	}
	return false
}

// LeftUnfinished reports whether a crash has left a log with its preallocated zeros, or a
// .txnindex without the entry of a marker.
func (c *Cluster) LeftUnfinished(file string) bool {
	if !c.Crashed(file) {
		return false
	}
	extension := filepath.Ext(file)
	data := raw.Read(strings.TrimSuffix(file, extension) + ".log")
	batches, end := split(data)
	switch extension {
	case ".log":
		return end < len(data) && len(bytes.TrimRight(data[end:], "\x00")) == 0
	case ".txnindex":
		replica := Replica{Path: filepath.Dir(file)}
		entries := readAborts(file)
		return slices.ContainsFunc(consume(replica.Load().batches, 0).aborts, func(a abort) bool {
			inSegment := slices.ContainsFunc(batches, func(b *batch) bool { return b.Offset == a.marker })
			isIndexed := slices.ContainsFunc(entries, func(e abort) bool { return e.marker == a.marker })
			return inSegment && !isIndexed
		})
	}
	return false
}
