package metadata

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"time"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch"
)

// Directory is the name of the metadata log's directory in a log dir.
const Directory = logdir.MetadataTopic + "-0"

// segmentBytes is the size at which a segment of the log is rolled.
const segmentBytes = 1 << 30

// Create creates a new file. Its name is slash-separated.
type Create func(name string) (io.WriteCloser, error)

// Name returns what Write creates: the directory of the metadata log or, for
// releases before 4.0, the bootstrap.checkpoint from which they start a new one.
func (p *Plan) Name() string {
	if p.Base == nil && p.options.Version.Before(4) {
		return logdir.KindBootstrapCheckpoint.String()
	}
	return Directory
}

// Write writes the metadata.
func (p *Plan) Write(ctx context.Context, create Create) error {
	now := time.Now().UnixMilli()
	if p.Base != nil {
		return p.extend(ctx, create, max(now, p.Base.LastTimestamp))
	}
	if name := p.Name(); name != Directory {
		return write(create, name, cluster.AppendCheckpoint(nil, 0, now, p.records))
	}
	// Write a log instead of a checkpoint: before 4.4, brokers don't become ready
	// with a checkpoint of offset 0 that has records, or mark all partitions as
	// stray.
	batches, _ := cluster.AppendRecords(nil, 0, 1, now, p.records)
	return write(create, path.Join(Directory, fmt.Sprintf("%020d.log", 0)), batches)
}

func write(create Create, name string, content []byte) error {
	f, err := create(name)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Close())
}

// extend copies the necessary part of the base, which is its newest checkpoint and
// the log after it, and appends the new records. They get a new epoch, so that a
// node with other records at these offsets truncates them.
func (p *Plan) extend(ctx context.Context, create Create, now int64) error {
	from := int64(0)
	if c := p.Base.Checkpoint; c != nil {
		from = c.EndOffset
		if err := p.Base.copyFile(create, c.File); err != nil {
			return err
		}
	}
	log := logWriter{create: create, next: from}
	if err := log.copy(ctx, p.Base); err != nil {
		return errors.Join(err, log.close())
	}
	batches, _ := cluster.AppendRecords(nil, p.Base.LastOffset+1, p.Base.LastEpoch+1, now, p.records)
	log.add(p.Base.LastOffset+1, batches)
	return log.close()
}

func (c *Copy) copyFile(create Create, file string) error {
	source, size, err := c.partition.OpenFile(file)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }()
	f, err := create(path.Join(Directory, filepath.Base(file)))
	if err != nil {
		return err
	}
	_, err = io.Copy(f, io.NewSectionReader(source, 0, size))
	return errors.Join(err, f.Close())
}

// logWriter writes the segments of a log. The first error is kept.
type logWriter struct {
	create Create
	next   int64 // batches below this offset are left out
	file   io.WriteCloser
	size   int64
	err    error
}

func (w *logWriter) copy(ctx context.Context, base *Copy) error {
	return base.partition.View(ctx, func(v *logdir.View) error {
		for b, err := range v.Batches(logdir.ScanOptions{From: w.next}) {
			switch _, damaged := errors.AsType[*recordbatch.CorruptError](err); {
			case w.next > base.LastOffset:
				return w.err
			case damaged: // before the checkpoint: the base ends at any later damage
			case err != nil:
				return err
			case b.LastOffset() >= w.next && b.BaseOffset() <= base.LastOffset:
				w.err = errors.Join(w.err, b.Load())
				w.add(b.BaseOffset(), b.Data)
				w.next = b.LastOffset() + 1
			}
		}
		return w.err
	})
}

// add appends batches; offset is the base offset of the first.
func (w *logWriter) add(offset int64, batches []byte) {
	if w.file == nil || w.size+int64(len(batches)) > segmentBytes {
		if w.close() == nil {
			w.file, w.err = w.create(path.Join(Directory, fmt.Sprintf("%020d.log", offset)))
		}
	}
	if w.err != nil {
		return
	}
	n, err := w.file.Write(batches)
	w.size += int64(n)
	w.err = err
}

func (w *logWriter) close() error {
	if w.file != nil {
		w.err = errors.Join(w.err, w.file.Close())
		w.file, w.size = nil, 0
	}
	return w.err
}
