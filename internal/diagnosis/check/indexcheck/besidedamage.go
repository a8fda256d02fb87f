package indexcheck

// Damage of a log excuses only those entries that it can explain. An unchecked entry passes for a valid one, so that a
// rebuild keeps it. This file therefore checks what the intact batches still prove.

// checkEntriesIntoDamage blames the entries of an .index that point into damage, although an intact batch before that
// position has their offset. For example, offset 19 is in the intact batch at position 100, and its entry points at
// position 900, which is past the damaged end of the log.
func (x *Offsets) checkEntriesIntoDamage(end *End) {
	if x.disordered { // the offsets of the batches prove nothing
		return
	}
	for slot, s := range x.states {
		e := &x.entries[slot]
		if s != unchecked || e.atBatch() {
			continue
		}
		batchPrecedesAllDamage := e.offset <= x.lastBeforeDamage
		pointsPastItsBatch := 0 <= e.truePosition && e.truePosition < e.position
		switch {
		case !batchPrecedesAllDamage && !pointsPastItsBatch:
		case int64(e.position) >= end.Size:
			x.states[slot] = outsideLog
		default:
			x.states[slot] = mismatch
		}
	}
}

// displacementRule returns a function that reports whether a fault of the log may have moved the batch of an entry.
// Damage that adds or removes bytes moves all batches from there to the next damage alike. So it has moved none before
// it, and none beside a batch whose entry is right.
func (x *Offsets) displacementRule(end *End) func(*offsetEntry) bool {
	if isOnlyDamaged := x.damages > 0 && !x.disordered; !isOnlyDamaged || !end.Displaced {
		return func(*offsetEntry) bool { return end.Displaced }
	}
	isInPlace := map[int32]bool{0: true} // by the number of damaged ranges before the batches
	for slot, s := range x.states {
		if s == right {
			isInPlace[x.entries[slot].damagesBefore] = true
		}
	}
	return func(e *offsetEntry) bool { return !isInPlace[e.damagesBefore] }
}

// besideDamage checks an entry of a .timeindex whose batch may be damaged. Whatever that batch had, the entry must have a
// later timestamp than the intact batches before it.
func (x *Times) besideDamage(e *timeEntry) state {
	if !x.v2 || x.disordered || e.timestamp > x.largest {
		return unchecked
	}
	e.first = 0
	e.last = -1
	e.before = x.largest
	return mismatch
}
