// Package outcome turns the result of a run into its exit code, by one rule for all commands.
//
// Each part of a run, such as a finding, a skipped file or the answer of status, has an Outcome. The outcomes are
// ordered, so that of the whole run is the max of its parts.
package outcome

import (
	"encoding/json"
	"errors"
)

// Outcome is what a result means for a script.
type Outcome uint8

// The outcomes, from the best to the worst.
const (
	// Fine means that nothing is wrong and nothing is unknown, apart from warnings that cost no records.
	Fine Outcome = iota
	// NotFound means that what the user has asked for doesn't exist.
	NotFound
	// Incomplete means that kafsck lacks a file or a fact, so that records may be missing, or the result is incomplete.
	// Damage outranks it, because what is lacking is usually a part of that damage.
	Incomplete
	// Damage means that something must be repaired or decided.
	Damage
	// Failed means that kafsck could not read or do something. It outranks Damage, because the run may have missed more.
	Failed
	// Misuse means that the command line is wrong.
	Misuse
	// Interrupted means Ctrl-C or SIGTERM.
	Interrupted
)

var exitCodes = [...]int{Fine: 0, NotFound: 4, Incomplete: 1, Damage: 3, Failed: 1, Misuse: 2, Interrupted: 130}

// ExitCode returns the code with which the process ends, and which JSON repeats in its "exit" fields.
func (o Outcome) ExitCode() int { return exitCodes[o] }

// If returns o if a condition holds, and otherwise Fine.
func (o Outcome) If(holds bool) Outcome {
	if holds {
		return o
	}
	return Fine
}

// OfExitCode returns the worst outcome that has an exit code, such as one that a bundle has stored. An unknown code is Failed.
func OfExitCode(code int) Outcome {
	for o := len(exitCodes) - 1; o >= 0; o-- {
		if exitCodes[o] == code {
			return Outcome(o)
		}
	}
	return Failed
}

// MarshalJSON writes the exit code.
func (o Outcome) MarshalJSON() ([]byte, error) { return json.Marshal(o.ExitCode()) }

// UnmarshalJSON reads an exit code, as OfExitCode does.
func (o *Outcome) UnmarshalJSON(data []byte) error {
	var code int
	err := json.Unmarshal(data, &code)
	*o = OfExitCode(code)
	return err
}

// Mark returns an error with this outcome.
func (o Outcome) Mark(err error) error { return markedError{err, o} }

type markedError struct {
	error
	outcome Outcome
}

func (e markedError) Outcome() Outcome { return e.outcome }

// OfError returns the outcome of an error that has its own, such as a decision that the user must make. Any other has the usual one.
func OfError(err error, usual Outcome) Outcome {
	var rated interface{ Outcome() Outcome }
	if errors.As(err, &rated) {
		return rated.Outcome()
	}
	return usual
}
