package digest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// This file reads from the log dirs what a digest needs: the identity of the broker (HeaderOf), the digest of each
// partition (Of), and the partitions that the broker should have but lacks (Absent).

// Unreadable is the topic id for a damaged partition.metadata, from which the real
// id can't be read.
var Unreadable = statefile.UUID{0xff}

// NameOf returns the name of a partition in use, with its topic id if partition.metadata has one. An empty
// partition.metadata, which a crash can leave, counts as having no id instead of as damaged. The error is set if
// the file exists but can't be read.
func NameOf(p *logdir.Partition) (Name, error) {
	id := p.TopicID()
	if id.Damaged() && id.Size > 0 {
		id.Value = Unreadable
	}
	parsedName := p.ParsedName
	return Name{parsedName.Topic, id.Value, parsedName.Partition}, id.Unread()
}

// HeaderOf returns the header for the log dirs of one broker. It fails if they belong
// to several.
func HeaderOf(dirs ...*logdir.Dir) (*Header, error) {
	h := &Header{BrokerID: -1, Stopped: !slices.ContainsFunc(dirs, situation.DirIsRunning)}
	for _, d := range dirs {
		one := Header{ClusterID: d.ClusterID(), BrokerID: d.Node(), Dirs: []string{d.Path}}
		h.Dirs = append(h.Dirs, d.Path)
		if err := h.MergeIDs(&one); err != nil {
			return nil, err
		}
	}
	return h, nil
}

// SameCluster fails if the headers have different cluster ids.
func (h *Header) SameCluster(o *Header) error {
	if h.ClusterID != o.ClusterID && h.ClusterID != "" && o.ClusterID != "" {
		return fmt.Errorf("%s belongs to cluster %s, but %s to cluster %s", h.Dirs[0], h.ClusterID, o.Dirs[0], o.ClusterID)
	}
	return nil
}

// MergeIDs fails if the headers have different ids. It copies ids that only o has.
func (h *Header) MergeIDs(o *Header) error {
	if err := h.SameCluster(o); err != nil {
		return err
	}
	if h.BrokerID != o.BrokerID && h.BrokerID >= 0 && o.BrokerID >= 0 {
		return fmt.Errorf("%s belongs to broker %d, but %s to broker %d", h.Dirs[0], h.BrokerID, o.Dirs[0], o.BrokerID)
	}
	// An unknown id is "" or −1, so max picks the known one.
	h.ClusterID, h.BrokerID = max(h.ClusterID, o.ClusterID), max(h.BrokerID, o.BrokerID)
	return nil
}

// Of makes the digest of a partition by reading all of it, as it was at one moment. faults are those that fail a check.
func Of(ctx context.Context, s *store.Store, p *logdir.Partition) (d *Partition, faults []finding.Finding, err error) {
	// A view keeps the partition's files open, so that a running broker's renames and deletions don't affect it.
	// Its Unread method returns the errors of files that couldn't be read.
	err = p.View(ctx, func(v *logdir.View) error {
		if err := v.Unread(); err != nil {
			return err
		}
		logs := v.Logs()
		segments := make([]*Segment, len(logs))
		for i := range logs {
			segments[i] = new(Segment)
			f, size, err := logs[i].Open()
			if err != nil {
				return err
			}
			log := LogAt(logs, i)
			log.OnFault = func(fault finding.Finding) {
				assess.In(s).Rate(v.Partition, log.Entry, &fault)
				if finding.OutcomeOf(&fault) != outcome.Fine && len(faults) < finding.MostOfCode {
					faults = append(faults, fault)
				}
			}
			_, err = segments[i].Read(ctx, f, size, log) // damage is recorded in the digest, and is no error
			if err := errors.Join(err, f.Close()); err != nil {
				return fmt.Errorf("%s: %w", logs[i].Path, err)
			}
		}
		// Join combines the digests of the segments with the partition's leader epochs and checkpointed offsets.
		if d, err = Join(s, v.Partition, logs, segments); err == nil {
			d.ReadAt = s.Now().UnixMilli()
		}
		return err
	})
	return d, faults, err
}

// Absent returns the partitions that the cluster's metadata assigns to d, but that have no
// directory. found is the set of partitions that the caller has found.
//
// A running broker may be about to create a directory, so Absent waits briefly. The broker may also
// have just deleted a partition, so Absent then reads the metadata again.
func Absent(ctx context.Context, s *store.Store, d *logdir.Dir, found map[Name]bool) []Name {
	list := slices.DeleteFunc(assigned(s, d), func(n Name) bool { return found[n] })
	if len(list) == 0 {
		return nil
	}
	// d.Absent returns an empty listing, with the path that the directory would have.
	partition := func(n Name) *logdir.Partition {
		return d.Absent(logdir.PartitionDir{Topic: n.Topic, Partition: n.Number})
	}
	allAppeared := partition(list[0]).Await(ctx, func() bool {
		list = slices.DeleteFunc(list, func(n Name) bool {
			_, err := os.Lstat(s.FS().UnpackedPath(partition(n).Path))
			return !errors.Is(err, fs.ErrNotExist) // it may be unreadable, or a link to a failed disk
		})
		return len(list) == 0
	})
	if allAppeared || !d.Locked() {
		return list
	}
	return slices.DeleteFunc(assigned(s, s.Reload(d)), func(n Name) bool { return !slices.Contains(list, n) })
}

// assigned returns the partitions that must exist in d according to the cluster's metadata. If d
// has its own copy of the metadata log, that copy must assign them too: a backup, or a broker that
// was offline, rightly lacks the replicas that were assigned later.
func assigned(s *store.Store, d *logdir.Dir) (list []Name) {
	own, _ := s.OwnMetadata(d) // the metadata as this broker last saw it, or nil
	for topic, number := range s.DirEvidence(d).Assigned() {
		known := own == nil || hasReplica(own.Topic(topic.Name, topic.ID), number, d.Node())
		if known && !mayAwaitCreation(topic.Partitions[number], d.Node()) {
			list = append(list, Name{topic.Name, topic.ID, number})
		}
	}
	return list
}

// hasReplica reports whether a partition of a topic, which may be nil, is assigned to a broker.
func hasReplica(t *cluster.Topic, number, node int32) bool {
	return t != nil && t.Partitions[number] != nil && slices.Contains(t.Partitions[number].Replicas, node)
}

// unassigned is the directory of a replica until its broker names one (DirectoryId.UNASSIGNED).
var unassigned = statefile.UUID{15: 1}

// mayAwaitCreation reports whether a broker may not have created its replica yet: it is being
// added, or it is out of sync and the broker has named no log dir for it.
func mayAwaitCreation(p *cluster.Partition, node int32) bool {
	at := slices.Index(p.Replicas, node)
	unplaced := at < len(p.Directories) && p.Directories[at] == unassigned
	neverJoined := unplaced && !slices.Contains(p.ISR, node) && !slices.Contains(p.ELR, node)
	return neverJoined || slices.Contains(p.Adding, node)
}
