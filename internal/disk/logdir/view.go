package logdir

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/recordbatch"
)

// View is a consistent view of a partition at one moment. It opens each file once and keeps it
// open, so that it isn't affected when a running broker creates, renames or deletes files.
//
// Beside a running broker, taking a view lists and opens the whole partition. So group your questions by partition, and
// pass the View to the code that answers them.
type View struct {
	*Partition
	// LockHeld means that a broker held the lock of the log dir when the view began, so the files may change.
	LockHeld bool

	ctx     context.Context
	loaded  func() *Partition // the partition as the broker will load it, with complete .swap files in place
	changed atomic.Bool       // a nested reader has returned ErrChanged, or a released log is gone
	files   openFiles
	// isPartial means that the view has the reach OwnSegments.
	isPartial bool
	// isRetry means that the reader has returned ErrChanged for an earlier view.
	isRetry bool

	headersMutex sync.Mutex
	headers      map[int64]*recordbatch.Batch // the results of HeaderReaching
	firstHeaders sync.Map                     // by the name of the log: see KeepFirstHeader
}

// ErrChanged asks Partition.View to retry. A callback returns it if a running broker's changes may
// have caused its result, but not if it has already printed or written something.
var ErrChanged = errors.New("the partition changed while it was read")

// View calls read with a view of the partition, and returns its error. If a broker is running, the
// partition is listed again, and read is called again for about a second while it returns
// ErrChanged. Then its last result counts, and View returns nil. The error is a GoneError if the
// broker has deleted a partition that the user didn't name.
//
// Nested calls get the same view, so that several readers see the same moment. Only the outermost
// reader is called again: see Again.
func (p *Partition) View(ctx context.Context, read func(*View) error) error {
	return p.ViewThen(ctx, read, nothing)
}

// ViewThen is View for a reader that may return ErrChanged, and so can't print or write anything. After the last call
// of read, it calls then while the files of that view are still open, unless it returns an error.
func (p *Partition) ViewThen(ctx context.Context, read func(*View) error, then func()) error {
	return p.view(ctx, viewRequest{read: read, then: then})
}

// viewRequest says what a view is for.
type viewRequest struct {
	files []*Entry // the named files, if it isn't for the partition as such
	reach Reach
	// withIndexes makes the reach OwnSegments keep the indexes of a named log too.
	withIndexes bool
	read        func(*View) error
	then        func() // see Partition.ViewThen
}

// finish calls then, unless the last read has failed with err.
func (r *viewRequest) finish(err error) {
	if err == nil || errors.Is(err, ErrChanged) {
		r.then()
	}
}

func (p *Partition) view(ctx context.Context, r viewRequest) (err error) {
	current := &p.shared.orNew().view
	outer := current.joinWhole()
	standsAlone := len(r.files) > 0 && r.files[0].standsAlone()
	switch {
	case outer != nil: // a nested call
		defer current.leave()
		if err = r.read(outer); errors.Is(err, ErrChanged) {
			outer.changed.Store(true)
		}
		r.finish(err)
	case !standsAlone && p.Locked():
		err = p.viewBesideBroker(ctx, r)
	case r.reach == OwnSegments: // nothing changes, so no file needs to stay open
		err = r.read(newView(ctx, p))
		r.finish(err)
	default:
		defer current.leave()
		err = r.read(current.enter(newView(ctx, p)))
		r.finish(err)
	}
	if errors.Is(err, ErrChanged) {
		return nil
	}
	return err
}

// viewBesideBroker takes a new view for as long as the reader returns ErrChanged, for up to a second.
func (p *Partition) viewBesideBroker(ctx context.Context, r viewRequest) (err error) {
	var v *View
	leave := func() {
		if v != nil {
			v.leave(&r)
		}
	}
	defer leave()
	isRetry := false
	try := func(open func(context.Context, *viewRequest) (*View, error)) bool {
		leave()
		if v, err = open(ctx, &r); err == nil {
			if isRetry { // a retry has a listing of its own, so no other goroutine uses v
				v.isRetry = true
			}
			err = r.read(v)
		}
		isRetry = true
		return !errors.Is(err, ErrChanged)
	}
	// The view of some segments begins with an earlier listing, which won't do if the reader suspects a change.
	if r.reach == OwnSegments && (try(p.openViewOfSegments) || v.rulesOutChangeOf(r.files)) {
		r.finish(err)
		return err
	}
	change := brokerChange{fs: p.FS(), dir: p.Path, log: func() string { return v.newestLogPath() }}
	change.await(ctx, new(retryBudget), always, func() bool { return try(p.openWholeView) })
	if r.reach == OwnSegments && v != nil {
		p.shared.newestListing.Store(v.Partition) // for the next named file
	}
	r.finish(err)
	return err
}

// leave ends the use of a view beside a running broker.
func (v *View) leave(r *viewRequest) {
	if v.isPartial {
		v.files.unpin(r.files)
	}
	v.shared.view.leave()
}

// rulesOutChangeOf reports whether the broker can't have changed some named files since the listing of the view.
func (v *View) rulesOutChangeOf(files []*Entry) bool {
	isClosed := func(e *Entry) bool { return !v.IsInNewestSegment(e.Name) }
	return all(files, isClosed) && v.isStillCurrent()
}

func nothing() {}

func always() bool { return true }

// newLiveView returns a view of a partition whose broker is running.
func newLiveView(ctx context.Context, p *Partition) *View {
	v := newView(ctx, p)
	v.LockHeld = true
	return v
}

func newView(ctx context.Context, p *Partition) *View {
	v := &View{Partition: p, ctx: ctx}
	v.loaded = sync.OnceValue(p.AfterSwaps)
	return v
}

// openWholeView is openStableView, and follows a partition that the broker has moved to another log dir since it was listed.
func (p *Partition) openWholeView(ctx context.Context, r *viewRequest) (*View, error) {
	v, err := p.openStableView(ctx, r)
	if ref, isMoved := p.followMove(err); isMoved && len(r.files) == 0 {
		if p, err = ref.Open(); err == nil {
			v, err = p.openStableView(ctx, r)
		}
	}
	if err == nil {
		p.FS().noteViewed(p.Path)
	} else if IsDeletedByBroker(err) {
		p.FS().NoteLacked(p.Path)
	}
	return v, err
}

// openStableView lists the partition, opens its files, and lists it again. It repeats that for up to a second until
// both listings have the same names, which shows that the broker didn't add or remove a file in between. If they
// never do, it returns the last view anyway.
func (p *Partition) openStableView(ctx context.Context, r *viewRequest) (v *View, err error) {
	now, err := p.Relist()
	if err != nil {
		return nil, err
	}
	new(retryBudget).Until(ctx, func() bool { return err == nil }, func() bool {
		if v != nil {
			v.shared.view.leave()
		}
		v = now.shared.view.enter(newLiveView(ctx, now))
		allOpened := v.openAll(r.files)
		now, err = p.Relist()
		sameName := func(a, b Entry) bool { return a.Name == b.Name }
		return allOpened && err == nil && !v.wasListedHalfway(r.files) && slices.EqualFunc(v.Files(), now.Files(), sameName)
	})
	if err != nil {
		v.shared.view.leave()
		return nil, err
	}
	return v, nil
}

// wasListedHalfway reports whether the listing has caught the broker in the middle of a change. Either a file disappeared
// while the directory was listed, or the cleaner has removed a named file, and not yet renamed its replacement.
func (v *View) wasListedHalfway(named []*Entry) bool {
	awaitsSwap := func(e *Entry) bool { return v.entry(e.Name) == nil && v.entry(e.Name+"."+string(Swap)) != nil }
	hasVanished := func(i Issue) bool { return i.Kind == Vanished }
	return slices.ContainsFunc(v.Issues, hasVanished) || slices.ContainsFunc(named, awaitsSwap)
}

// openAll opens the files of the view, and returns false if one is gone. The newest log is opened last, so that no other
// file refers to batches that were appended afterwards.
func (v *View) openAll(named []*Entry) bool {
	logs := v.Partition.Logs()
	older := max(0, len(logs)-1)
	// If there are more files than a view can keep, the named logs come first.
	isNamed := map[string]bool{}
	for _, e := range named {
		isNamed[e.Name] = true
	}
	slices.SortStableFunc(logs[:older], func(a, b Entry) int { return order.TrueFirst(isNamed[a.Name], isNamed[b.Name]) })
	others := slices.DeleteFunc(v.Files(), func(e Entry) bool { return e.ParsedName.Kind == KindLog && e.ParsedName.Suffix == NoSuffix })
	for _, e := range slices.Concat(logs[:older], others, logs[older:]) {
		if heldFiles.Load() >= maxHeldFiles { // to save file descriptors, the rest are opened each time they are read
			break
		}
		if !v.hold(&e) {
			return false
		}
	}
	return true
}

// hold opens a file, so that the view keeps it. It returns false if the file has disappeared or was replaced. Other errors
// are reported when the file is read.
func (v *View) hold(e *Entry) bool {
	f, _, err := v.open(e)
	if err == nil {
		_ = f.Close()
	}
	return !errors.Is(err, fs.ErrNotExist)
}

// open is Entry.Open during the view, except that the FS doesn't note a GoneError.
func (v *View) open(e *Entry) (*File, int64, error) {
	f, size, err := v.files.open(e, v.FS())
	if IsDeletedByBroker(err) && v.files.wasReleased(e) {
		v.changed.Store(true)
	}
	return f, size, err
}

// Size returns the size that a listed file has in the view.
func (v *View) Size(e *Entry) int64 { return v.files.size(e) }

// Again returns ErrChanged if a nested reader has returned it, or if a log was needed after its Release, and is gone. A
// nested call of View doesn't retry and returns nil, so the outermost callback returns Again's result to have the whole
// read repeated.
func (v *View) Again() error {
	if v.changed.Load() {
		return ErrChanged
	}
	return nil
}

// listPause gives the changes that a broker has begun the time to finish.
const listPause = 50 * time.Millisecond

// Confirm is for a reader that has found a fault. It waits a moment, lists the partition again, and returns ErrChanged
// if a running broker has changed the segments since the view began. The broker changes files one by one
// (LogSegment.open, changeFileSuffixes, LocalLog.replaceSegments), so a view may have caught it halfway.
func (v *View) Confirm() error {
	if !v.LockHeld {
		return nil
	}
	if v.isStillCurrent() {
		return v.Again()
	}
	select {
	case <-v.ctx.Done():
		return nil
	case <-time.After(listPause):
	}
	relistedAt := clock.System()
	now, err := v.Relist()
	newest := int64(-1)
	if n := len(v.Segments); n > 0 {
		newest = v.Segments[n-1].BaseOffset
	}
	same := func(a, b Entry) bool {
		// Appending to the active segment doesn't count as a change.
		wasAppendedTo := a.ParsedName.Kind.IsSegment() && a.ParsedName.BaseOffset == newest && a.Size < b.Size
		return a.Name == b.Name && (a.Size == b.Size || wasAppendedTo)
	}
	if err != nil || !slices.EqualFunc(v.Files(), now.Files(), same) {
		return ErrChanged
	}
	v.FS().noteVainWait(listPause)
	v.shared.currentAt.Store(&relistedAt)
	return v.Again()
}
