package logdir

import (
	"context"
	"errors"
	"io/fs"
	"iter"
	"slices"
)

// The user may name a single file, but its reader also needs its neighbours: an index is compared with its log, and a log
// with the base offset of the next one. Beside a running broker, these only fit together if they come from one View. This
// file has the views of targets.

// Reach says which files the view of some named files keeps open. The view of a partition always keeps all of them.
// Only a view that the named files of a directory share has a choice, so that no command opens a partition for each file.
type Reach uint8

const (
	// WholePartition is for a reader that also reads the other segments, for example to follow transactions.
	WholePartition Reach = iota
	// OwnSegments only keeps a named log, or a named index with its segment. That takes no further listing unless the
	// broker has changed those files, so it costs the same in a partition of any size. Another file is opened when it is
	// read, which fails with a GoneError if it is no longer the listed one.
	OwnSegments
)

// Viewed is a target as of one moment.
type Viewed struct {
	// Target has the file or the partition as View shows it.
	Target *Target
	// View is nil for a log dir, whose partitions each have their own moment: see PartitionRef.View.
	View *View
}

// Logs returns the named file, or else the logs that View.Logs returns.
func (now Viewed) Logs() []Entry {
	if file := now.Target.File; file != nil {
		return []Entry{*file}
	}
	return now.View.Logs()
}

// Views yields the targets in order, each of which is only valid until the next one. Consecutive files of a directory
// share a view, which releases each log after the last target of its segment. An error concerns one target, and doesn't
// end the sequence.
func Views(ctx context.Context, targets []*Target, reach Reach) iter.Seq2[Viewed, error] {
	return func(yield func(Viewed, error) bool) {
		more := true
		for rest := targets; len(rest) > 0 && more && ctx.Err() == nil; {
			group := rest[:countSharingView(rest, reach)]
			rest = rest[len(group):]
			if group[0].LogDir != nil {
				more = yield(Viewed{Target: group[0]}, nil)
				continue
			}
			err := viewTargets(ctx, group, viewRequest{reach: reach, then: nothing, read: func(v *View) error {
				more = v.yieldEach(group, yield)
				return nil
			}})
			if err != nil {
				more = yield(Viewed{}, err)
			}
		}
	}
}

// yieldEach yields the targets that share the view, and reports whether to continue.
func (v *View) yieldEach(targets []*Target, yield func(Viewed, error) bool) bool {
	if targets[0].File == nil { // a partition has a view of its own
		return yield(v.viewed(targets[0]))
	}
	files := make([]Entry, len(targets))
	for i, t := range targets {
		files[i] = *t.File
	}
	finished := v.ReleaseAfter(files)
	for i, t := range targets {
		if !yield(v.viewed(t)) {
			return false
		}
		finished(i)
	}
	return true
}

// mostNamesInView is how many named files share a view with the reach OwnSegments. More open files would make Linux
// enlarge the process's table of descriptors, which takes milliseconds each time.
const mostNamesInView = 48

// countSharingView returns how many of the first targets can share a view.
func countSharingView(targets []*Target, reach Reach) int {
	first := targets[0].File
	if first == nil || first.standsAlone() {
		return 1
	}
	most := len(targets)
	if reach == OwnSegments {
		most = min(most, mostNamesInView, int(maxHeldFiles)/len(SegmentKinds))
	}
	p, n := first.Partition(), 1
	for n < most && targets[n].File != nil && !targets[n].File.standsAlone() && targets[n].File.Partition() == p {
		n++
	}
	return n
}

// View is Partition.View for a target that is a file or a partition. The view of a file has the reach OwnSegments.
func (t *Target) View(ctx context.Context, read func(Viewed) error) error {
	return t.view(ctx, viewRequest{then: nothing}, read)
}

// ViewWithIndexes is View, but also keeps the indexes of a named log. For then, see Partition.ViewThen.
func (t *Target) ViewWithIndexes(ctx context.Context, read func(Viewed) error, then func()) error {
	return t.view(ctx, viewRequest{withIndexes: true, then: then}, read)
}

func (t *Target) view(ctx context.Context, r viewRequest, read func(Viewed) error) error {
	r.reach = OwnSegments
	r.read = func(v *View) error {
		now, err := v.viewed(t)
		if err != nil {
			return err
		}
		return read(now)
	}
	return viewTargets(ctx, []*Target{t}, r)
}

// TargetOf returns a log as a target, or its partition if log is nil.
func TargetOf(p *Partition, log *Entry) *Target {
	if log != nil {
		return &Target{Path: log.Path, File: log}
	}
	return &Target{Path: p.Path, Partition: p}
}

// View lists the partition, and calls read as Partition.View does.
func (r PartitionRef) View(ctx context.Context, read func(*View) error) error {
	p, err := r.Follow()
	if err != nil {
		return err
	}
	return p.View(ctx, read)
}

// viewTargets takes the view of one partition, or of files of one directory.
func viewTargets(ctx context.Context, targets []*Target, r viewRequest) error {
	if p := targets[0].Partition; p != nil {
		return p.ViewThen(ctx, r.read, r.then)
	}
	for _, t := range targets {
		r.files = append(r.files, t.File)
	}
	return r.files[0].Partition().view(ctx, r)
}

// ViewFiles is Partition.View for named files of one directory. read also gets them as the view shows them, in the same
// order. It isn't called if one of them no longer exists.
func ViewFiles(ctx context.Context, files []Entry, reach Reach, read func(*View, []Entry) error) error {
	named := make([]*Entry, len(files))
	for i := range files {
		named[i] = &files[i]
	}
	return named[0].Partition().view(ctx, viewRequest{files: named, reach: reach, then: nothing, read: func(v *View) error {
		all := make([]Entry, len(named))
		for i, e := range named {
			now, err := v.Named(e)
			if err != nil {
				return err
			}
			all[i] = *now
		}
		return read(v, all)
	}})
}

func (v *View) viewed(t *Target) (_ Viewed, err error) {
	now := *t
	if t.File != nil {
		now.File, err = v.Named(t.File)
	} else {
		now.Partition = v.Partition
	}
	return Viewed{Target: &now, View: v}, err
}

// Named returns a file of the view's directory as the view shows it, under the path that the user gave. It fails if the
// file no longer exists.
func (v *View) Named(e *Entry) (*Entry, error) {
	if !v.LockHeld || e.standsAlone() {
		return e, nil
	}
	now := *e
	if listed := v.entry(e.Name); listed != nil {
		now = *listed
		now.Path, now.ParsedName, now.isListed = e.Path, e.ParsedName, e.isListed
	} else if _, err := e.Stat(); IsDeletedByBroker(err) {
		return nil, err
	} else if errors.Is(err, fs.ErrNotExist) {
		return nil, &missingError{e.Path, withoutPath(err)}
	}
	now.shared = v.shared
	return &now, nil
}

// standsAlone reports whether a named file has nothing to do with the segments in its directory, so that a running broker
// doesn't change its neighbours. That is true for a renamed or compressed file, and for a log dir's own files.
func (e *Entry) standsAlone() bool {
	return e.ParsedName.Renamed || onlyInLogDir(*e) || e.IsPacked()
}

// openViewOfSegments returns a view with the reach OwnSegments. It begins with the newest listing that the run has, and
// only lists the directory again if that doesn't describe the files any more.
func (p *Partition) openViewOfSegments(ctx context.Context, r *viewRequest) (v *View, err error) {
	newest := &p.shared.newestListing
	newest.CompareAndSwap(nil, p)
	isFresh := false
	try := func() bool {
		if v != nil {
			v.leave(r)
		}
		now := newest.Load()
		partial := newLiveView(ctx, now)
		partial.isPartial = true
		if v = now.shared.view.enter(partial); v.isPartial {
			v.files.pin(r.files)
		}
		isListed := func(e *Entry) bool { return now.entry(e.Name) != nil }
		// A file that even a fresh listing lacks has been deleted, which View.Named reports.
		return v.openSegmentsOf(r) && !v.wasListedHalfway(r.files) && (isFresh || all(r.files, isListed))
	}
	if try() {
		return v, nil
	}
	new(retryBudget).Until(ctx, always, func() bool {
		var now *Partition
		if now, err = p.Relist(); err != nil {
			return true
		}
		newest.Store(now)
		isFresh = true
		return try()
	})
	if errors.Is(err, fs.ErrNotExist) {
		v.leave(r)
		return nil, err
	}
	return v, nil // if the directory can't be listed, the files are read without their neighbours
}

func all(files []*Entry, holds func(*Entry) bool) bool {
	return !slices.ContainsFunc(files, func(e *Entry) bool { return !holds(e) })
}

// openSegmentsOf opens the files that the reach OwnSegments keeps, and reports whether they are still as they were listed.
func (v *View) openSegmentsOf(r *viewRequest) bool {
	return all(r.files, func(e *Entry) bool {
		listed := v.entry(e.Name)
		switch {
		case listed == nil:
			return true
		case !e.ParsedName.Kind.IsIndex() && !r.withIndexes:
			return v.openAsListed(listed)
		}
		// The log is opened last, so that no index refers to batches that were appended afterwards.
		segment := v.SegmentOfNamed(listed)
		return all(segment.Indexes(), v.openAsListed) && (segment.Log == nil || v.openAsListed(segment.Log))
	})
}

// openAsListed opens a file of an older listing, and reports whether that listing still describes it. Only the newest
// segment may have another size. An earlier one has been truncated and written again, or its inode was reused.
func (v *View) openAsListed(e *Entry) bool {
	if !v.hold(e) {
		return false
	}
	return !e.ParsedName.Kind.IsSegment() || v.IsInNewestSegment(e.Name) || v.Size(e) == e.Size
}
