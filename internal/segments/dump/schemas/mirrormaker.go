package schemas

import (
	"encoding/binary"
	"strings"
)

// MirrorMaker writes big-endian numbers, which begin like a frame with a small id. The name of a topic isn't enough to
// recognise them, because an application may have its own devices.heartbeats.

// mirrorMakerTopic is one of MirrorMaker's own topics whose values pass for frames.
type mirrorMakerTopic uint8

const (
	otherTopic mirrorMakerTopic = iota
	heartbeats
	offsetSyncs
)

func mirrorMakerTopicNamed(name string) mirrorMakerTopic {
	switch {
	case name == "heartbeats", strings.HasSuffix(name, ".heartbeats"): // a mirrored topic begins with the name of its cluster
		return heartbeats
	case strings.HasPrefix(name, "mm2-offset-syncs"):
		return offsetSyncs
	}
	return otherTopic
}

// hasValue reports whether data has the layout of the topic's values (Heartbeat and OffsetSync in org.apache.kafka.connect.mirror).
func (t mirrorMakerTopic) hasValue(data []byte) bool {
	const (
		versionSize = 2
		latestTime  = 1 << 42 // in epoch milliseconds, that is the year 2109
	)
	switch t {
	case heartbeats:
		return len(data) == versionSize+longSize && binary.BigEndian.Uint16(data) == 0 && binary.BigEndian.Uint64(data[versionSize:]) < latestTime
	case offsetSyncs: // the offsets of a record in both clusters
		return len(data) == 2*longSize
	}
	return false
}
