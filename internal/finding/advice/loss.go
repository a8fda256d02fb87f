package advice

import (
	"fmt"
	"slices"
	"testing"
)

// This file makes every flag that gives up records or ends a transaction, and checks a step that has one before it is handed over.

// Loss is what a command gives up. The words of its flag carry it, so that it stays with them when commands are combined. A flag
// that the operator has typed is repeated as plain words, and so carries none.
type Loss struct {
	Kind LossKind
	// Partition is a name, or a pattern.
	Partition string
	// FirstOffset identifies the transaction, unless the Kind is OfMissingRecords.
	FirstOffset int64
}

// LossKind says how a command gives up records.
type LossKind uint8

// The kinds of loss. Either marker takes an offset of the log, whose record another copy may have.
const (
	OfMissingRecords LossKind = iota + 1
	ByAbort
	ByCommit
)

// AcceptLoss returns the flag of kafsck repair that gives up the missing records of a partition.
func AcceptLoss(partition string) Command {
	return Run().Flag("--accept-loss", partition).givingUp(Loss{Kind: OfMissingRecords, Partition: partition})
}

// Abort returns the flag of kafsck repair that aborts a transaction.
func Abort(partition string, firstOffset int64) Command {
	return outcomeFlag("--abort", Loss{ByAbort, partition, firstOffset})
}

// Commit returns the flag of kafsck repair that commits a transaction.
func Commit(partition string, firstOffset int64) Command {
	return outcomeFlag("--commit", Loss{ByCommit, partition, firstOffset})
}

func outcomeFlag(name string, loss Loss) Command {
	return Run().Flag(name, fmt.Sprintf("%s:%d", loss.Partition, loss.FirstOffset)).givingUp(loss)
}

func (c Command) givingUp(loss Loss) Command {
	words := slices.Clone(c)
	for i := range words {
		words[i].givesUp = loss
	}
	return words
}

// GivesUp returns what the commands of a step give up, without those of its alternatives.
func (s Step) GivesUp() (losses []Loss) {
	for _, command := range s.Commands {
		for _, word := range command {
			if word.givesUp != (Loss{}) {
				losses = append(losses, word.givesUp)
			}
		}
	}
	return slices.Compact(losses)
}

// GivesUpAny reports whether the commands of a step have a loss of some kind.
func (s Step) GivesUpAny(kind LossKind) bool {
	return slices.ContainsFunc(s.GivesUp(), func(loss Loss) bool { return loss.Kind == kind })
}

// Gate enforces that no next step gives up records of which a copy is unread. Such a command may only be an alternative, under a
// condition that names the copy.
type Gate struct {
	// IsUnread reports whether a copy that wasn't read could prevent a loss.
	IsUnread func(Loss) bool
	// WithoutFlag are the losses of any repair that a step applies.
	WithoutFlag []Loss
}

// failsLoudly makes every test guard each step that it reaches.
var failsLoudly = testing.Testing()

// HandOver withholds those of some next steps that break the rule. That is a bug in the code that chose them, so it panics in a test.
func (g Gate) HandOver(steps ...*Step) {
	for _, step := range steps {
		losses := step.GivesUp()
		if step.Repairs() {
			losses = append(losses, g.WithoutFlag...)
		}
		i := slices.IndexFunc(losses, g.IsUnread)
		if i < 0 {
			continue
		}
		if failsLoudly {
			panic(fmt.Sprintf("a next step gives up records of %s, although a copy is unread: %s", losses[i].Partition, step.Line()))
		}
		*step = Step{
			Why:         "kafsck has withheld its next step, which would give up records of " + losses[i].Partition + " although a copy is unread. Please report this as a bug",
			Instruction: "check again with the log dirs of all brokers, or run kafsck repair without --apply to see your choices",
		}
	}
}
