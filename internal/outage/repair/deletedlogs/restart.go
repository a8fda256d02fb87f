package deletedlogs

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// A supervisor may start the next broker before anybody has checked the files. This file and indexes.go remove the two
// known ways in which that broker would discard a log that is back in its place.

// isAtPlace reports whether the copy has the log's proper name now.
func (log *followedLog) isAtPlace() bool {
	if log.copy == nil || log.Reason != InPlace {
		return false
	}
	copied, errOfCopy := log.copy.Stat()
	named, errOfName := log.logDir.Lstat(log.copy.Name)
	return errOfCopy == nil && errOfName == nil && os.SameFile(copied, named)
}

// lacksTopicID reports whether the copy is in a partition without a partition.metadata. The broker doesn't keep that file
// open, and without it, startup sets the directory aside as a stray.
func (log *followedLog) lacksTopicID() bool {
	if !log.isAtPlace() || log.partition().IsMetadata() {
		return false
	}
	_, err := log.logDir.Lstat(log.topicIDFile())
	return errors.Is(err, fs.ErrNotExist)
}

func (log *followedLog) partition() logdir.PartitionDir {
	partition, _ := logdir.ParsePartitionDir(partitionDirOf(log.source.Place))
	return partition
}

func (log *followedLog) topicIDFile() string {
	return filepath.Join(filepath.Dir(log.nameInLogDir()), logdir.KindPartitionMetadata.String())
}

// restoreTopicIDs creates each partition.metadata that is missing beside a copy, or else sets LacksTopicID.
func (r *rescue) restoreTopicIDs(ctx context.Context, logs []*followedLog) {
	for _, log := range logs {
		log.LacksTopicID = log.lacksTopicID()
	}
	if !slices.ContainsFunc(logs, func(log *followedLog) bool { return log.LacksTopicID }) {
		return
	}
	// The metadata log may itself have been deleted, so it is only read now that the copies are there.
	s, err := store.Open(ctx, r.reachableLogDirs(), store.Options{Workers: 1, NeverWaits: true})
	if err != nil {
		return
	}
	defer func() { _ = s.Close() }()
	for _, log := range logs {
		if !log.LacksTopicID {
			continue
		}
		switch id, isNeeded := topicID(s, log.partition().Topic); {
		case !isNeeded || !log.lacksTopicID(): // another log of the partition may have got the file
			log.LacksTopicID = false
		case id != statefile.ZeroUUID:
			content := statefile.AppendPartitionMetadata(nil, statefile.PartitionMetadata{TopicID: id})
			log.LacksTopicID = log.logDir.CreateWhole(log.topicIDFile(), content, log.source.File) != nil
		}
	}
}

// topicID returns the id that the broker's metadata log has for a topic, or zero if that log can't be trusted.
// isNeeded is false for a broker with ZooKeeper, which writes the file again by itself.
func topicID(s *store.Store, topic string) (id statefile.UUID, isNeeded bool) {
	for _, dir := range s.Dirs() {
		known := s.DirEvidence(dir)
		if known.Broker.Mode == evidence.ZooKeeper {
			return id, false
		}
		if known.Cluster == nil || !known.Cluster.Undamaged {
			continue
		}
		if found := known.Cluster.Topic(topic, statefile.ZeroUUID); found != nil {
			return found.ID, true
		}
	}
	return id, true
}
