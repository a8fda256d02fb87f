package triage

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/base/text"
)

// OpenBaseline reads a baseline: the findings in the NDJSON output of earlier runs, by which a new run tells
// known findings from new ones. The files may be in any encoding that a shell or an editor has given them. The
// path "-" means stdin. It returns nil for no files.
func OpenBaseline(ctx context.Context, paths []string, stdin io.Reader) (*Baseline, error) {
	if len(paths) == 0 {
		return nil, nil
	}
	b := newBaseline()
	for _, path := range paths {
		f, err := limit.Baseline.Input(ctx, path, stdin)
		if err != nil {
			return nil, fmt.Errorf("baseline: %w", err)
		}
		if err := errors.Join(b.read(text.Decode(f)), f.Close()); err != nil {
			return nil, fmt.Errorf("baseline %s: %w", path, err)
		}
	}
	return b, nil
}
