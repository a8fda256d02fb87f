package replay

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"hash/maphash"
	"slices"

	"github.com/kafsck/kafsck/recordbatch"
)

// This file checks that every key of a compacted partition has its latest value in the repaired log
// (the result), or stays deleted. The result is compared with the inputs: the replica before the
// repair, the other replicas and any backups. Records from k.horizon on are exempt, because the
// broker will fetch them. A key is suspect if the logs differ about its last record, or if that record is
// a tombstone below the cleaner offset. k.lastGap is the last offset at which no log has a record, so an
// expired tombstone can't have been later. Offsets are "given up" if the repair plan names them as lost, and a
// damaged batch is "healed" if it can be corrected so that its checksum matches.
//
// The difficulty is that a log may lack a record for a good reason: a later tombstone deleted the key, and has
// itself expired since. So if an undamaged input lacks a value, the key may have been deleted. k.result and
// k.before are the replica after and before the repair. A Refusal rejects the result, and its Witness is the
// copy that proves it wrong. Its kinds are KeyLost (a key lacks its latest value), KeyBack (a deleted key has a
// value again) and TombstoneSkipped (the cleaner would drop a tombstone without applying it).

// room limits the memory for keys.
type room struct {
	suspects  int // the number of key hashes
	histories int // the number of keyHistory values
	// pile is how many records of the scratch file are processed at a time, so that their histories
	// fit into the CPU cache.
	pile int
}

// defaultRoom is about 100 MiB.
var defaultRoom = room{suspects: 1 << 21, histories: 1 << 18, pile: 1 << 13}

// ErrTooManyKeys means that all other checks have passed, but checking the keys needs
// Repair.Scratch.
var ErrTooManyKeys = errors.New("the keys to check don't fit into memory")

// record is a committed record with a key, and the logs that have it.
type record struct {
	offset     int64
	key, value uint64 // hashes
	// holders are the logs that have it, and don't abort it.
	holders                  set
	tombstone, transactional bool
}

// keyHistory holds the last records of a key.
type keyHistory struct {
	latest record // in any log
	// mine is the last record in the result, and before is the last one in the replica before the
	// repair. If there is no such record, its holders are empty.
	mine, before record
	// awaitsFetch means that the key has a later record, which the broker will fetch after the repair.
	awaitsFetch bool
	// tombstoneSkipped means that the result has a value followed by a tombstone below the cleaner
	// offset. The cleaner would drop that tombstone and keep the value.
	tombstoneSkipped bool
}

// keys follows the keys of a compacted log.
type keys struct {
	*checker
	all     []*log
	seed    maphash.Seed
	decoder recordbatch.Decoder
}

// checkKeys first finds the keys about whose last record the logs differ, and then follows only
// those. If they are too many, it follows all keys using a scratch file. Either way it reads the
// logs twice, and once more to name the key of a refusal.
func (t *checker) checkKeys(ctx context.Context) error {
	k := &keys{checker: t, all: t.logs(), seed: maphash.MakeSeed()}
	k.decoder.Within(ctx)
	var first *Refusal
	suspects, err := k.suspects(ctx)
	switch {
	case errors.Is(err, ErrTooManyKeys) && t.Scratch != nil:
		first, err = k.followAll(ctx)
	case err == nil && len(suspects) > 0:
		first, err = k.follow(ctx, suspects)
	}
	if err != nil || first == nil {
		return err
	}
	return k.nameKey(ctx, first)
}

// earlier returns the refusal with the lower offset. Either may be nil.
func earlier(a, b *Refusal) *Refusal {
	switch {
	case a == nil:
		return b
	case b != nil && b.Offset < a.Offset:
		return b
	}
	return a
}

// suspects returns the keys that may be wrong in the result, or ErrTooManyKeys.
func (k *keys) suspects(ctx context.Context) (map[uint64]struct{}, error) {
	suspects := map[uint64]struct{}{}
	// A sieve is a compact set that may wrongly claim to have a key, but never misses one.
	keysWithValue := newGrowingSieve(k.recordCount)
	err := k.records(ctx, func(r record) error {
		inResult := r.holders.has(k.result)
		if inResult && !r.tombstone {
			keysWithValue.add(r.key)
		}
		// Most tombstones in a compacted part delete nothing: the cleaner has removed their values.
		deletesNothing := inResult && r.tombstone && !keysWithValue.mayHave(r.key)
		switch {
		case r.offset >= k.horizon: // the broker will fetch this record
		case k.isSuspect(r) && !deletesNothing:
			suspects[r.key] = struct{}{}
		default:
			delete(suspects, r.key)
		}
		if len(suspects) > k.room.suspects {
			return ErrTooManyKeys
		}
		return nil
	})
	if err == nil && len(suspects) > k.room.histories {
		err = ErrTooManyKeys
	}
	if err != nil {
		return nil, err
	}
	return suspects, nil
}

// isSuspect reports whether a key needs a closer look if r is its last record.
func (k *keys) isSuspect(r record) bool {
	switch {
	case !r.holders.has(k.result):
		return true
	case r.tombstone:
		return r.offset < k.result.cleanerOffset()
	}
	return k.inputLacking(r, everyInput) != nil
}

// cleanerOffset returns where the next cleaning begins to look for keys. A cleaner ignores a
// checkpoint past the end of the log.
func (l *log) cleanerOffset() int64 {
	if l.CleanedTo > l.end {
		return 0
	}
	return l.CleanedTo
}

func everyInput(*log) bool { return true }

// inputLacking returns an input for which chosen is true, and which lacks r although it has no damage
// there, or nil.
func (k *keys) inputLacking(r record, chosen func(*log) bool) *log {
	for _, l := range k.inputs {
		if !r.holders.has(l) && l.isIntactAt(r.offset, r.offset) && chosen(l) {
			return l
		}
	}
	return nil
}

// follow returns the first refusal among some keys, or nil.
func (k *keys) follow(ctx context.Context, some map[uint64]struct{}) (*Refusal, error) {
	followed := newKeyHistories(len(some))
	err := k.records(ctx, func(r record) error {
		if _, wanted := some[r.key]; wanted {
			k.note(followed.of(r.key), r)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return k.checkAll(followed), nil
}

// followAll returns the first refusal among all keys, or nil. It sorts the records into piles
// whose keys fit into memory, and follows one pile at a time.
func (k *keys) followAll(ctx context.Context) (first *Refusal, err error) {
	file, err := k.Scratch()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	spilled := newSpill(file, k.recordCount/int64(k.room.pile)+1)
	if err := k.records(ctx, spilled.add); err != nil {
		return nil, err
	}
	followed := newKeyHistories(k.room.pile)
	for i := range spilled.piles {
		followed.reset()
		err := spilled.read(i, func(r record) { k.note(followed.of(r.key), r) })
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		first = earlier(first, k.checkAll(followed))
	}
	return first, nil
}

// keyHistories has a keyHistory for each key that it was asked about.
type keyHistories struct {
	index map[uint64]int
	all   []keyHistory
}

func newKeyHistories(expected int) *keyHistories {
	return &keyHistories{index: make(map[uint64]int, expected), all: make([]keyHistory, 0, expected)}
}

// of returns the history of a key. It is valid until the next call.
func (f *keyHistories) of(key uint64) *keyHistory {
	i, known := f.index[key]
	if !known {
		i = len(f.all)
		f.index[key] = i
		f.all = append(f.all, keyHistory{})
	}
	return &f.all[i]
}

func (f *keyHistories) reset() {
	clear(f.index)
	f.all = f.all[:0]
}

// checkAll returns the refusal with the lowest offset, or nil. A key whose last record isn't
// suspect passes, whether it was followed or not.
func (k *keys) checkAll(followed *keyHistories) (first *Refusal) {
	for _, f := range followed.all {
		if f.latest.holders != 0 && k.isSuspect(f.latest) {
			first = earlier(first, k.checkKey(f))
		}
	}
	return first
}

// note adds the next record of a key.
func (k *keys) note(f *keyHistory, r record) {
	if r.offset >= k.horizon {
		f.awaitsFetch = true
		return
	}
	f.latest = r
	if r.holders.has(k.before) {
		f.before = r
	}
	if r.holders.has(k.result) {
		belowCleanerOffset := r.tombstone && r.offset < k.result.cleanerOffset()
		leavesValue := f.hasValue() && !k.skippedBefore(f.mine, r)
		valueSurvives := f.tombstoneSkipped || leavesValue
		f.tombstoneSkipped = belowCleanerOffset && valueSurvives
		f.mine = r
	}
}

func (f *keyHistory) hasValue() bool { return f.mine.holders != 0 && !f.mine.tombstone }

// skippedBefore reports whether an input already has both records below its own cleaner offset, so
// that the repair isn't the cause.
func (k *keys) skippedBefore(value, tombstone record) bool {
	return slices.ContainsFunc(k.inputs, func(l *log) bool {
		return value.holders.has(l) && tombstone.holders.has(l) && tombstone.offset < l.cleanerOffset()
	})
}

// checkKey returns what is wrong with a key in the result, or nil.
func (k *keys) checkKey(f keyHistory) *Refusal {
	switch latest := f.latest; {
	case f.tombstoneSkipped:
		return &Refusal{Kind: TombstoneSkipped, Offset: f.mine.offset, Witness: k.result.Path}
	case f.awaitsFetch:
		return k.checkUntilFetched(f)
	case latest.holders.has(k.result):
		return k.checkKept(latest)
	case k.givenUp(latest.offset, latest.offset):
		return nil
	case latest.tombstone:
		// The result lacks the tombstone. That is fine if it has no value to delete, or if the replica or
		// the preferred copy had the same flaw.
		ownWithValue := func(l *log) bool { return k.mayInheritFrom(l) && f.mine.holders.has(l) }
		if !f.hasValue() || k.inputLacking(latest, ownWithValue) != nil {
			return nil
		}
		return &Refusal{Kind: KeyBack, Offset: f.mine.offset, Witness: k.holder(latest).Path}
	}
	return k.checkLacking(f)
}

// checkUntilFetched checks a key whose latest record the broker has yet to fetch. Until then, the
// result must keep the value that the replica had, even if a longer copy has already compacted it
// away.
func (k *keys) checkUntilFetched(f keyHistory) *Refusal {
	had := f.before.holders != 0 && !f.before.tombstone
	keeps := f.mine.holders != 0 && f.mine.offset >= f.before.offset
	dropsValue := had && !keeps
	if !dropsValue || f.latest.tombstone || k.givenUp(f.before.offset, f.before.offset) {
		return nil
	}
	notLonger := func(l *log) bool { return l.reach() <= k.horizon } // reach is the end of its valid history
	// If an undamaged input that ends at or before the horizon lacks the value too, it may have been deleted.
	if k.inputLacking(f.before, notLonger) != nil {
		return nil
	}
	return &Refusal{Kind: KeyLost, Offset: f.before.offset, Witness: k.before.Path}
}

// checkKept checks a value that the result has and an input lacks. Either that input has lost the
// value, or it was deleted by a tombstone that has expired everywhere.
//
// A value that the replica already had may stay, if some copy with the value is undamaged wherever
// that tombstone could have been. A new value is refused, because its source may have been offline
// and missed the tombstone.
func (k *keys) checkKept(r record) *Refusal {
	witness := k.inputLacking(r, everyInput)
	last := min(k.lastGap, k.result.reach()-1)
	roomForTombstone := last > r.offset
	mayBeDeleted := !r.tombstone && witness != nil && roomForTombstone
	if !mayBeDeleted || k.givenUp(r.offset, last) {
		return nil
	}
	showsRest := func(l *log) bool { return r.holders.has(l) && l.isIntactOrHealedAt(r.offset, last) }
	had := r.holders.has(k.before) || touches(k.before.Healed, r.offset, r.offset)
	stays := had && slices.ContainsFunc(k.inputs, showsRest)
	// A record that no input has, such as one from a healed batch, passes too.
	if k.holder(r) == nil || stays {
		return nil
	}
	return &Refusal{Kind: KeyBack, Offset: r.offset, Witness: witness.Path}
}

// checkLacking checks a key whose latest value the result lacks. That is acceptable if an undamaged
// input lacks it too, which suggests that it was deleted by a tombstone that has expired.
func (k *keys) checkLacking(f keyHistory) *Refusal {
	if f.hasValue() && f.mine.value == f.latest.value {
		return nil // the same record; one copy has a wrong offset
	}
	// excuses selects the inputs that count. mayInheritFrom is true for the replica itself and for the copy
	// that the operator prefers, because the result may keep the flaws that Kafka has caused in those.
	excuses := everyInput
	if f.hasValue() {
		// The result has an older value, so only an input with that same value excuses it. Any input may
		// do so for a transaction, because a follower that has missed the abort marker treats it as committed.
		excuses = func(l *log) bool {
			mayExcuse := k.mayInheritFrom(l) || f.latest.transactional
			return mayExcuse && f.mine.holders.has(l)
		}
	}
	roomForTombstone := f.latest.offset < k.lastGap
	if roomForTombstone && k.inputLacking(f.latest, excuses) != nil {
		return nil
	}
	return &Refusal{Kind: KeyLost, Offset: f.latest.offset, Witness: k.holder(f.latest).Path}
}

// holder returns the first input that has a record, or nil.
func (k *keys) holder(r record) *log {
	if i := slices.IndexFunc(k.inputs, r.holders.has); i >= 0 {
		return k.inputs[i]
	}
	return nil
}

// nameKey looks up the key at the refusal's offset, and returns the refusal with that key.
func (k *keys) nameKey(ctx context.Context, why *Refusal) error {
	err := walk(ctx, k.all, func(s *row) error {
		for _, l := range k.all {
			b := s.batch(l)
			if b == nil || why.Offset < b.first || why.Offset > b.last {
				continue
			}
			for r, err := range k.decoder.Records(b.Batch) {
				if err == nil && r.Offset == why.Offset {
					why.Key = bytes.Clone(r.Key)
					return why
				}
			}
		}
		return nil
	})
	if err == nil {
		return why
	}
	return err
}
