package latest

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/check/intact"
	"github.com/kafsck/kafsck/recordbatch"
)

// mostKeys is a variable for tests.
var mostKeys = MostKeys

// Needed counts, for each of the candidates, the keys whose state it would change if it joined the log. These have their
// latest committed record in it, which is either a value, or a tombstone for a value that the log still has. Compaction only
// removes such a value together with an expired tombstone, and never such a tombstone.
//
// logs are the segments and the candidates, sorted by base offset. If candidates share a record, it counts for the last of them.
// A candidate has no count if only its damaged bytes may be needed. All counts are unknown after an error, for example because
// there are too many keys for the memory.
func Needed(ctx context.Context, logs, candidates []*intact.Log) (map[*intact.Log]int64, error) {
	s := search{
		// The tracker asks for the note of a record that replaces another, which stays as it is.
		keys:         NewTracker(func(_, later Write[origin]) origin { return later.Note }),
		candidates:   candidates,
		isPartlyRead: make(map[*intact.Log]bool),
	}
	s.decoder.Within(ctx)
	for _, log := range logs {
		if err := s.follow(ctx, log); err != nil {
			return nil, err
		}
	}
	return s.count(ctx, logs)
}

// origin is the note for a record of a candidate.
type origin struct {
	candidate   *intact.Log
	isTombstone bool
}

// search follows the keys of the candidates through a log.
type search struct {
	candidates []*intact.Log
	keys       *Tracker[origin]
	decoder    recordbatch.Decoder
	// isPartlyRead has the logs with bytes that were left out.
	isPartlyRead map[*intact.Log]bool
}

func (s *search) follow(ctx context.Context, log *intact.Log) error {
	isCandidate := slices.Contains(s.candidates, log)
	if !isCandidate && s.keys.Size() == 0 { // it has nothing to replace
		return nil
	}
	return s.eachRecord(ctx, log, func(b *recordbatch.Batch, r *recordbatch.Record) {
		w := Write[origin]{Offset: r.Offset}
		if isCandidate {
			w.Note = origin{candidate: log, isTombstone: !r.HasValue}
		}
		s.keys.Add(b, KeyOf(r), w)
	})
}

// count reads the segments a second time if some of the latest records are tombstones, to find the values that they delete.
func (s *search) count(ctx context.Context, logs []*intact.Log) (map[*intact.Log]int64, error) {
	counts := make(map[*intact.Log]int64)
	for _, log := range s.candidates {
		if !s.isPartlyRead[log] {
			counts[log] = 0
		}
	}
	tombstones := make(map[Key]Write[origin])
	for k, w := range s.keys.Latest() {
		if w.Note.isTombstone {
			tombstones[k] = w
		} else if w.HasNote() {
			counts[w.Note.candidate]++
		}
	}
	for _, log := range logs {
		if len(tombstones) == 0 || slices.Contains(s.candidates, log) {
			continue
		}
		err := s.eachRecord(ctx, log, func(_ *recordbatch.Batch, r *recordbatch.Record) {
			if tombstone, found := tombstones[KeyOf(r)]; found && r.HasValue && r.Offset < tombstone.Offset {
				counts[tombstone.Note.candidate]++
				delete(tombstones, KeyOf(r))
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return counts, ctx.Err()
}

// eachRecord visits the intact records that have a key, and passes the markers to the tracker.
func (s *search) eachRecord(ctx context.Context, log *intact.Log, visit func(*recordbatch.Batch, *recordbatch.Record)) error {
	options := intact.Options{Heal: true, MayBeCompacted: true}
	options.OnLeft = func(*intact.Left) { s.isPartlyRead[log] = true }
	for e, err := range intact.Read(ctx, []*intact.Log{log}, options) {
		if err != nil {
			return err
		}
		b := &e.Batch
		if b.IsControl() {
			s.keys.End(b.ProducerID, Commits(b, &s.decoder))
			continue
		}
		for r, err := range s.decoder.Records(b) {
			if err != nil {
				return err
			}
			if r.HasKey {
				visit(b, r)
			}
		}
		if s.keys.Size() > mostKeys {
			return ErrTooManyKeys
		}
	}
	return nil
}
