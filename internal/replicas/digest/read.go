package digest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/ratelimit"
	"github.com/kafsck/kafsck/internal/statefile"
)

// Unreadable is the topic id for a damaged partition.metadata, from which the real
// id can't be read.
var Unreadable = statefile.UUID{0xff}

// NameOf returns the name of a partition in use, with its topic id if
// partition.metadata has one. A crash can leave an empty file.
func NameOf(p *logdir.Partition) (Name, error) {
	n := Name{Topic: p.Dir.Topic, Number: p.Dir.Partition}
	if p.Metadata == nil {
		return n, nil
	}
	m, err := statefile.ReadFile(p.Metadata.Path, statefile.ReadPartitionMetadata)
	switch {
	case err == nil:
		n.ID = m.TopicID
	case statefile.Damage(err) == nil:
		return n, logdir.Listed(p.Metadata.Path, err)
	case p.Metadata.Size > 0:
		n.ID = Unreadable
	}
	return n, nil
}

// EpochsOf returns the leader-epoch-checkpoint of a partition, nil if it is missing
// or damaged.
func EpochsOf(p *logdir.Partition) (leaderepoch.History, error) {
	if p.LeaderEpochs == nil {
		return nil, nil
	}
	epochs, err := statefile.ReadFile(p.LeaderEpochs.Path, statefile.ReadLeaderEpochs)
	if err != nil && statefile.Damage(err) == nil {
		return nil, logdir.Listed(p.LeaderEpochs.Path, err)
	}
	return epochs.Entries, nil
}

// HeaderOf returns the header for a log dir.
func HeaderOf(d *evidence.Dir) *Header {
	h := &Header{BrokerID: d.Node(), Dirs: []string{d.Path}}
	if d.Meta != nil && d.Meta.ClusterID != nil {
		h.ClusterID = *d.Meta.ClusterID
	}
	return h
}

// SameCluster fails if the headers have different cluster ids.
func (h *Header) SameCluster(o *Header) error {
	if h.ClusterID != o.ClusterID && h.ClusterID != "" && o.ClusterID != "" {
		return fmt.Errorf("%s belongs to cluster %s, but %s to cluster %s", h.Dirs[0], h.ClusterID, o.Dirs[0], o.ClusterID)
	}
	return nil
}

// SameBroker fails if the headers have different ids. It copies ids that only o has.
func (h *Header) SameBroker(o *Header) error {
	if err := h.SameCluster(o); err != nil {
		return err
	}
	if h.BrokerID != o.BrokerID && h.BrokerID >= 0 && o.BrokerID >= 0 {
		return fmt.Errorf("%s belongs to broker %d, but %s to broker %d", h.Dirs[0], h.BrokerID, o.Dirs[0], o.BrokerID)
	}
	h.ClusterID, h.BrokerID = max(h.ClusterID, o.ClusterID), max(h.BrokerID, o.BrokerID)
	return nil
}

// Of makes the digest of a partition by reading all of it, as it was at one moment.
func Of(ctx context.Context, p *logdir.Partition, around *evidence.Dir, reading ratelimit.Reading) (*Partition, error) {
	picture, err := p.Hold(Logs)
	if err != nil {
		return nil, err
	}
	defer picture.Close()
	name, err := NameOf(picture.Partition)
	checkpoint, epochErr := EpochsOf(picture.Partition)
	if err := errors.Join(err, epochErr, picture.Unread()); err != nil {
		return nil, err
	}
	logs := Logs(picture.Partition)
	segments := make([]*Segment, len(logs))
	var beside logdir.Beside
	for i := range logs {
		segments[i] = &Segment{}
		f, size, err := picture.Open(logs[i].Path)
		if err != nil {
			return nil, err
		}
		log := Log{File: logs[i].Path, Base: logs[i].File.BaseOffset, Next: Next(logs, i), Beside: &beside}
		_, err = segments[i].Read(ctx, reading.Of(f), size, log)
		if err := errors.Join(err, f.Close()); err != nil {
			return nil, fmt.Errorf("%s: %w", logs[i].Path, err)
		}
	}
	d := Join(name, logs, segments, around, checkpoint)
	d.ReadAt = time.Now().UnixMilli()
	return d, nil
}

// Absent returns the partitions that the cluster's metadata assigns to a log dir
// but that don't exist. Partitions that are being moved to the broker may be
// missing. A running broker gets some time to create partitions, and may have
// deleted others, so the metadata is read again.
func Absent(ctx context.Context, d *evidence.Dir, there func(Name) bool) ([]Name, error) {
	list := lacking(d, there)
	if new(logdir.Patience).Until(ctx, func() bool { return d.Live }, func() bool {
		list = slices.DeleteFunc(list, func(n Name) bool {
			_, err := os.Lstat(filepath.Join(d.Path, n.String()))
			return !errors.Is(err, fs.ErrNotExist) // it may be unreadable
		})
		return len(list) == 0
	}) || !d.Live {
		return list, nil
	}
	clusters, err := evidence.Load(ctx, []string{d.Path})
	if err != nil {
		return nil, err
	}
	now, err := evidence.OpenDir(d.Path, clusters)
	return lacking(now, func(n Name) bool { return !slices.Contains(list, n) }), err
}

func lacking(d *evidence.Dir, there func(Name) bool) (list []Name) {
	for topic, number := range d.Assigned() {
		name := Name{topic.Name, topic.ID, number}
		if !slices.Contains(topic.Partitions[number].Adding, d.Node()) && !there(name) {
			list = append(list, name)
		}
	}
	return list
}
