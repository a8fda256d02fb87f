package store

// This file has the one walk over the targets, which applies the selection (see selection.go) inside directories. A reader
// takes Walk. One that schedules its own work, or treats the files of a log dir itself, takes the Inputs on which Walk is built.

import (
	"context"
	"iter"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Input is a named file, a named partition, or a chosen partition of a log dir.
type Input struct {
	Path string
	// Target is the named file or partition, or the log dir that has the Member.
	Target *logdir.Target
	// Member is nil unless the target is a log dir.
	Member *logdir.PartitionRef
}

// Inputs returns what there is to read at the targets, in their order. It lists no partition, because there may be thousands.
func (s *Store) Inputs() (inputs []Input) {
	for _, t := range s.targets {
		inputs = append(inputs, s.InputsOf(t)...)
	}
	return inputs
}

// InputsOf is Inputs for one target.
func (s *Store) InputsOf(t *logdir.Target) (inputs []Input) {
	if t.LogDir == nil {
		return []Input{{Path: t.Path, Target: t}}
	}
	for _, ref := range s.Filter().Select(t.LogDir.Partitions) {
		inputs = append(inputs, Input{Path: ref.Path, Target: t, Member: &ref})
	}
	return inputs
}

// Marker returns the suffix of a partition in a log dir, such as -delete. Each command has its own rule for such directories.
// What the user has named always counts as unmarked.
func (in Input) Marker() logdir.Marker {
	if in.Member == nil {
		return logdir.NoMarker
	}
	return in.Member.ParsedName.Marker
}

// PartitionName returns the name of the partition that an input is or is in. It is zero if the directory has another name.
func (in Input) PartitionName() logdir.PartitionDir {
	if in.Member == nil {
		return in.Target.Listing().ParsedName
	}
	return in.Member.ParsedName
}

// Open returns the input as a file or a listed partition. With an error, the listing is incomplete or empty.
func (in Input) Open() (*logdir.Target, error) {
	if in.Member == nil {
		return in.Target, nil
	}
	p, err := in.Member.Follow()
	return logdir.TargetOf(p, nil), err
}

// Partitions yields the partitions that were named, and the chosen ones of the log dirs.
// It lists them one at a time. With an error, the listing is incomplete or empty.
func (s *Store) Partitions() iter.Seq2[*logdir.Partition, error] {
	return func(yield func(*logdir.Partition, error) bool) {
		for _, in := range s.Inputs() {
			if t, err := in.Open(); t.Partition != nil && !yield(t.Partition, err) {
				return
			}
		}
	}
}

// Selection is what the user has chosen of an Input, as of one moment. It is only valid until the next one.
type Selection struct {
	// Target is as in an Input.
	Target *logdir.Target
	View   *logdir.View
	// Segments are those that the flags select. For a named file, they are just its own.
	Segments []logdir.Segment
}

// Logs returns the logs of the segments. It never returns nil, which a scan would take for all logs of the view.
func (c Selection) Logs() []logdir.Entry { return append([]logdir.Entry{}, logdir.Logs(c.Segments)...) }

// Walk yields a selection for each of the Inputs. An error concerns one of them, and doesn't end the sequence.
func (s *Store) Walk(ctx context.Context, reach logdir.Reach) iter.Seq2[Selection, error] {
	return s.WalkOver(ctx, s.targets, reach)
}

// WalkOver is Walk for a caller that has replaced some targets, for example by those of a view that it holds.
func (s *Store) WalkOver(ctx context.Context, targets []*logdir.Target, reach logdir.Reach) iter.Seq2[Selection, error] {
	return func(yield func(Selection, error) bool) {
		w := walk{store: s, ctx: ctx, yield: yield}
		for now, err := range logdir.Views(ctx, targets, reach) {
			switch {
			case err != nil:
				w.fail(err)
			case now.Target.File != nil:
				w.file(now.Target, now.View)
			case now.Target.Partition != nil:
				w.fail(w.partition(now.Target, now.View))
			default:
				w.logDir(now.Target)
			}
			if w.isOver() {
				return
			}
		}
	}
}

// walk is one run of WalkOver.
type walk struct {
	store      *Store
	ctx        context.Context
	yield      func(Selection, error) bool
	isStopped  bool         // by the caller
	viewOfFile *logdir.View // consecutive files share a view
}

func (w *walk) isOver() bool { return w.isStopped || w.ctx.Err() != nil }

// fail yields an error, unless it is nil.
func (w *walk) fail(err error) {
	if err != nil && !w.isOver() {
		w.isStopped = !w.yield(Selection{}, err)
	}
}

func (w *walk) file(t *logdir.Target, v *logdir.View) {
	if v != w.viewOfFile {
		w.store.ReleaseUnnamed(v)
		w.viewOfFile = v
	}
	segment := v.SegmentOfNamed(t.File).In(v.Partition) // In makes it use the view's open files
	w.isStopped = !w.yield(Selection{Target: t, View: v, Segments: []logdir.Segment{segment}}, nil)
}

func (w *walk) partition(t *logdir.Target, v *logdir.View) error {
	chosen := Selection{Target: t, View: v, Segments: w.store.Filter().Segments(v.Loaded().Segments)}
	isChosen := map[string]bool{}
	for _, log := range chosen.Logs() {
		isChosen[log.Name] = true
	}
	v.ReleaseAllBut(func(log *logdir.Entry) bool { return isChosen[log.Name] })
	w.isStopped = !w.yield(chosen, nil)
	return v.Unread()
}

func (w *walk) logDir(t *logdir.Target) {
	for _, in := range w.store.InputsOf(t) {
		w.fail(in.Member.View(w.ctx, func(v *logdir.View) error { return w.partition(t, v) }))
		if w.isOver() {
			return
		}
	}
}

// ReleaseUnnamed releases the logs of a view whose segments have no file that the user has named.
func (s *Store) ReleaseUnnamed(v *logdir.View) {
	v.ReleaseAllBut(func(log *logdir.Entry) bool {
		segment := v.SegmentOfNamed(log)
		return slices.ContainsFunc(segment.Files(), s.IsNamed)
	})
}
