package cluster

import (
	"context"
	"fmt"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// checkpoint is a KRaft snapshot (a .checkpoint file) that was read, with the cluster's metadata in it.
type checkpoint struct {
	Checkpoint
	state  replay // applies the records to an image of the metadata
	intact bool
}

// checkpoint reads a KRaft checkpoint and checks that it is complete: offsets from
// 0 on without a gap, the epoch of its name in each batch, a header first and a
// footer last. Damage isn't returned as an error: it is reported as a finding and clears intact, so that the replay of
// the metadata log won't start from this checkpoint.
func (l *loader) checkpoint(ctx context.Context, entry logdir.Entry) (checkpoint, error) {
	c := checkpoint{File: entry.Path, Epoch: entry.ParsedName.Epoch, Timestamp: -1, intact: true}
	if entry.ParsedName.Kind == logdir.KindKRaftCheckpoint {
		c.EndOffset = entry.ParsedName.BaseOffset
	}
	reportDamage := func(f finding.Finding) {
		c.intact = false
		c.state.incomplete = true
		l.findings.Report(f)
	}
	c.state = replay{image: newImage(), report: reportDamage, inSnapshot: true}
	// Errors explained by a damaged batch aren't reported again.
	malformed := func(position int64, format string, args ...any) {
		if !c.intact {
			return
		}
		f := finding.About(finding.KRaftCheckpointMalformed, entry.Subject())
		f.Position, f.Message = position, fmt.Sprintf(format, args...)
		reportDamage(f)
	}
	var next int64
	footers := 0
	checkPosition := func(b *recordbatch.Batch, offset int64, place recordPlace) {
		switch {
		case offset != next:
			malformed(b.Position, "offset %d where %d should be", offset, next)
		case footers > 0:
			malformed(b.Position, "a record after the footer")
		case (place == inHeader) != (offset == 0):
			malformed(b.Position, "the header is not the first record")
		}
		next = offset + 1
		if place == inFooter {
			footers++
		}
	}
	reader := topiclog.Reader{Topic: topics.ClusterMetadata, Last: topiclog.All,
		Findings: topiclog.Unrated(reportDamage),
		Batch: func(b *recordbatch.Batch) {
			if c.Epoch >= 0 && b.PartitionLeaderEpoch != c.Epoch { // the name bootstrap.checkpoint has no epoch
				malformed(b.Position, "epoch %d, the name says %d", b.PartitionLeaderEpoch, c.Epoch)
			}
		},
		Record: func(r *topiclog.Record) {
			checkPosition(r.Batch, r.Offset, inBody)
			c.state.record(entry.Path, r)
		},
		Control: func(b *recordbatch.Batch, r *recordbatch.Record, k recordbatch.Control) {
			checkPosition(b, r.Offset, placeOf(k.Type))
			if t := c.state.control(k, r.Value); t >= 0 { // only the header has a timestamp
				c.Timestamp = t
			}
		},
	}
	err := reader.Read(ctx, l.view, []logdir.Entry{entry})
	if err == nil && footers == 0 {
		malformed(entry.Size, "the footer is missing")
	}
	return c, err
}

// recordPlace says to which part of a checkpoint a record belongs.
type recordPlace int

const (
	inBody recordPlace = iota
	inHeader
	inFooter
)

func placeOf(t recordbatch.ControlType) recordPlace {
	switch t {
	case recordbatch.ControlSnapshotHeader:
		return inHeader
	case recordbatch.ControlSnapshotFooter:
		return inFooter
	}
	return inBody
}
