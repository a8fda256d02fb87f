package evidence

import (
	"maps"
	"slices"
	"strconv"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/check/tier"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/remotelog"
)

// What happens at startup depends on the process that uses a log dir. This file infers its other log dirs, its mode and
// its role from server.properties or, without that, from the files.

// Setup is the context in which a log dir is checked: the other log dirs, the cluster's metadata,
// and what the user said about the broker.
type Setup struct {
	Dirs     []*logdir.Dir // all log dirs that were given
	Clusters Clusters
	// Grouping divides Dirs into brokers. NewDir makes one if it is nil, or is for other log dirs.
	Grouping *Grouping
	// Found means that Dirs were found by searching a directory. They may be copies of each other instead of one
	// broker's disks, so conflicts between them are only warnings.
	Found   bool
	Config  *statefile.ServerProperties // nil if unknown
	Version kafkaversion.Version        // zero if unknown
	User    *User                       // the account that the broker runs as; nil if unknown
	// NeverCompacted means that the user has ruled out compaction. The metadata can't do so, because it doesn't show what
	// the policy was earlier.
	NeverCompacted bool
	// Compaction returns what the log cleaner may have done to a replica.
	Compaction func(*logdir.Partition) Compaction
	// Settings returns the other settings that explain missing offsets.
	Settings func(*logdir.Partition) Settings
	// Bounds returns which offsets of a replica are in remote storage.
	Bounds func(*logdir.Partition) tier.Range
	// RemoteLogMetadata returns the records about uploads that are available in the cluster of a log dir.
	RemoteLogMetadata func(*logdir.Dir) *remotelog.Library
}

// Settings are the settings of a replica's topic, as far as they are known.
type Settings struct {
	// TopicKnown means that a source shows the settings of the topic itself, and not only the broker's defaults.
	TopicKnown       bool
	Retention        Retention
	UncleanElections bool
	// NotCompacted means that the present cleanup.policy is known not to include compact.
	NotCompacted bool
}

// Mode is where a broker gets the cluster's metadata. The zero value is unknown.
type Mode string

// The modes.
const (
	KRaft     Mode = "KRaft"
	ZooKeeper Mode = "ZooKeeper"
	Graylog   Mode = "Graylog" // a log management product whose journal has Kafka's format, but no broker
)

// Role says whether a KRaft node is a controller.
type Role uint8

// The roles.
const (
	RoleUnknown    Role = iota
	RoleBroker          // it fetches the metadata log from the controllers
	RoleController      // it votes, and may be a broker too
)

// Broker describes the broker or controller process that uses a log dir.
type Broker struct {
	// Dirs are its log dirs, as far as they are available.
	Dirs []*logdir.Dir
	// Config is its configuration, nil if that is unknown.
	Config *statefile.ServerProperties
	// HasAllDirsFromConfig means that Config names the log dir, so Dirs is complete.
	HasAllDirsFromConfig bool
	Mode                 Mode
	// ModeGuessed means that KRaft is only assumed: the files are consistent with both a migration from ZooKeeper and a
	// reverted one. A partition that KRaft would treat as a stray is then at most a warning.
	ModeGuessed bool
	Role        Role
	// Voters are the ids of the controllers, nil if they are unknown.
	Voters []int32
	// Release is the one that the user named, or else the newest one for the mode.
	Release kafkaversion.Version
}

// Has reports whether one of the broker's log dirs has a partition in use.
func (b *Broker) Has(topic string, partition int32) bool {
	return slices.ContainsFunc(b.Dirs, func(d *logdir.Dir) bool { return d.Has(topic, partition) })
}

// Uses reports whether a log dir is one of the broker's.
func (b *Broker) Uses(d *logdir.Dir) bool { return slices.Contains(b.Dirs, d) }

// loadsPartitionsFrom is false for a log dir that the configuration only has for the metadata log.
func (b *Broker) loadsPartitionsFrom(d *logdir.Dir) bool {
	if !b.HasAllDirsFromConfig || b.Mode != KRaft {
		return true
	}
	return !b.Config.OnlyController() && slices.ContainsFunc(b.Config.LogDirs, func(path string) bool { return isAt(d, path) })
}

// HasIndexCache reports whether the broker has a remote-log-index-cache, which shows that it uses tiered storage. Kafka
// only creates it in the first of log.dirs.
func (b *Broker) HasIndexCache() bool {
	return slices.ContainsFunc(b.Dirs, func(d *logdir.Dir) bool { return d.RemoteIndexCache != nil })
}

// UsesTiering reports whether the configuration or the files of the broker show tiered storage.
func (b *Broker) UsesTiering() bool {
	listsUploads := func(ref logdir.PartitionRef) bool { return ref.ParsedName.Topic == topics.RemoteLogMetadata.String() }
	hasUploadsTopic := func(d *logdir.Dir) bool { return slices.ContainsFunc(d.Partitions, listsUploads) }
	isConfigured := b.Config != nil && b.Config.EnablesTiering()
	return isConfigured || b.HasIndexCache() || slices.ContainsFunc(b.Dirs, hasUploadsTopic)
}

// mayHideTiering reports whether the signs of tiered storage may be on a disk that wasn't given. A KRaft broker
// certainly has another disk if its metadata log isn't in Dirs.
func (b *Broker) mayHideTiering() bool {
	ruledOut := b.Config != nil && b.Config.LacksTiering()
	return b.Mode == KRaft && !b.Has(logdir.MetadataTopic, 0) && !ruledOut
}

// brokerOf returns the broker of a log dir, still without its role.
func (s *Setup) brokerOf(d *logdir.Dir) Broker {
	b := Broker{Config: s.configOf(d), HasAllDirsFromConfig: s.isConfigured(d), Release: s.Version}
	if b.HasAllDirsFromConfig {
		for _, path := range s.Config.Dirs() {
			b.Dirs = append(b.Dirs, s.dirAt(d, path))
		}
	} else {
		b.Dirs = s.Grouping.DisksOf(d)
	}
	b.Mode, b.ModeGuessed = s.modeOf(&b)
	switch {
	case b.Release != kafkaversion.Version{}: // the user named it
	case b.Mode == Graylog:
		b.Release = GraylogRelease
	case b.Mode == ZooKeeper:
		b.Release = kafkaversion.LastWithZooKeeper
	default:
		b.Release = kafkaversion.Latest
	}
	return b
}

// dirAt returns the given log dir at a path, however the user has spelled it. If that log dir wasn't given, it
// is listed now, through the same file system as beside.
func (s *Setup) dirAt(beside *logdir.Dir, path string) *logdir.Dir {
	if i := slices.IndexFunc(s.Dirs, func(d *logdir.Dir) bool { return isAt(d, path) }); i >= 0 {
		return s.Dirs[i]
	}
	return beside.FS().ListLogDir(path)
}

func isAt(d *logdir.Dir, path string) bool { return d.Path == path || logdir.Same(d.Path, path) }

// isConfigured reports whether the configuration lists a log dir.
func (s *Setup) isConfigured(d *logdir.Dir) bool { return isListedIn(s.Config, d) }

func isListedIn(config *statefile.ServerProperties, d *logdir.Dir) bool {
	return config != nil && slices.ContainsFunc(config.Dirs(), func(path string) bool { return isAt(d, path) })
}

// configOf returns the configuration for a log dir. The one server.properties that the user gave applies to
// every log dir, unless it matches another given log dir and not this one; the result is then nil. It matches a
// log dir by path or by node id, because a disk may be mounted elsewhere for the check.
func (s *Setup) configOf(d *logdir.Dir) *statefile.ServerProperties {
	if s.Config == nil {
		return nil
	}
	matches := func(o *logdir.Dir) bool { return o.Node() == s.Config.NodeID || s.isConfigured(o) }
	if !matches(d) && slices.ContainsFunc(s.Dirs, matches) {
		return nil
	}
	return s.Config
}

// modeOf determines the mode from the configuration, or else from the release, or else from the
// files. The version of meta.properties alone doesn't decide: a migrated broker keeps version 0.
func (s *Setup) modeOf(b *Broker) (mode Mode, guessed bool) {
	releaseLacksZooKeeper := !s.Version.Before(4) // an unknown version is zero, and so before every release
	releaseLacksKRaft := s.Version != kafkaversion.Version{} && s.Version.Before(2, 8)
	switch {
	case b.Config == nil && slices.ContainsFunc(b.Dirs, (*logdir.Dir).IsGraylogJournal):
		return Graylog, false
	case b.Config != nil && len(b.Config.Roles()) > 0, releaseLacksZooKeeper:
		return KRaft, false
	case b.Config != nil && b.Config.UsesZooKeeper():
		return ZooKeeper, false
	case slices.ContainsFunc(b.Dirs, formattedForKRaft):
		return KRaft, false
	case b.Has(logdir.MetadataTopic, 0): // after a migration from ZooKeeper, which may have been reverted
		return KRaft, slices.ContainsFunc(b.Dirs, writtenWithZooKeeper)
	case slices.ContainsFunc(b.Dirs, writtenWithZooKeeper), releaseLacksKRaft:
		return ZooKeeper, false
	}
	return "", false
}

// formattedForKRaft reports whether a log dir has a meta.properties of version 1, or a bootstrap.checkpoint.
func formattedForKRaft(d *logdir.Dir) bool { return d.Meta().Value.Version == 1 || d.Bootstrap != nil }

func writtenWithZooKeeper(d *logdir.Dir) bool { return d.Meta().Value.BrokerID != nil }

// findRole sets the role and the voters of the broker.
func (d *Dir) findRole() {
	b := &d.Broker
	if b.Mode != KRaft {
		return
	}
	var roles []string
	if b.Config != nil {
		b.Voters, roles = b.Config.Voters(), b.Config.Roles()
	}
	mayHaveJoined := false
	// If the configuration names no voters, take them from the first copy that does, and that belongs to the cluster of
	// this log dir.
	for _, c := range append(Clusters{d.Cluster}, d.setup.Clusters...) {
		if len(b.Voters) == 0 && c != nil && c.isClusterOf(d.Listing, d.MetaProperties) {
			b.Voters = c.voterIDs()
			mayHaveJoined = c.mayHideVoter(d.NodeID())
		}
	}
	switch {
	// process.roles decides if it is known. Otherwise a voter is a controller, and any other node is a broker,
	// unless it may have joined the voters in a damaged part of the copy.
	case slices.Contains(roles, "controller"), len(roles) == 0 && slices.Contains(b.Voters, d.NodeID()):
		b.Role = RoleController
	case len(roles) > 0, len(b.Voters) > 0 && d.NodeID() >= 0 && !mayHaveJoined:
		b.Role = RoleBroker
	}
}

// voterIDs returns the voters of a dynamic quorum, or the static voters in quorum-state. Without
// either, it returns the registered controllers, but only if the metadata log is complete.
func (c *Cluster) voterIDs() (ids []int32) {
	for _, v := range c.Voters {
		ids = append(ids, v.ID)
	}
	if ids == nil && c.QuorumState != nil {
		for _, v := range c.QuorumState.CurrentVoters {
			ids = append(ids, v.VoterID)
		}
	}
	if ids == nil && c.Current() { // it has no damage, and no other file shows that it was once longer
		return slices.Sorted(maps.Keys(c.Controllers))
	}
	return ids
}

// PossibleControllers returns the nodes that may be the active controller, whose dynamic settings can enable unclean
// elections: the voters and the registered controllers. If the copy names none, any node may be a controller, so it
// returns all that have dynamic settings.
func (c *Cluster) PossibleControllers() []int32 {
	nodes := slices.AppendSeq(c.voterIDs(), maps.Keys(c.Controllers))
	if len(nodes) > 0 {
		return nodes
	}
	for resource := range c.Configs {
		if node, err := strconv.ParseInt(resource.Name, 10, 32); err == nil && resource.Type == "broker" {
			nodes = append(nodes, int32(node))
		}
	}
	return nodes
}

// mayHideVoter reports whether a node may have joined a dynamic quorum unnoticed, because part of this metadata log is
// damaged. That is ruled out for a node that has registered only as a broker.
func (c *Cluster) mayHideVoter(node int32) bool {
	onlyBroker := c.Brokers[node] != nil && c.Controllers[node] == nil
	return len(c.Voters) > 0 && !c.Undamaged && !onlyBroker // c.Voters is only set in a dynamic quorum
}

// OnlyController reports whether the node of the log dir is known to be a controller and not a broker.
func (d *Dir) OnlyController() bool {
	b := &d.Broker
	switch {
	case b.Role != RoleController || slices.ContainsFunc(b.Dirs, hasTopics):
		return false
	case b.Config != nil:
		return b.Config.OnlyController()
	}
	// Without a configuration, the proof is that the cluster has run and has brokers, but this node isn't one.
	return d.Cluster.HasRun() && len(d.Cluster.Brokers) > 0 && d.Cluster.Brokers[d.NodeID()] == nil
}

// OnlyMetadata reports whether the directory is a controller's, or a separate metadata.log.dir.
// Nobody loads partitions from it, so other directories in it do no harm.
func (d *Dir) OnlyMetadata() bool {
	b := &d.Broker
	if b.HasAllDirsFromConfig && b.Mode == KRaft {
		return !b.loadsPartitionsFrom(d.Listing)
	}
	// Without a configuration, the sign is that the cluster has brokers, but none has left its checkpoints or its
	// clean-shutdown marker here.
	hasOnlyMetadataLog := len(d.Listing.Partitions) == 1 && d.Listing.Has(logdir.MetadataTopic, 0)
	return hasOnlyMetadataLog && !wasUsedByBroker(d.Listing) && d.Cluster != nil && len(d.Cluster.Brokers) > 0
}
