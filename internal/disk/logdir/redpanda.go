package logdir

import (
	"encoding/binary"
	"hash/crc32"
	"regexp"
	"slices"
	"strings"
)

// errRedpanda is the error for opening a segment of Redpanda. Redpanda speaks Kafka's protocol, but its batches
// have another header on disk.
const errRedpanda TransformedError = "has Redpanda's format, not Kafka's: kafsck can't read it"

// redpandaName matches BASEOFFSET-TERM-v1.log.
var redpandaName = regexp.MustCompile(`^\d+-\d+-v\d+\.log$`)

// hasRedpandaName is asked about every file, so it spares Kafka's names the regular expression.
func hasRedpandaName(name string) bool {
	return strings.Contains(name, "-v") && redpandaName.MatchString(name)
}

// redpandaHeaderSize is the size of a batch header in a segment of version 1.
const redpandaHeaderSize = 61

// isRedpandaHeader reports whether a header begins with the CRC-32C of its other fields,
// in little-endian order.
func isRedpandaHeader(h *[redpandaHeaderSize]byte) bool {
	return binary.LittleEndian.Uint32(h[:]) == crc32.Checksum(h[4:], crc32.MakeTable(crc32.Castagnoli))
}

// ofRedpanda reports whether a directory has segments of Redpanda, and none of Kafka.
func (l *listing) ofRedpanda() bool {
	return slices.ContainsFunc(l.files, func(e Entry) bool { return hasRedpandaName(e.Name) }) && !hasBrokerFile(l)
}

// redpandaDepth is how far the segments are below a data directory: kafka/TOPIC/0_12.
const redpandaDepth = 3

// aboveRedpanda reports whether a partition of Redpanda is in a subdirectory, at most levels deep. It doesn't
// follow symbolic links.
func (l *listing) aboveRedpanda(levels int) bool {
	return levels > 0 && slices.ContainsFunc(l.dirs, func(d Entry) bool {
		inside, err := l.fs.readDir(d.Path)
		if err != nil || d.Link != "" {
			return false
		}
		return inside.ofRedpanda() || inside.aboveRedpanda(levels-1)
	})
}
