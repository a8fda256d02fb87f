package intact

import (
	"cmp"
	"context"
	"iter"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
)

// Options say how hard a Reader tries to recover damaged batches. With the zero value, it only
// returns undamaged ones.
type Options struct {
	// Heal corrects damaged batches and their base offsets, if the result can be proved.
	Heal bool
	// CountHealable counts the batches that healing would recover. It only has an effect without Heal.
	CountHealable bool
	// Rescue lets healing build a new batch from the intact records of a damaged batch.
	Rescue bool
	// Unproved also yields damaged batches whose records can all be read, although no checksum confirms them.
	Unproved bool

	// MayBeCompacted means that gaps in the offsets are normal, even if no batch shows signs of
	// compaction.
	MayBeCompacted bool
	// With an Assessor, the end of a log is no loss if sanity-check passes it. A repair leaves it nil, because it must
	// also account for the bytes that recovery removes.
	Assessor logcheck.Assessor
	// LookAhead reads the headers of each log before its batches, to find overlaps that are longer than the window.
	LookAhead bool
	// From lets the Reader skip the batches before this offset. It may still return some of them.
	From int64
	// FromPosition makes the Reader begin at a known batch. It is for reading a single log.
	FromPosition int64
	// OnLeft, if not nil, is called for each range that is left out, before the batches after it
	// are returned.
	OnLeft func(*Left)
	// OnMisfit, if not nil, also gets each batch with a right checksum that is left out, unless it is a Duplicate. The
	// entry is only valid during the call.
	OnMisfit func(*Entry)
}

// Read yields the usable batches in offset order. Each is only valid until the next one is yielded.
// logs can be any subset of one replica's segments. If some bytes could not be read, that error is
// yielded last.
func Read(ctx context.Context, logs []*Log, o Options) iter.Seq2[*Entry, error] {
	return func(yield func(*Entry, error) bool) {
		r := NewReader(ctx, logs, o)
		defer r.Close()
		for {
			e, err := r.Next()
			if e == nil {
				if err = cmp.Or(err, r.Failure()); err != nil {
					yield(nil, err)
				}
				return
			}
			more := yield(e, nil)
			e.Release()
			if !more {
				return
			}
		}
	}
}
