package deletedlogs

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// This file has the rounds of a rescue. In a container, the rescue is killed when the broker exits, so it must notice the
// broker's last writes quickly. A broker stops acknowledging records about a second before it exits.

const (
	// pause is the time between two rounds.
	pause = 20 * time.Millisecond
	// roundsPerScan is how often a round also lists the broker's files, checks idle copies, and repeats what has failed.
	roundsPerScan = 25
	// roundsUntilRelease is how long a closed log stays open here. Syncing its copy at once would delay the other logs
	// during a shutdown, and never closing it would keep retention from freeing its space.
	roundsUntilRelease = 1500
)

// Observer is told what the operator must know while a rescue runs.
type Observer interface {
	// Copied means that a log has a new copy, which is up to date.
	Copied(Log)
	// Failed means that a log's copy is incomplete.
	Failed(Log, error)
	// MayStop means that all copies are up to date, so that the operator should stop the broker now. It is called again if
	// there are new copies, and after a failure has been overcome.
	MayStop(*Result)
	// NeedsConsumer takes the place of MayStop, and revokes it, if some logs are unreadable.
	NeedsConsumer(*Result)
	// MustWait revokes MayStop after a failure. If the broker has exited, only this program still has the logs.
	MustWait(brokerHasExited bool)
}

// Apply copies the deleted logs, and keeps the copies up to date until the broker has exited. Copies that can't go into
// their places go into the directory output. If no deleted log is open, it returns at once.
func Apply(ctx context.Context, o Options, output string, observer Observer) (*Result, error) {
	r, err := newRescue(o)
	if err != nil {
		return nil, err
	}
	return r.apply(ctx, output, observer)
}

func (r *rescue) apply(ctx context.Context, output string, observer Observer) (*Result, error) {
	defer r.close()
	err := r.openDeleted()
	if err == nil && len(r.logs) > 0 {
		r.output, err = place.OpenLiveOutput(output, existing(r.given), r.logs[0].source.File)
	}
	switch {
	case errors.Is(err, place.ErrBusy):
		return nil, errOfBusyOutput(output)
	case err != nil:
		return nil, fmt.Errorf("%w. Nothing was saved yet. %s. %s", r.withLimitHint(err), keepRunning, useConsumer)
	case len(r.logs) == 0:
		return r.withoutDeletedLogs(true /* applied */), errOfUnreadable(r.unreadable)
	}
	run := &rounds{rescue: r, observer: observer}
	for number := 0; ; number++ {
		if isOver, err := run.round(ctx, number); isOver {
			return r.result(), err
		}
		if err := clock.Sleep(ctx, pause); err == nil {
			continue
		}
		if !r.broker.HasExited() {
			return r.result(), run.interrupt(ctx.Err())
		}
		// Another run couldn't continue this one, so the operator must insist: a second signal kills the process.
		ctx = context.WithoutCancel(ctx)
		run.told = keepBrokerRunning // repeat the warning, if a log is still unsaved
	}
}

// errOfBusyOutput says what to do if another run uses the output directory, as the same command does after its terminal was
// lost. Whether that rescue has caught up was only on its screen, so a second one has to tell.
func errOfBusyOutput(output string) error {
	who := "another kafsck, perhaps an earlier rescue, is using " + output
	for _, holder := range brokerlock.FlockHolders(output) {
		if open, err := logdir.ListOpenLogs(holder); err == nil && len(open.Deleted) > 0 {
			who = fmt.Sprintf("an earlier rescue (process %d) is still running with %s, and only ends when the broker exits", holder.PID, output)
		}
	}
	return fmt.Errorf("%s. Leave it running. If you no longer see its output, keep the broker running too, and repeat this command with "+
		"another --keep-in directory. That is safe, and tells you when to stop the broker", who)
}

func (r *rescue) withLimitHint(err error) error {
	const filesPerLog, otherFiles = 2, 100
	if errors.Is(err, syscall.EMFILE) {
		return fmt.Errorf("%w; raise ulimit -n to at least %d", err, filesPerLog*len(r.open.Deleted)+otherFiles)
	}
	return err
}

func (r *rescue) result() *Result {
	result := &Result{PID: r.broker.PID, Applied: true, Logs: slices.Clone(r.finished), Unreadable: slices.Clone(r.unreadable)}
	for _, log := range r.logs {
		if log.failure == nil && log.Copy != "" {
			result.Logs = append(result.Logs, log.Log)
		}
	}
	if r.hasKeptIndexes {
		result.KeptIndexes = filepath.Join(r.output.Path, removedIndexes)
	}
	result.Next = r.stepAfterExit(result.Logs)
	return result
}

// instruction is the last thing that the operator was told to do.
type instruction int

const (
	nothingYet instruction = iota
	stopBroker
	copyWithConsumer
	keepBrokerRunning
	keepRescueRunning
)

// rounds is a rescue that is being carried out.
type rounds struct {
	*rescue
	observer  Observer
	told      instruction
	hasExited bool
	// toldUnreadable is how many of the unreadable logs the operator knows.
	toldUnreadable int
	// scanFailure is the reason why the last listing may have missed deleted logs, or nil.
	scanFailure error
}

// round brings all copies up to date, and tells the operator what follows from that.
func (r *rounds) round(ctx context.Context, number int) (isOver bool, err error) {
	// The exit is noticed before the copying, so that the last round sees the broker's last write.
	exitsNow := !r.hasExited && r.broker.HasExited()
	if exitsNow {
		r.hasExited = true
		r.scanFailure = nil
		r.room.release()
	}
	isThorough := exitsNow || number%roundsPerScan == 0
	if isThorough && number > 0 && !r.hasExited {
		r.scan()
	}
	var closed []*followedLog
	for _, log := range slices.Clone(r.logs) { // follow may drop a log
		switch hasCaughtUp := r.follow(ctx, log, isThorough); {
		case hasCaughtUp && log.idleRounds > 0:
			closed = append(closed, log)
		case hasCaughtUp:
			log.failure = nil
		}
	}
	for _, log := range closed { // the last records of all logs come first
		r.setFailure(log, r.removeIndex(ctx, log))
	}
	if ctx.Err() != nil {
		return false, nil // the pause that follows handles the interrupt
	}
	hasNewCopies := r.completeNewCopies(ctx)
	if isThorough {
		r.releaseClosed(ctx)
	}
	return r.instruct(hasNewCopies)
}

// scan finds the logs that were deleted since the last listing.
func (r *rounds) scan() {
	open, err := r.open.Relist()
	if err == nil {
		r.open = open
		err = r.openDeleted()
	}
	if err != nil && r.broker.HasExited() {
		return
	}
	if err != nil && r.scanFailure == nil {
		r.observer.Failed(Log{}, r.withLimitHint(err))
	}
	r.scanFailure = err
}

// follow brings one copy up to date, if that is due.
func (r *rounds) follow(ctx context.Context, log *followedLog, isThorough bool) (hasCaughtUp bool) {
	if log.idleRounds > 0 || !log.source.IsOpen() {
		log.idleRounds++
	}
	isJustClosed := log.idleRounds == 1
	mayHaveChanged := isJustClosed || log.hasNews()
	isDue := isThorough || mayHaveChanged && log.failure == nil
	if !isDue || ctx.Err() != nil {
		return false
	}
	err := r.catchUp(ctx, log)
	if err == nil {
		err = r.verify(ctx, log)
	}
	if ctx.Err() != nil {
		return false
	}
	if r.open.Uses(log.source.Place) {
		log.wasPlaceInUse = true
	}
	if err != nil {
		if !r.dropIfGone(log) {
			r.setFailure(log, err)
		}
		return false
	}
	if !log.isReported {
		log.isReported = true
		r.observer.Copied(log.Log)
	}
	return true
}

func (r *rounds) setFailure(log *followedLog, err error) {
	if err != nil && log.failure == nil {
		r.observer.Failed(log.Log, r.withLimitHint(err))
	}
	log.failure = err
}

// completeNewCopies makes the copies that have just caught up safe against a restart. It reports whether there were any.
func (r *rounds) completeNewCopies(ctx context.Context) bool {
	fresh := r.selectLogs(func(log *followedLog) bool { return log.failure == nil && !log.isDurable })
	if len(fresh) == 0 {
		return false
	}
	for _, log := range fresh {
		log.Supersedes = r.supersedesPlace(ctx, log)
	}
	r.restoreTopicIDs(ctx, fresh)
	r.sync(ctx, fresh)
	return true
}

// releaseClosed finishes the logs that the broker no longer writes.
func (r *rounds) releaseClosed(ctx context.Context) {
	isFinished := func(log *followedLog) bool {
		isSaved := log.failure == nil && log.isDurable
		hasStoppedGrowing := r.hasExited || log.idleRounds >= roundsUntilRelease
		return isSaved && hasStoppedGrowing
	}
	r.sync(ctx, r.selectLogs(isFinished))
	for _, log := range r.selectLogs(isFinished) {
		log.Supersedes = r.supersedesPlace(ctx, log)
		log.close()
		r.finished = append(r.finished, log.Log)
		if r.byDescriptor[log.source.Descriptor] == log { // another file may get the same descriptor and inode
			delete(r.byDescriptor, log.source.Descriptor)
		}
	}
	r.logs = slices.DeleteFunc(r.logs, isFinished)
}

func (r *rounds) selectLogs(wanted func(*followedLog) bool) (logs []*followedLog) {
	for _, log := range r.logs {
		if wanted(log) {
			logs = append(logs, log)
		}
	}
	return logs
}

// sync makes copies durable. Some file systems only report a full disk now, so an error counts as a failed write.
func (r *rounds) sync(ctx context.Context, logs []*followedLog) {
	const atOnce = 16 // a file system commits the syncs that wait together
	failures := make([]error, len(logs))
	var workers sync.WaitGroup
	for worker := range atOnce {
		workers.Go(func() {
			for i := worker; i < len(logs); i += atOnce {
				failures[i] = syncCopy(logs[i].copy)
			}
		})
	}
	workers.Wait()
	for i, log := range logs {
		log.isDurable = failures[i] == nil
		if failures[i] != nil {
			r.setFailure(log, r.leavePlace(ctx, log, failures[i]))
		}
	}
}

// syncCopy also syncs the directories above a copy, which may be new. Retention may have removed them again.
func syncCopy(file *place.GrowingFile) error {
	err := file.Sync()
	for dir := file.Name; err == nil && dir != "."; {
		dir = filepath.Dir(dir)
		if err = file.Dir.SyncNames(dir); errors.Is(err, syscall.ENOENT) {
			err = nil
		}
	}
	return err
}

// instruct tells the operator what to do, unless they know that already.
func (r *rounds) instruct(hasNewCopies bool) (isOver bool, err error) {
	failed := r.selectLogs(func(log *followedLog) bool { return log.failure != nil })
	isBehind := slices.ContainsFunc(r.logs, func(log *followedLog) bool { return !log.isDurable })
	switch hasFailed := len(failed) > 0 || r.scanFailure != nil; {
	case !r.hasExited && r.broker.HasExited(): // it has exited during this round, so another one must follow
	case hasFailed && r.hasExited:
		r.tell(keepRescueRunning)
	case hasFailed && r.told == nothingYet:
		return true, fmt.Errorf("%s couldn't be saved. Don't stop the broker. Remove the cause or name another disk with --keep-in, and run this command again. %s",
			text.Count(len(failed), "deleted log"), useConsumer)
	case hasFailed: // the broker may be shutting down already, so the other logs must still be followed
		r.tell(keepBrokerRunning)
	case r.hasExited:
		return len(r.logs) == 0, nil
	case isBehind: // a copy has just been moved to the output directory
	case len(r.unreadable) > 0 && len(r.logs)+len(r.finished) == 0:
		return true, errOfUnreadable(r.unreadable)
	case len(r.unreadable) > 0:
		if r.told != copyWithConsumer || r.toldUnreadable < len(r.unreadable) {
			r.told = copyWithConsumer
			r.toldUnreadable = len(r.unreadable)
			r.observer.NeedsConsumer(r.result())
		}
	case hasNewCopies || r.told != stopBroker:
		r.told = stopBroker
		r.observer.MayStop(r.result())
	}
	return false, nil
}

func (r *rounds) tell(what instruction) {
	if r.told != what {
		r.told = what
		r.observer.MustWait(what == keepRescueRunning)
	}
}

// interrupt makes what was copied durable, so that another run can continue it.
func (r *rounds) interrupt(cause error) error {
	for _, log := range r.logs {
		if log.copy != nil {
			cause = errors.Join(cause, syncCopy(log.copy))
		}
	}
	return cause
}
