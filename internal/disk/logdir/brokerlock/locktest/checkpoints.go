package locktest

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
)

// Checkpoints plays the part of a broker that replaces replication-offset-checkpoint every five seconds. Its time only
// passes while kafsck sleeps, and takes no real time.
type Checkpoints struct {
	LogDirs []string
	// Limit is how many checkpoints the broker writes before it hangs. 0 means that it never does.
	Limit int
	// Before, if not nil, is called before each checkpoint with its number, from 1. It may change any file.
	Before func(n int)
	// Slept is how long kafsck has slept so far.
	Slept time.Duration
}

// Context returns ctx with a clock that drives the broker.
func (c *Checkpoints) Context(ctx context.Context, t testing.TB) context.Context {
	const interval = 5 * time.Second // the default of replica.high.watermark.checkpoint.interval.ms
	written := 0
	return clock.WithSleep(ctx, func(d time.Duration) {
		c.Slept += d
		isDue := c.Slept >= time.Duration(written+1)*interval
		if !isDue || c.Limit > 0 && written == c.Limit {
			return
		}
		written++
		if c.Before != nil {
			c.Before(written)
		}
		for _, logDir := range c.LogDirs {
			if err := replace(filepath.Join(logDir, "replication-offset-checkpoint")); err != nil {
				t.Error(err)
			}
		}
	})
}

// replace puts a new file with the same content in the place of one.
func replace(path string) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := os.WriteFile(path+".tmp", content, 0o644); err != nil {
		return err
	}
	return os.Rename(path+".tmp", path)
}
