package logdir

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text/dirname"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// Marker is the suffix of a partition directory's name, as in orders-0.ID-delete. It says why the directory is not in
// use.
type Marker string

// The markers. A directory without one is a partition in use.
const (
	NoMarker Marker = ""
	Delete   Marker = "delete" // being deleted; loaded as an empty log, whatever it holds
	Future   Marker = "future" // the copy of a partition that moves between log directories
	Stray    Marker = "stray"  // no longer assigned to this broker; kept, not deleted
)

// IsDeleteOrStray reports whether a broker loads the directory, but never serves it.
func (m Marker) IsDeleteOrStray() bool { return m == Delete || m == Stray }

// PartitionDir is the parsed name of a partition directory.
type PartitionDir struct {
	// Topic of a Delete or Stray directory may be incomplete: Kafka shortens it so
	// that the whole name has at most 255 characters.
	Topic     string
	Partition int32
	Marker    Marker
	// UniqueID is the part between the partition and the marker; Kafka writes a
	// UUID as 32 hex digits.
	UniqueID string
	// Canonical means that the partition number and the id are written as Kafka
	// writes them; it accepts "t-01" and "t-+1" too.
	Canonical bool
}

// String returns the name of the partition without marker: topic-partition.
func (p PartitionDir) String() string {
	return p.Topic + "-" + strconv.Itoa(int(p.Partition))
}

// IsMetadata reports whether this is the metadata log, which has other rules:
// KRaft snapshots replace its oldest records.
func (p PartitionDir) IsMetadata() bool { return p.Topic == MetadataTopic && p.Marker == NoMarker }

// IsBeingInstalled reports whether this is the temporary name from advice.ReplaceDir, which only looks like a deletion.
func (p PartitionDir) IsBeingInstalled() bool {
	return p.Marker == Delete && p.UniqueID == advice.InstallationID
}

// MaybeTruncated reports whether the topic may have been shortened.
func (p PartitionDir) MaybeTruncated() bool {
	if !p.Marker.IsDeleteOrStray() {
		return false
	}
	return len(p.String())+1+len(p.UniqueID)+1+len(p.Marker) >= maxDirName
}

const maxDirName = 255

// MetadataTopic is the topic of the controllers' log.
const MetadataTopic = dirname.ClusterMetadata

// RemoteIndexCacheDir is the directory of indexes of remote segments.
const RemoteIndexCacheDir = "remote-log-index-cache"

// ParsePartitionDir parses the last element of the path of a directory
// (UnifiedLog.parseTopicPartitionName): the last "-" separates topic and partition.
// ok is false for any other name. If a broker finds such a directory in a log
// directory, except remote-log-index-cache, it takes that log directory offline or
// doesn't start.
func ParsePartitionDir(name string) (p PartitionDir, ok bool) {
	front := name
	for _, marker := range []Marker{Delete, Future, Stray} {
		rest, marked := strings.CutSuffix(name, "-"+string(marker))
		if !marked {
			continue
		}
		p.Marker = marker
		front, p.UniqueID, _ = strings.CutLast(rest, ".")
		// Kafka's patterns for these names, such as LocalLog.DELETE_DIR_PATTERN, require \S+ for each part.
		if p.UniqueID == "" || strings.ContainsAny(name, " \t\n\v\f\r") {
			return PartitionDir{}, false
		}
	}
	topic, number, _ := strings.CutLast(front, "-")
	partition, err := strconv.ParseInt(number, 10, 32)
	if topic == "" || err != nil {
		return PartitionDir{}, false
	}
	p.Topic, p.Partition = topic, int32(partition)
	p.Canonical = front == p.String() && (p.Marker == NoMarker || isUniqueID(p.UniqueID))
	return p, true
}

var upToLastNumber = regexp.MustCompile(`^.+-\d+`)

// FormerPartition returns the partition that a directory or an archive probably is, if somebody has appended text to its name, as in
// orders-0.bak, orders-0_old or orders-0.tar.gz.
func FormerPartition(name string) (p PartitionDir, ok bool) {
	return ParsePartitionDir(upToLastNumber.FindString(name))
}

// PartitionOf returns the partition whose directory has the file of a finding. ok is false for any other file.
func PartitionOf(f *finding.Finding) (p PartitionDir, ok bool) { return ParsePartitionDir(f.DirName) }

func isUniqueID(s string) bool {
	return len(s) == 32 && strings.Trim(s, "0123456789abcdef") == ""
}

// CheckTopic returns an error for an invalid topic name
// (org.apache.kafka.common.internals.Topic.validate).
func CheckTopic(topic string) error {
	const most = 249
	switch {
	case topic == "":
		return fmt.Errorf("the topic name is empty")
	case topic == "." || topic == "..":
		return fmt.Errorf("%q is not a valid topic name", topic)
	case len(topic) > most:
		return fmt.Errorf("the topic name has %d characters, at most %d are allowed", len(topic), most)
	}
	for i := range len(topic) {
		if c := topic[i]; !isAlphanumeric(c) && c != '.' && c != '_' && c != '-' {
			return fmt.Errorf("the topic name %q has characters other than ASCII letters, digits, '.', '_' and '-'", topic)
		}
	}
	return nil
}

func isAlphanumeric(c byte) bool {
	return c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
}
