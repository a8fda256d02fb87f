package intact

import (
	"cmp"
	"context"
	"iter"
)

// Options say how far a reading goes to get batches out of damage. The zero value reads
// only undamaged ones.
type Options struct {
	// Heal corrects damaged batches and their base offsets, if the result can be proved.
	Heal bool
	// CountHealable counts what Heal would recover, if that isn't set.
	CountHealable bool
	// Rescue lets healing make a batch of the intact records of a damaged one.
	Rescue bool
	// Unproved also yields damaged batches whose records can all be read.
	Unproved bool

	// MayBeCompacted means that a gap is nothing unusual, even if no batch shows a cleaner.
	MayBeCompacted bool
	// From allows to skip what is before this offset. Some earlier batches may come.
	From int64
	// OnLeft, if not nil, gets each range that doesn't count, before the batches after it.
	OnLeft func(*Left)
}

// Read yields the batches that count, by rising offsets. Each is valid until the next one.
// The logs may be any of one replica's, such as a single segment. If some bytes could not be
// read, that error comes last.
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
			if e.Release(); !more {
				return
			}
		}
	}
}
