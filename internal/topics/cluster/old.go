package cluster

import (
	"context"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// Load is Read on the plain disk. It goes with its last caller.
func Load(ctx context.Context, path string, last int64, finding func(finding.Finding)) (*Result, error) {
	target, err := logdir.Open(path)
	if err != nil {
		return nil, err
	}
	return Read(ctx, target, last, finding)
}
