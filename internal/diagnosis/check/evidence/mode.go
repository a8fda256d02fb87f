package evidence

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file checks that a node will find the cluster's metadata at startup: its log dir must match its
// mode (ZooKeeper or KRaft), and its metadata log must be in the right place.

// allStray is the consequence of starting a controller that has no metadata.
const allStray = "a controller without metadata knows no topics, so brokers rename all partitions to -stray, or delete them"

// backToSnapshot is the consequence of starting a controller whose metadata log has lost its segments.
const backToSnapshot = "the controller goes back to its newest snapshot, which undoes later changes to configs, ACLs and users"

// modeMatches checks that the log dir and the broker agree on ZooKeeper or KRaft. It returns false after
// reporting a mismatch.
func (f *startupCheck) modeMatches() bool {
	b := &f.Broker
	usesZooKeeper := b.Config != nil && b.Config.UsesZooKeeper()
	switch {
	case f.MetaProperties == nil:
		return true
	// b.Mode is KRaft regardless of the configuration if the release no longer supports ZooKeeper.
	case usesZooKeeper && b.Mode == KRaft:
		f.reportError(finding.ModeMismatch, f.metaPath(), brokerDoesNotStart, "the configuration uses ZooKeeper, but Kafka %s has only KRaft", b.Release.Name())
	case usesZooKeeper && f.MetaProperties.Version == 1 && !b.Config.Migrates():
		f.reportError(finding.ModeMismatch, f.metaPath(), brokerDoesNotStart, "%s is formatted for KRaft, but the configuration uses ZooKeeper", f.Path)
	case b.Mode == KRaft && f.neverMigrated():
		// A node that is only a broker gets a warning: it takes its metadata from controllers whose log wasn't seen.
		isError := b.Role != RoleBroker
		f.report(isError, finding.ModeMismatch, f.metaPath(), allStray, "%s was written with ZooKeeper and not migrated: KRaft knows none of its topics", f.Path)
	default:
		return true
	}
	return false
}

// neverMigrated reports whether a ZooKeeper broker wrote the partitions in the log dir, and there is no
// sign of a migration: neither a directory id nor a metadata log, on this node or on another (f.Cluster).
func (f *startupCheck) neverMigrated() bool {
	fromZooKeeper := f.MetaProperties.BrokerID != nil && f.MetaProperties.DirectoryID == nil
	return fromZooKeeper && f.Cluster == nil && !f.Broker.hasMetadata() && len(f.Listing.Partitions) > 0
}

// reportMisplacedMetadataLog reports a metadata log outside of metadata.log.dir.
func (f *startupCheck) reportMisplacedMetadataLog() {
	b, path := &f.Broker, filepath.Join(f.Path, MetadataDir)
	if b.Mode != KRaft || !f.Listing.Has(logdir.MetadataTopic, 0) {
		return
	}
	// first is the first of the node's log dirs that has a metadata log. Without the configuration, only a second
	// metadata log shows that one is misplaced.
	first := b.Dirs[max(0, slices.IndexFunc(b.Dirs, func(d *logdir.Dir) bool { return d.Has(logdir.MetadataTopic, 0) }))]
	switch {
	case b.HasAllDirsFromConfig && !isAt(f.Listing, b.Config.MetadataLogDir):
		f.reportError(finding.MetadataLogMisplaced, path, brokerDoesNotStart, "the metadata log is in %s, but the configuration expects it in %s", f.Path, b.Config.MetadataLogDir)
	case !b.HasAllDirsFromConfig && first != f.Listing:
		f.reportError(finding.MetadataLogMisplaced, path, brokerDoesNotStart, "%s is in %s and in %s", MetadataDir, first.Path, f.Path)
	}
}

// reportMissingMetadataLog reports a node without a metadata log, unless it is only a broker, which fetches the log
// from the controllers, or it has never run.
func (f *startupCheck) reportMissingMetadataLog() {
	b := &f.Broker
	// emptiedVoter means that the log has no record, and that the node may be one of several controllers. That is only
	// suspect if the node has partitions besides the metadata log.
	isOnlyCopyEmpty := f.ownMetadataLog() != nil && f.emptiedVoter() && len(b.partitionNames()) > 1
	switch path := filepath.Join(f.Path, MetadataDir); {
	case isOnlyCopyEmpty || f.HasBlankMetadataLog():
		f.reportUnverified(finding.MetadataLogMissing, path, allStray, "%s of controller %d is empty", MetadataDir, f.NodeID())
	case b.Mode == KRaft && b.Role != RoleBroker && f.MetadataLacksLog():
		isOnlyVoter := len(b.Voters) == 1 // any other voter may still have the log
		f.report(isOnlyVoter, finding.MetadataLogMissing, path, backToSnapshot, "%s of node %d has been in use, but has no .log", MetadataDir, f.NodeID())
	}
	// The rest concerns the node as a whole, so it is only reported for the first of its log dirs.
	if b.Mode != KRaft || b.Role == RoleBroker || f.MetaProperties == nil || !f.isFirstLogDir() || b.hasMetadata() {
		return
	}
	mayBeEmptiedDisk := f.HasHistory() && !b.HasAllDirsFromConfig
	switch {
	case len(b.partitionNames()) == 0 && !f.Cluster.hasTopics() && !mayBeEmptiedDisk: // a new node has nothing to lose
	case b.HasAllDirsFromConfig && b.Role == RoleController: // a voter, which may be a broker too
		// It is only a warning if there are other voters, which may still have the log.
		isError := len(b.Voters) <= 1
		f.report(isError, finding.MetadataLogMissing, filepath.Join(b.Config.MetadataLogDir, MetadataDir), allStray, "controller %d has no %s", f.NodeID(), MetadataDir)
	case len(f.Elsewhere) > 0 && len(b.Voters) > 1:
		// One of the log dirs that weren't given has the log, or else the other voters do.
	default:
		f.reportUnverified(finding.MetadataLogMissing, filepath.Join(f.Path, MetadataDir), allStray,
			"%s of node %d isn't in the paths that you gave: it may be on another disk, or lost", MetadataDir, f.NodeID())
	}
}

// reportDeletedMetadataLog reports a running KRaft node without a metadata log. Whatever its role, a node creates that
// log before any partition, and never removes it.
func (f *startupCheck) reportDeletedMetadataLog() {
	const effect = "the node keeps writing to the deleted files, and loses its copy of the cluster's metadata when it stops"
	b := &f.Broker
	if b.Mode != KRaft || b.ModeGuessed {
		return
	}
	if ref, ok := f.Listing.Ref(logdir.MetadataTopic, 0); ok {
		// At a node's first start, the directory is empty for a moment.
		hasPartitions := len(b.partitionNames()) > 1
		if hasPartitions && f.MetadataLacksLog() {
			f.reportError(finding.MetadataLogMissing, ref.Path, effect, "node %d is running, but its %s has no .log", f.NodeID(), MetadataDir)
		}
		return
	}
	// Only the configuration rules out another disk. If any of its directories has the log, it was edited since startup.
	isFirstLocked := f.Listing == b.Dirs[max(0, slices.IndexFunc(b.Dirs, (*logdir.Dir).Locked))]
	if !b.HasAllDirsFromConfig || b.Has(logdir.MetadataTopic, 0) || !isFirstLocked {
		return
	}
	path := filepath.Join(b.Config.MetadataLogDir, MetadataDir)
	if _, err := f.Listing.FS().Stat(path); errors.Is(err, fs.ErrNotExist) {
		f.reportError(finding.MetadataLogMissing, path, effect, "node %d is running, but its %s is gone", f.NodeID(), MetadataDir)
	}
}

// MetadataLacksLog reports whether the log dir's metadata directory has been in use, but has no .log.
func (d *Dir) MetadataLacksLog() bool { return d.metadataWithoutLog() != nil }

// MetadataGoesBack reports whether such a directory has a snapshot, from which the node would start.
func (d *Dir) MetadataGoesBack() bool {
	p := d.metadataWithoutLog()
	return p != nil && len(p.KRaftSnapshots) > 0
}

func (d *Dir) metadataWithoutLog() *logdir.Partition {
	ref, ok := d.Listing.Ref(logdir.MetadataTopic, 0)
	if !ok {
		return nil
	}
	if p, err := ref.Open(); err == nil && p.LacksLog() {
		return p
	}
	return nil
}

// hasMetadata reports whether the node has a metadata log, or starts a new one with topics.
func (b *Broker) hasMetadata() bool {
	return b.Has(logdir.MetadataTopic, 0) || slices.ContainsFunc(b.Dirs, bootstrapsTopics)
}

// bootstrapsTopics reports whether bootstrap.checkpoint creates topics, like the one that
// rebuild-metadata writes. The check of the file reports its errors.
func bootstrapsTopics(d *logdir.Dir) bool {
	if d.Bootstrap == nil {
		return false
	}
	var decoder recordbatch.Decoder
	for b, err := range d.Bootstrap.Batches(recordbatch.Options{}) {
		if err != nil || b.IsControl() {
			continue
		}
		for r, err := range decoder.Records(b) {
			if err == nil && topics.ClusterMetadata.DecodeRecord(r).Type == "TOPIC_RECORD" {
				return true
			}
		}
	}
	return false
}
