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

// This file checks that every key of a compacted partition has its latest value in the repaired log (k.result), or
// stays deleted. It compares the result with the inputs (k.inputs): the replica before the repair, the other replicas
// and any backups.
//
// The difficulty is that a log may lack a value for a good reason: a later tombstone deleted the key, and has itself
// expired since. Here B may have lost x=1, or A may have missed a tombstone for x at offset 11:
//
//	offset  10   11   12
//	A       x=1  -    y=2
//	B       -    -    y=2
//
// Such a tombstone needs an offset at which no log has a record, and k.lastGap is the highest of these (here 11).

// memoryLimits limits the memory for keys. With more suspects or histories, the check needs a scratch file.
type memoryLimits struct {
	suspects  int // the number of key hashes
	histories int // the number of keyHistory values
	// pile is how many records of the scratch file are processed at a time, so that their histories
	// fit into the CPU cache.
	pile int
}

// defaultMemoryLimits is about 100 MiB.
var defaultMemoryLimits = memoryLimits{suspects: 1 << 21, histories: 1 << 18, pile: 1 << 13}

// ErrTooManyKeys means that all other checks have passed, but checking the keys needs a scratch file, which a read-only
// run can't create.
var ErrTooManyKeys = errors.New("the keys to check don't fit into memory")

// record is a committed record with a key, and the logs that have it.
type record struct {
	offset     int64
	key, value uint64 // hashes
	// holders are the logs that have it, and don't abort it. It is a bit set, so 0 means none.
	holders                  logSet
	tombstone, transactional bool
}

// keyHistory holds the last records of a key.
type keyHistory struct {
	latest record // in any log
	// inResult is the last record in the result, and beforeRepair the last one that the replica had. If there is no
	// such record, its holders are empty.
	inResult, beforeRepair record
	// awaitsFetch means that the key has a later record, which the broker will fetch after the repair.
	awaitsFetch bool
	// tombstoneSkipped means that the result has a value followed by a tombstone below the cleaner
	// offset. The cleaner would drop that tombstone and keep the value.
	tombstoneSkipped bool
}

// keys is the state of the check. The checker supplies the logs, each of which is one copy of the partition, and
// k.fetchesFrom, the offset from which the broker will fetch the rest from its leader after the repair.
type keys struct {
	*checker
	all     []*log // the result and the inputs
	seed    maphash.Seed
	decoder recordbatch.Decoder
}

// checkKeys first finds the suspects, which are the keys that may be wrong in the result. It then "follows" only those,
// which means that it collects a keyHistory for each. If there are too many, it follows all keys using a scratch file.
// Either way it reads the logs twice, and once more to name the key of a refusal.
func (t *checker) checkKeys(ctx context.Context) error {
	k := &keys{checker: t, all: t.logs(), seed: maphash.MakeSeed()}
	k.decoder.Within(ctx) // share the run's limits on memory and decompression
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

// suspects returns the hashes of the keys that may be wrong in the result, or ErrTooManyKeys. It sees the records of
// all logs in offset order, and each record only once.
func (k *keys) suspects(ctx context.Context) (map[uint64]struct{}, error) {
	suspects := map[uint64]struct{}{}
	keysWithValue := newGrowingBloomFilter(k.recordCount)
	err := k.records(ctx, func(r record) error {
		inResult := r.holders.has(k.result)
		if inResult && !r.tombstone {
			keysWithValue.add(r.key)
		}
		// Most tombstones in a compacted part delete nothing: the cleaner has removed their values.
		deletesNothing := inResult && r.tombstone && !keysWithValue.mayHave(r.key)
		switch {
		case r.offset >= k.fetchesFrom: // the result may lack records from there on, because the broker fetches them
		case k.isSuspect(r) && !deletesNothing:
			suspects[r.key] = struct{}{}
		default:
			delete(suspects, r.key) // only the last record of a key counts
		}
		if len(suspects) > k.memoryLimits.suspects {
			return ErrTooManyKeys
		}
		return nil
	})
	// Each key that is still suspect at the end needs a keyHistory, which takes more memory than its hash.
	if err == nil && len(suspects) > k.memoryLimits.histories {
		err = ErrTooManyKeys
	}
	if err != nil {
		return nil, err
	}
	return suspects, nil
}

// isSuspect reports whether a key needs a closer look if r is its last record. It does if the result lacks r, if r is
// a tombstone that the cleaner won't apply, or if r is a value that an undamaged input lacks.
func (k *keys) isSuspect(r record) bool {
	switch {
	case !r.holders.has(k.result):
		return true
	case r.tombstone:
		return r.offset < k.result.cleanerOffset()
	}
	return k.inputLacking(r, everyInput) != nil
}

// cleanerOffset returns where the next cleaning begins to look for keys. That is the log's entry in
// cleaner-offset-checkpoint (CleanedTo), which a cleaner ignores if it is past the end of the log.
func (l *log) cleanerOffset() int64 {
	if l.CleanedTo > l.end {
		return 0
	}
	return l.CleanedTo
}

func everyInput(*log) bool { return true }

// inputLacking returns an input for which chosen is true, and which lacks r although it covers that offset without
// damage, or nil. Such an input suggests that compaction has removed r.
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
	pileCount := k.recordCount/int64(k.memoryLimits.pile) + 1
	spilled := newSpill(file, pileCount)
	if err := k.records(ctx, spilled.add); err != nil {
		return nil, err
	}
	followed := newKeyHistories(k.memoryLimits.pile)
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
	for _, h := range followed.all {
		if h.latest.holders != 0 && k.isSuspect(h.latest) {
			first = earlier(first, k.checkKey(h))
		}
	}
	return first
}

// note adds the next record of a key.
func (k *keys) note(h *keyHistory, r record) {
	if r.offset >= k.fetchesFrom {
		h.awaitsFetch = true
		return
	}
	h.latest = r
	if r.holders.has(k.beforeRepair) {
		h.beforeRepair = r
	}
	if r.holders.has(k.result) {
		// The cleaner only collects keys from the cleaner offset on, so a tombstone below that offset deletes nothing.
		// That matters if the result has a value before it, either directly or before an earlier tombstone that is
		// skipped too.
		unappliedTombstone := r.tombstone && r.offset < k.result.cleanerOffset()
		followsValue := h.resultHasValue() && !k.skippedBefore(h.inResult, r)
		valueSurvives := h.tombstoneSkipped || followsValue
		h.tombstoneSkipped = unappliedTombstone && valueSurvives
		h.inResult = r
	}
}

func (h *keyHistory) resultHasValue() bool { return h.inResult.holders != 0 && !h.inResult.tombstone }

// skippedBefore reports whether an input already has the value and the tombstone below its own cleaner offset. The
// cleaner would skip the tombstone there too, so the repair isn't the cause.
func (k *keys) skippedBefore(value, tombstone record) bool {
	return slices.ContainsFunc(k.inputs, func(l *log) bool {
		return value.holders.has(l) && tombstone.holders.has(l) && tombstone.offset < l.cleanerOffset()
	})
}

// checkKey returns what is wrong with a key in the result, or nil. KeyLost means that the key lacks its latest value,
// KeyBack that a deleted key has a value again, and TombstoneSkipped that the cleaner would drop a tombstone without
// applying it.
func (k *keys) checkKey(h keyHistory) *Refusal {
	switch latest := h.latest; {
	case h.tombstoneSkipped:
		return &Refusal{Kind: TombstoneSkipped, Offset: h.inResult.offset, Witness: k.result.Path}
	case h.awaitsFetch:
		return k.checkUntilFetched(h)
	case latest.holders.has(k.result):
		return k.checkKept(latest)
	case k.planGivesUpAny(latest.offset, latest.offset): // the repair plan already declares this offset lost
		return nil
	case latest.tombstone:
		// The result lacks the tombstone. That is fine if it has no value to delete. It is also accepted if the replica
		// itself or the copy that the operator prefers (mayInheritFrom) has the value and, although undamaged, lacks
		// the tombstone too, because the repair then isn't the cause.
		passesFlawOn := func(l *log) bool { return k.mayInheritFrom(l) && h.inResult.holders.has(l) }
		if !h.resultHasValue() || k.inputLacking(latest, passesFlawOn) != nil {
			return nil
		}
		return &Refusal{Kind: KeyBack, Offset: h.inResult.offset, Witness: k.holder(latest).Path}
	}
	return k.checkLacking(h)
}

// checkUntilFetched checks a key whose latest record the broker has yet to fetch. Until then, the
// result must keep the value that the replica had, even if a longer copy has already compacted it
// away.
func (k *keys) checkUntilFetched(h keyHistory) *Refusal {
	had := h.beforeRepair.holders != 0 && !h.beforeRepair.tombstone
	keeps := h.inResult.holders != 0 && h.inResult.offset >= h.beforeRepair.offset
	dropsValue := had && !keeps
	if !dropsValue || h.latest.tombstone || k.planGivesUpAny(h.beforeRepair.offset, h.beforeRepair.offset) {
		return nil
	}
	notLonger := func(l *log) bool { return l.endOrDivergence() <= k.fetchesFrom }
	// If an undamaged input that ends at or before k.fetchesFrom lacks the value too, it may have been deleted. A
	// longer input proves nothing, because the key's later record lets its cleaner remove the value. A log only counts
	// up to where it diverges from the partition's leader epochs.
	if k.inputLacking(h.beforeRepair, notLonger) != nil {
		return nil
	}
	return &Refusal{Kind: KeyLost, Offset: h.beforeRepair.offset, Witness: k.beforeRepair.Path}
}

// checkKept checks a value that the result has and an input lacks. Either that input has lost the
// value, or it was deleted by a tombstone that has expired everywhere.
//
// A value that the replica already had may stay, if some copy with the value is undamaged wherever
// that tombstone could have been. A new value is refused, because its source may have been offline
// and missed the tombstone.
func (k *keys) checkKept(r record) *Refusal {
	witness := k.inputLacking(r, everyInput)
	last := min(k.lastGap, k.result.endOrDivergence()-1) // the last offset at which the tombstone could have been
	roomForTombstone := last > r.offset
	mayBeDeleted := !r.tombstone && witness != nil && roomForTombstone
	if !mayBeDeleted || k.planGivesUpAny(r.offset, last) {
		return nil
	}
	rulesOutTombstone := func(l *log) bool { return r.holders.has(l) && l.isIntactOrHealedAt(r.offset, last) }
	// Healed are the offsets of damaged batches that can be corrected so that their checksums match. Unlike other
	// damage, they can't hide a tombstone.
	had := r.holders.has(k.beforeRepair) || touches(k.beforeRepair.Healed, r.offset, r.offset)
	stays := had && slices.ContainsFunc(k.inputs, rulesOutTombstone)
	// A record that no input has, such as one from a healed batch, passes too.
	if k.holder(r) == nil || stays {
		return nil
	}
	return &Refusal{Kind: KeyBack, Offset: r.offset, Witness: witness.Path}
}

// checkLacking checks a key whose latest value the result lacks. That is acceptable if an undamaged
// input lacks it too, which suggests that it was deleted by a tombstone that has expired.
func (k *keys) checkLacking(h keyHistory) *Refusal {
	if h.resultHasValue() && h.inResult.value == h.latest.value {
		return nil // the same record; one copy has a wrong offset
	}
	// excuses selects the inputs that make the loss acceptable if they lack the value too.
	excuses := everyInput
	if h.resultHasValue() {
		// The result has an older value, so only an input with that same value excuses it. That must be the replica
		// itself or the preferred copy. For a transaction it may be any input, because a follower that has missed the
		// abort marker treats it as committed.
		excuses = func(l *log) bool {
			mayExcuse := k.mayInheritFrom(l) || h.latest.transactional
			return mayExcuse && h.inResult.holders.has(l)
		}
	}
	roomForTombstone := h.latest.offset < k.lastGap
	if roomForTombstone && k.inputLacking(h.latest, excuses) != nil {
		return nil
	}
	return &Refusal{Kind: KeyLost, Offset: h.latest.offset, Witness: k.holder(h.latest).Path}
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
