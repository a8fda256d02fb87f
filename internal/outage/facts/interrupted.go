package facts

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/finding"
)

// InterruptedError is returned if a check is cancelled before it has read all log dirs. Its Report has the
// problems that were found until then, so that they can still be printed.
type InterruptedError struct {
	Report *Report
	cause  error
}

func (e *InterruptedError) Error() string { return e.cause.Error() }
func (e *InterruptedError) Unwrap() error { return e.cause }

// Interrupted returns an *InterruptedError with the facts that were found so far.
func Interrupted(soFar *Report, cause error) error { return &InterruptedError{soFar, cause} }

// addUnfinished adds the worst problem of u, a partition whose check was interrupted. u only has the findings
// for the part that was read, and what broker startup does about them is unknown.
func (s *Report) addUnfinished(u *checks.Surveyed) {
	var problems []*Problem
	for _, f := range u.Findings {
		if finding.IsProblem(f) {
			problems = append(problems, NewProblem(f))
		}
	}
	if len(problems) > 0 {
		// Compare sorts the worse problem first.
		worst := slices.MinFunc(problems, Compare)
		worst.Partition, worst.Path = filepath.Base(u.Path), u.Path
		s.Add(worst)
	}
}
