package metadata

import (
	"context"
	"errors"
	"io"
	"path"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file writes the rebuilt metadata of a KRaft cluster.

// Directory is the name of the metadata log's directory in a log dir.
const Directory = evidence.MetadataDir

// segmentBytes is the size at which a segment of the log is rolled.
const segmentBytes = 1 << 30

// Name returns what Write creates. That is the directory of the metadata log, unless no copy of the log
// survived and the release is older than 4.0. Such a release starts a new log from a bootstrap.checkpoint.
func (p *NewMetadata) Name() string {
	if p.BaseCopy == nil && p.options.Version.Before(4) {
		return logdir.KindBootstrapCheckpoint.String()
	}
	return Directory
}

// Write writes the metadata.
func (p *NewMetadata) Write(ctx context.Context, set *place.Set) error {
	now := clock.Now(ctx).UnixMilli()
	if p.BaseCopy != nil {
		return p.extend(ctx, set, max(now, p.BaseCopy.LastTimestamp))
	}
	if name := p.Name(); name != Directory {
		const epoch = 0
		return set.WriteFile(name, cluster.AppendCheckpoint(nil, epoch, now, p.records))
	}
	// Write a log instead of a checkpoint at offset 0. If such a checkpoint has records, brokers before 4.4
	// either never become ready, or mark all partitions as stray.
	const firstOffset, firstEpoch = 0, 1
	batches, _ := cluster.AppendRecords(nil, firstOffset, firstEpoch, now, p.records)
	return (&logWriter{set: set}).add(firstOffset, batches)
}

// extend copies the necessary part of the surviving copy, which is its newest checkpoint and the log after it, and
// appends the new records. They get a new epoch, so that a node with other records at these offsets truncates them.
func (p *NewMetadata) extend(ctx context.Context, set *place.Set, now int64) error {
	from := int64(0)
	if c := p.BaseCopy.Checkpoint; c != nil {
		from = c.EndOffset
		if err := p.BaseCopy.copyFile(set, c.File); err != nil {
			return err
		}
	}
	log := logWriter{set: set, next: from}
	if err := log.copy(ctx, p.BaseCopy); err != nil {
		return err
	}
	batches, _ := cluster.AppendRecords(nil, p.BaseCopy.LastOffset+1, p.BaseCopy.LastEpoch+1, now, p.records)
	return log.add(p.BaseCopy.LastOffset+1, batches)
}

func (c *Copy) copyFile(set *place.Set, file string) error {
	source, size, err := c.partition.OpenFile(file)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }()
	_, err = set.Add(path.Join(Directory, filepath.Base(file)), io.NewSectionReader(source, 0, size))
	return err
}

// logWriter writes the segments of a log. The set closes the last one.
type logWriter struct {
	set  *place.Set
	next int64 // batches below this offset are left out
	file *place.File
}

// copy copies the batches of base from offset w.next up to base.LastOffset.
func (w *logWriter) copy(ctx context.Context, base *Copy) error {
	return base.partition.View(ctx, func(v *logdir.View) error {
		for b, err := range v.Batches(logdir.ScanOptions{From: w.next}) {
			switch _, damaged := errors.AsType[*recordbatch.CorruptError](err); {
			case w.next > base.LastOffset:
				return nil
			case damaged:
				// This damage is before the checkpoint, and doesn't matter. base.LastOffset is before any later damage.
			case err != nil:
				return err
			case b.LastOffset() >= w.next && b.BaseOffset() <= base.LastOffset:
				if err = b.Load(); err == nil {
					err = w.add(b.BaseOffset(), b.Data)
				}
				if err != nil {
					return err
				}
				w.next = b.LastOffset() + 1
			}
		}
		return nil
	})
}

// add appends batches; offset is the base offset of the first.
func (w *logWriter) add(offset int64, batches []byte) (err error) {
	if w.file != nil && w.file.Size()+int64(len(batches)) > segmentBytes {
		err = w.file.Close()
		w.file = nil
	}
	if w.file == nil && err == nil {
		w.file, err = w.set.Create(path.Join(Directory, logdir.FileName(offset, logdir.KindLog)))
	}
	if err == nil {
		_, err = w.file.Write(batches)
	}
	return err
}
