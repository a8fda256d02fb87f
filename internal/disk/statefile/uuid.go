package statefile

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
)

// UUID is a topic id, a directory id or a segment id: 16 bytes, big-endian,
// written as 22 characters of URL-safe Base64 without padding
// (org.apache.kafka.common.Uuid).
type UUID [16]byte

// The ids that Kafka never assigns.
var (
	// ZeroUUID means "no id"; as a directory id it means that the replica is being
	// migrated from ZooKeeper.
	ZeroUUID = UUID{}
	// UnassignedDirectoryID marks a replica that has no directory yet.
	UnassignedDirectoryID = UUID{15: 1}
)

// uuidChars is the length of the text format.
const uuidChars = 22

// ParseUUID parses the text format. Like Kafka's reader, it also accepts the two
// padding characters, and ignores the four unused bits of the last character.
func ParseUUID(s string) (UUID, error) {
	var id UUID
	text := s
	if len(text) == uuidChars+2 && text[uuidChars:] == "==" {
		text = text[:uuidChars]
	}
	if len(text) != uuidChars {
		return id, fmt.Errorf("the id has %d characters, not %d", len(s), uuidChars)
	}
	for i := range len(text) {
		// Go's decoder skips line ends, Java's does not.
		if text[i] == '\n' || text[i] == '\r' {
			return id, isNot("the id", "URL-safe Base64", s)
		}
	}
	if _, err := base64.RawURLEncoding.Decode(id[:], []byte(text)); err != nil {
		return UUID{}, isNot("the id", "URL-safe Base64", s)
	}
	return id, nil
}

// String returns the text format of 22 characters.
func (u UUID) String() string { return base64.RawURLEncoding.EncodeToString(u[:]) }

// MarshalText returns the text format, for JSON.
func (u UUID) MarshalText() ([]byte, error) { return []byte(u.String()), nil }

// UnmarshalText parses the text format.
func (u *UUID) UnmarshalText(text []byte) error {
	id, err := ParseUUID(string(text))
	if err == nil {
		*u = id
	}
	return err
}

// ReservedDirectory reports whether u is one of the hundred ids that no log
// directory may have (org.apache.kafka.common.DirectoryId: the upper half is 0 and
// the lower one, signed, below 100).
func (u UUID) ReservedDirectory() bool {
	high, low := binary.BigEndian.Uint64(u[:8]), binary.BigEndian.Uint64(u[8:])
	return high == 0 && int64(low) < 100
}
