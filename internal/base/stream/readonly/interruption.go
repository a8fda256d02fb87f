package readonly

import (
	"context"
	"errors"
)

// IsInterruption reports whether a read failed because the run has ended, and not because of the disk.
func IsInterruption(err error) bool {
	return errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}
