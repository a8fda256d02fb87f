package confirm

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/stream/progress"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

const checkpointsToAwait = 2

// Outcome is what has become of a suspicion.
type Outcome uint8

// The outcomes.
const (
	Pending     Outcome = iota
	Confirmed           // the fault has shown after both checkpoints
	Gone                // the files no longer show it
	Unconfirmed         // they still show it, but the broker hasn't written the checkpoints
)

// Suspicion is a fault that the timing of a running broker may explain.
type Suspicion struct {
	LogDir *logdir.Dir
	// Subject names the partition.
	Subject string
	// Fault is the same for two checks that see the same fault.
	Fault Fault
	// Shows reads again what the suspicion rests on, and reports whether it finds the same fault. now is a recent listing
	// of the log dir, whose checkpoints were read before the call.
	Shows func(now *logdir.Dir) bool
	// IsProved means that other evidence rules out the timing, so the fault is confirmed if it shows once.
	IsProved bool

	outcome Outcome
	// first and last are the log dir's counts of checkpoints when the suspicion was added, and at the last call of Shows.
	first, last int
}

// Fault identifies what a suspicion is about.
type Fault struct {
	Path   string
	Offset int64
}

// Outcome returns what is known so far.
func (s *Suspicion) Outcome() Outcome { return s.outcome }

// Watch follows the suspicions of one run. The zero value is ready to use, by one goroutine at a time.
type Watch struct {
	logDirs   map[string]*watchedDir // by path
	pending   []*Suspicion
	confirmed map[Fault]bool
	hasWaited bool
}

// Add begins to follow a suspicion. It looks at the files at once, so the outcome may already be known afterwards.
func (w *Watch) Add(s *Suspicion) {
	dir := w.watched(s.LogDir)
	dir.refresh()
	switch {
	case !s.Shows(dir.now):
		s.outcome = Gone
	case s.IsProved, w.confirmed[s.Fault]: // a deeper check may find a fault again
		s.outcome = Confirmed
	case w.hasWaited, !dir.mayWriteCheckpoint():
		s.outcome = Unconfirmed
	default:
		s.first = dir.checkpoints
		s.last = dir.checkpoints
		w.pending = append(w.pending, s)
	}
}

func (w *Watch) watched(d *logdir.Dir) *watchedDir {
	if w.logDirs == nil {
		w.logDirs = make(map[string]*watchedDir)
		w.confirmed = make(map[Fault]bool)
	}
	if w.logDirs[d.Path] == nil {
		w.logDirs[d.Path] = newWatchedDir(d)
	}
	return w.logDirs[d.Path]
}

// Poll tests the pending suspicions again if their broker has written a new checkpoint. It doesn't wait.
func (w *Watch) Poll() {
	if len(w.pending) == 0 {
		return
	}
	for _, dir := range w.logDirs {
		dir.refresh()
	}
	for _, s := range w.pending {
		s.outcome = w.retest(s)
	}
	w.pending = slices.DeleteFunc(w.pending, func(s *Suspicion) bool { return s.outcome != Pending })
}

func (w *Watch) retest(s *Suspicion) Outcome {
	dir := w.logDirs[s.LogDir.Path]
	if !dir.mayWriteCheckpoint() {
		return w.giveUp(s)
	}
	if dir.checkpoints == s.last {
		return Pending
	}
	s.last = dir.checkpoints
	if !s.Shows(dir.now) {
		return Gone
	}
	if s.last-s.first < checkpointsToAwait {
		return Pending
	}
	w.confirmed[s.Fault] = true
	return Confirmed
}

// giveUp looks at the files for the last time, because a fault can also go away without a new checkpoint.
func (w *Watch) giveUp(s *Suspicion) Outcome {
	if !s.Shows(w.logDirs[s.LogDir.Path].now) {
		return Gone
	}
	return Unconfirmed
}

// Wait returns when no suspicion is pending. It gives up after logdir.Patience, or when ctx ends. It calls polled
// whenever outcomes may have changed, and polled may add further suspicions. A run only waits once.
func (w *Watch) Wait(ctx context.Context, observer progress.Observer, polled func()) {
	if len(w.pending) == 0 {
		return
	}
	if ctx.Err() == nil {
		observer.BeginWait(Subjects(w.pending), logdir.Patience)
	}
	logdir.PollUntil(ctx, func() bool {
		w.Poll()
		polled()
		return len(w.pending) == 0
	})
	for _, s := range w.pending {
		s.outcome = Unconfirmed
		if ctx.Err() == nil {
			s.outcome = w.giveUp(s)
		}
	}
	w.pending = nil
	w.hasWaited = true
}

// Subjects returns the names of the partitions that some suspicions are about, sorted and each once.
func Subjects(suspicions []*Suspicion) (names []string) {
	for _, s := range suspicions {
		names = append(names, s.Subject)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
