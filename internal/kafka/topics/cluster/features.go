package cluster

import (
	"context"
	"maps"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// FinalFeatures returns the features that the cluster has now.
func (im *Image) FinalFeatures() []kafkaversion.Feature { return im.withKRaft(im.Features) }

// ReplayedFeatures returns the highest level that each feature had at any point of the replay. A controller must
// support it, even if a later record lowers it (FeatureControlManager.replay).
func (im *Image) ReplayedFeatures() []kafkaversion.Feature { return im.withKRaft(im.highest) }

// withKRaft adds kraft.version, which Kafka keeps in a control record instead of a FeatureLevelRecord.
func (im *Image) withKRaft(levels map[string]int16) []kafkaversion.Feature {
	all := map[string]int16{kafkaversion.KRaftVersion: im.KRaftVersion}
	maps.Copy(all, levels)
	return kafkaversion.Features(all)
}

const (
	// featureType is the type of a FeatureLevelRecord: the second byte of its value.
	featureType = 12
	// lastFeature is the offset at which to stop reading a checkpoint. It is a generous bound, because Kafka writes
	// the few feature records first (MetadataImage.write).
	lastFeature = 100
)

// ReadFeatures returns the ReplayedFeatures of a metadata log at a small part of the cost of
// loading the whole image: it reads only the beginning of the newest checkpoint and the log
// after it, and decodes no other record. What can't be read is skipped.
func ReadFeatures(ctx context.Context, p *logdir.Partition) []kafkaversion.Feature {
	state := replay{image: newImage()}
	reader := topiclog.Reader{
		Record: func(r *topiclog.Record) {
			if len(r.RawValue) < 2 || r.RawValue[1] != featureType {
				return
			}
			var noKey []byte
			if d := topics.ClusterMetadata.Decode(r.Offset, noKey, r.RawValue); d.Err == nil {
				_ = state.image.apply(d.Type, &d.Value.Value) // it sets the level even if Kafka would refuse it
			}
		},
		Control: func(_ *recordbatch.Batch, r *recordbatch.Record, c recordbatch.Control) { state.control(c, r.Value) },
	}
	_ = p.View(ctx, func(v *logdir.View) error { // the check of the partition reports the errors
		reader.From, reader.Last = 0, lastFeature
		if n := len(v.KRaftSnapshots); n > 0 {
			_ = reader.Read(ctx, v, []logdir.Entry{asLogFromZero(v.KRaftSnapshots[n-1])})
			if len(state.image.Features) > 0 { // otherwise the checkpoint is of no use, so read the whole log
				reader.From = v.KRaftSnapshots[n-1].ParsedName.BaseOffset
			}
		}
		reader.Last = topiclog.All
		return reader.Read(ctx, v, v.Logs())
	})
	return state.image.ReplayedFeatures()
}

// asLogFromZero returns a checkpoint with the base offset that its own records count from, so that it can
// be read like a log. The offset in its name refers to the metadata log instead.
func asLogFromZero(checkpoint logdir.Entry) logdir.Entry {
	checkpoint.ParsedName.BaseOffset = 0
	return checkpoint
}
