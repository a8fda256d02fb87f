// Package progress lets the code that reads files say how far it has come, without knowing who shows that.
package progress

import (
	"iter"
	"time"
)

// Phase is one part of a run.
type Phase struct {
	// Doing names the work, such as "checking".
	Doing string
	// Partitions is how many partitions the phase goes through, or 0 if it doesn't count them.
	Partitions int
	// Bytes is about how much it reads, or 0 if that is unknown.
	Bytes int64
}

// HiddenLock describes a log dir whose mount doesn't show the locks of other machines.
type HiddenLock struct {
	LogDir string
	// MountOption is the cause, such as "nobrl".
	MountOption string
	// SignOfLife is a file that the log dir's broker has changed during the watch, or "".
	SignOfLife string
}

// Observer follows a run. Several goroutines may call it.
type Observer interface {
	// BeginPhase ends the previous phase. The zero Phase stands for work without a name.
	BeginPhase(Phase)
	// PartitionDone counts a partition of the current phase.
	PartitionDone()
	// MoreToRead adds to the estimate of the bytes, if there is one.
	MoreToRead(bytes int64)
	// BeginWait announces that the run waits for a broker's checkpoints, to confirm what it suspects of some partitions.
	BeginWait(partitions []string, limit time.Duration)
	// Unconfirmed names the partitions whose loss of records the broker has neither confirmed nor refuted.
	Unconfirmed(partitions []string)
	// BeginWatch announces that the run watches log dirs for signs of a running broker.
	BeginWatch(locks []HiddenLock, limit time.Duration)
	// EndWatch says what the watch has found. It isn't called after an interrupt.
	EndWatch(locks []HiddenLock)
}

// Nobody is the Observer of a run that shows no progress.
type Nobody struct{}

// BeginPhase does nothing.
func (Nobody) BeginPhase(Phase) {}

// PartitionDone does nothing.
func (Nobody) PartitionDone() {}

// MoreToRead does nothing.
func (Nobody) MoreToRead(int64) {}

// BeginWait does nothing.
func (Nobody) BeginWait([]string, time.Duration) {}

// Unconfirmed does nothing.
func (Nobody) Unconfirmed([]string) {}

// BeginWatch does nothing.
func (Nobody) BeginWatch([]HiddenLock, time.Duration) {}

// EndWatch does nothing.
func (Nobody) EndWatch([]HiddenLock) {}

// Over yields the partitions of a phase with their numbers, and counts each one when the loop is done with it.
func Over[P any](o Observer, doing string, partitions []P) iter.Seq2[int, P] {
	return func(yield func(int, P) bool) {
		o.BeginPhase(Phase{Doing: doing, Partitions: len(partitions)})
		defer o.BeginPhase(Phase{})
		for i, p := range partitions {
			if !yield(i, p) {
				return
			}
			o.PartitionDone()
		}
	}
}
