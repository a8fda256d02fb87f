package startup

import (
	"context"
	"errors"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file simulates the steps of startup that depend on the files of a single segment. They show what a damaged index
// does even if the load of the partition would already fail at another file, and they recover nothing.

// OneSegment is a segment that a broker loads after a clean shutdown.
type OneSegment struct {
	Partition *logdir.Partition
	Files     logdir.Segment       // must have a log; the broker sees only the first Size bytes of each file
	Version   kafkaversion.Version // zero means the newest
}

// Check opens the segment and checks its indexes. If that makes the broker recover the segment, recoveredFor is the code
// of the fault. If it makes the load fail, the error is a *Failure.
func (s OneSegment) Check(ctx context.Context) (recoveredFor finding.Code, err error) {
	_, reason, err := s.newLoad(ctx).openAndCheck(s.Files.BaseOffset)
	return finding.Code(reason), err
}

// LogEnd returns the log end offset that a broker derives from the segment, if that is the newest one and isn't
// recovered. If the broker throws an exception instead, the error is a *Failure.
func (s OneSegment) LogEnd(ctx context.Context) (int64, error) {
	l := s.newLoad(ctx)
	opened, err := l.openSegment(s.Files.BaseOffset)
	if err != nil {
		return 0, err
	}
	end, err := opened.nextOffset()
	return end, l.failureOnDisk(err, opened.log.name, noPosition)
}

// FailureIn returns the *Failure in an error, or nil.
func FailureIn(err error) *Failure {
	failure, _ := errors.AsType[*Failure](err)
	return failure
}

// newLoad returns the load of a directory that has only this segment, under the names that a broker uses.
func (s OneSegment) newLoad(ctx context.Context) *load {
	const anyIndexFits = 1 << 30
	dir := &directory{path: s.Partition.Path, files: make(map[string]*file)}
	byExtension := map[string]*logdir.Entry{
		extLog: s.Files.Log, extIndex: s.Files.Index, extTime: s.Files.TimeIndex, extTxn: s.Files.TxnIndex,
	}
	for extension, e := range byExtension {
		if e != nil {
			dir.put(&file{name: fileName(s.Files.BaseOffset, extension), size: e.Size, source: e.Path, origin: e.Name})
		}
	}
	o := Options{Version: s.Version, Clean: true, MaxIndexSize: anyIndexFits}
	if o.Version == (kafkaversion.Version{}) {
		o.Version = kafkaversion.Latest
	}
	return &load{ctx: ctx, options: o, view: &logdir.View{Partition: s.Partition}, dir: dir, prediction: newPrediction(s.Partition, o)}
}
