package sanity

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// This file reports the directory names and the small files, such as meta.properties, that the Kafka release named by
// the user would refuse.

// markerReleases are the releases that know a marker of a partition directory.
// To others the name is invalid (Log.parseTopicPartitionName).
var markerReleases = map[logdir.Marker]kafkaversion.Range{
	logdir.Delete: kafkaversion.Since(0, 10, 2),
	logdir.Future: kafkaversion.Since(1, 1),    // KIP-113
	logdir.Stray:  kafkaversion.Since(3, 6, 1), // KAFKA-15605
}

// remoteCacheReleases ignore remote-log-index-cache in a log directory
// (LogManager.loadLogs).
var remoteCacheReleases = kafkaversion.Since(3, 5)

const noPartition = "the broker does not start"

// refusesMarker reports whether the release can't parse the name because of its
// marker.
func (r *release) refusesMarker(m logdir.Marker) bool {
	known, marked := markerReleases[m]
	return r != nil && marked && !known.Has(r.version)
}

// refusedName returns the finding for a directory whose name the release
// refuses. what describes the unknown part of the name, and known are the releases that accept it.
func refusedName(path, what string, known kafkaversion.Range) finding.Finding {
	f := finding.At(finding.FileName, path)
	f.Severity = finding.Error
	f.Message = fmt.Sprintf("Kafka before %s doesn't know %s", known.From.Name(), what)
	f.Broker = noPartition
	return f
}

// metaRules are what releases require of a well-formed meta.properties.
var metaRules = []struct {
	releases kafkaversion.Range                   // those that have the rule
	misses   func(*statefile.MetaProperties) bool // reports whether the file breaks it
	what     string                               // the message; %s is the name of the release
	source   string                               // where Kafka's code has the rule
}{
	{
		kafkaversion.Range{From: kafkaversion.Version{0, 9}, Until: kafkaversion.Version{2, 8}},
		func(m *statefile.MetaProperties) bool { return m.Version == 1 },
		"%s doesn't know version 1 (new in 2.8)", "BrokerMetadataCheckpoint.read (2.7)",
	},
	{
		kafkaversion.Range{From: kafkaversion.Version{0, 9}, Until: kafkaversion.Version{2, 8}},
		func(m *statefile.MetaProperties) bool { return m.BrokerID == nil },
		"broker.id is missing; %s won't start without it", "BrokerMetadataCheckpoint.read (2.7)",
	},
	{
		kafkaversion.Since(4),
		func(m *statefile.MetaProperties) bool { return m.ID() < 0 && m.NodeID == nil },
		"node.id is missing; %s won't start without it", "KafkaRaftServer.initializeLogDirs",
	},
	{
		kafkaversion.Since(4),
		func(m *statefile.MetaProperties) bool { return m.ID() < 0 },
		"node.id is negative, or is ignored because the line version=1 is missing; %s won't start without it", "KafkaRaftServer.initializeLogDirs",
	},
	{
		kafkaversion.Since(4),
		func(m *statefile.MetaProperties) bool { return m.ClusterID == nil },
		"cluster.id is missing; %s won't start without it", "KafkaRaftServer.initializeLogDirs",
	},
}

// metaProperties reports what prevents the release from using the directory.
func (r *release) metaProperties(d *dirCheck) {
	if r == nil {
		return
	}
	for _, rule := range metaRules {
		if !rule.releases.Has(r.version) || !rule.misses(new(d.dir.Meta().Value)) {
			continue
		}
		f := finding.At(finding.MetaPropertiesMalformed, d.dir.MetaProperties.Path)
		f.Message = fmt.Sprintf(rule.what, r.name())
		if d.dir.MetaProperties.Size == 0 {
			f.Message = "the file is empty, so " + f.Message
		}
		f.Broker = "the broker does not start"
		f.Internal.TooNew = d.dir.Meta().Value.Version == 1 && r.version.Before(2, 8)
		d.report.add(f)
		return
	}
}

// quorumReleases read a quorum-state of data_version 1, which a quorum with
// kraft.version 1 writes (FileQuorumStateStore).
var quorumReleases = kafkaversion.Since(3, 8)

// quorumState reports a version that the release does not know.
func (r *release) quorumState(report *report, path string, q *statefile.QuorumState) {
	if r == nil || q.DataVersion < 1 || quorumReleases.Has(r.version) {
		return
	}
	f := finding.At(finding.QuorumStateMalformed, path)
	f.Message = fmt.Sprintf("%s doesn't know data_version %d (new in %s)", r.name(), q.DataVersion, quorumReleases.From.Name())
	f.Broker = "the controller does not start"
	report.add(f)
}

// metadataVersions are the releases that accept a partition.metadata with another version than 0, as
// later releases may write it (PartitionMetadataReadBuffer). This is unrelated to the feature metadata.version.
var metadataVersions = kafkaversion.Since(3, 7)

// partitionMetadata reports a version that the release does not accept. A release that is too old to read
// partition.metadata at all ignores the file.
func (r *release) partitionMetadata(report *report, path string, m *statefile.PartitionMetadata) {
	if r == nil || m.Version == 0 || metadataVersions.Has(r.version) || !releaseReads(logdir.KindPartitionMetadata, r.version) {
		return
	}
	f := finding.At(finding.PartitionMetadataMalformed, path)
	f.Message = fmt.Sprintf("%s doesn't accept version %d (%s and later do)", r.name(), m.Version, metadataVersions.From.Name())
	f.Broker = partitionDoesNotLoad + ": the log directory goes offline"
	report.add(f)
}
