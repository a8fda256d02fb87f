package triage

import "github.com/kafsck/kafsck/internal/finding/advice"

// This file has the steps that show findings which the flags of sanity-check have kept off the screen.

// ShowHiddenErrors returns the step for errors that the flags have hidden, or the zero Step if there are none.
func (t Tally) ShowHiddenErrors() advice.Step {
	if t.HiddenErrors == 0 {
		return advice.Step{}
	}
	return advice.Do("to see the hidden errors, run this command without --only and --ignore")
}

// AfterTable returns the step below a table, which only counts the findings. hasFaults means that it counts errors or warnings.
// The output ends with one step, so the advice to show hidden errors then gives way.
func (t Tally) AfterTable(hasFaults bool) advice.Step {
	if hasFaults {
		return advice.Do("to see each finding and what to do, run this command without --format table")
	}
	return t.ShowHiddenErrors()
}
