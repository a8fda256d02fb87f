package aged_test

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

// forgetFrom takes the leader epochs of a replica, and its records from a position in its nth segment on.
func forgetFrom(r *aged.Replica, nth, position int) {
	r.Remove(raw.Epochs)
	for _, log := range raw.Files(r.Path, ".log")[nth:] {
		r.Garble(fmt.Sprint(raw.BaseOf(log), ".log"), position, 1<<30)
		position = 0
	}
}
