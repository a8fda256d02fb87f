package status

import (
	"errors"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// AfterFailedPaths returns the next step if none of the user's paths could be opened. Only an empty directory
// and the deleted log dir of a running broker have one; for other failures it is the zero Step.
func AfterFailedPaths(s *store.Store) advice.Step {
	if step := triage.ForDeletedLog(s, nil, nil); !step.IsZero() {
		return step
	}
	for _, err := range s.PathErrors() {
		if failed, ok := errors.AsType[*store.PathError](err); ok && errors.Is(err, logdir.ErrEmpty) {
			return triage.Next(s, []*finding.Finding{new(finding.At(finding.DirEmpty, failed.Path))})
		}
	}
	return advice.Step{}
}
