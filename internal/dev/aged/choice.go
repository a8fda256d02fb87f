package aged

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
)

// This file checks a partition whose history the operator has chosen.

// preferred is the copy that the operator has named with --prefer.
type preferred struct {
	// Log is the copy as it was before its own damage.
	*Log
	// holes are the offsets around the batches that it had lost when it was chosen.
	holes offsets.Spans
	// reach is the offset after its last intact batch. Other copies may continue it from there.
	reach int64
}

// Prefer notes that the copy in a directory is to win. Call it before the repair.
func (j *Judge) Prefer(dir string) {
	original := j.original(dir)
	left := logBytes(dir)
	j.preferred = &preferred{Log: original, holes: original.holesIn(left)}
	for _, b := range original.batches {
		if b.isIn(left) {
			j.preferred.reach = b.LastOffset() + 1
		}
	}
}

// original returns the log that a directory had before it was damaged.
func (j *Judge) original(dir string) *Log {
	for _, r := range j.cluster.Replicas[j.name] {
		if r.Path == dir {
			return j.undamaged(r)
		}
	}
	backup := Replica{Path: dir}
	return backup.Load()
}

func (j *Judge) undamaged(r *Replica) *Log {
	if r.restored != nil {
		return r.restored
	}
	return j.was[r.Node]
}

// VerdictOnChoice is Verdict after a choice that may cost intact records. With a preferred copy,
// a consumer must get what that copy had. Without one, it must get the partition's own history,
// apart from the offsets that the repair has named as lost.
func (j *Judge) VerdictOnChoice(told offsets.Spans) error {
	h := j.newHearing(told)
	if j.preferred != nil {
		return h.hear(h.checkPreferred)
	}
	maps.DeleteFunc(h.intact, func(offset int64, _ bool) bool { return h.isTold(offset) })
	return h.hear(h.check)
}

// StayEmpty returns an error if a replica has a record at an offset that was given up, once it has
// followed any leader.
func (j *Judge) StayEmpty(told offsets.Spans) error {
	h := j.newHearing(told)
	return h.hear(func(_ int32, log []*batch, start int64) error {
		for _, r := range consume(log, start).records {
			if h.isTold(r.Offset) {
				return fmt.Errorf("it has a record at offset %d, which was given up", r.Offset)
			}
		}
		return nil
	})
}

func (h *hearing) checkPreferred(node int32, log []*batch, start int64) error {
	start = max(start, h.preferred.Start)
	if start > max(h.start(), h.preferred.Start) {
		return fmt.Errorf("its log starts at offset %d, later than any copy did", start)
	}
	got := consume(log, start)
	if err := h.checkOrigins(got); err != nil {
		return err
	}
	want := consume(continued(h.preferred.batches, h.preferred.reach, log), start)
	if !h.Compacted() {
		return h.checkPreferredRecords(want, got)
	}
	// A replica that isn't damaged keeps its own compacted part.
	own := consume(h.undamaged(h.cluster.Replica(node, h.name)).following(h.preferred.Log), start)
	return h.checkPreferredKeys(want.values(), own.values(), got.values())
}

// continued returns the batches of one log below an offset, and those of another from there on.
func continued(log []*batch, offset int64, rest []*batch) []*batch {
	below := slices.DeleteFunc(slices.Clone(log), func(b *batch) bool { return b.Offset >= offset })
	onward := slices.DeleteFunc(slices.Clone(rest), func(b *batch) bool { return b.Offset < offset })
	return append(below, onward...)
}

// checkOrigins finds a record past the preferred copy that no replica ever had.
func (h *hearing) checkOrigins(got reading) error {
	type content struct {
		offset     int64
		key, value string
	}
	known := map[content]bool{}
	logs := append(slices.Collect(maps.Values(h.was)), h.preferred.Log)
	for _, r := range h.cluster.Replicas[h.name] {
		logs = append(logs, h.undamaged(r))
	}
	for _, l := range logs {
		for _, b := range l.batches {
			for _, r := range b.records {
				known[content{r.Offset, string(r.Key), string(r.Value)}] = true
			}
		}
	}
	for _, r := range got.records {
		if r.Offset >= h.preferred.reach && !known[content{r.Offset, string(r.Key), string(r.Value)}] {
			return fmt.Errorf("no copy had its record at offset %d", r.Offset)
		}
	}
	return nil
}

func (h *hearing) checkPreferredRecords(want, got reading) error {
	wanted := map[int64]Record{}
	for _, r := range want.records {
		wanted[r.Offset] = r
	}
	for _, r := range got.records {
		w, ok := wanted[r.Offset]
		if !ok || !bytes.Equal(w.Value, r.Value) {
			return fmt.Errorf("its record at offset %d isn't that of the preferred copy", r.Offset)
		}
		delete(wanted, r.Offset)
	}
	for _, offset := range slices.Sorted(maps.Keys(wanted)) {
		if !h.isNamedHole(offset) {
			return fmt.Errorf("it lacks the record of the preferred copy at offset %d", offset)
		}
	}
	return nil
}

// checkPreferredKeys takes the offset of each key's value: in the preferred copy, in the replica
// before the faults, and now.
func (h *hearing) checkPreferredKeys(wanted, own, have map[string]int64) error {
	last := map[string]int64{}
	for _, r := range consume(h.preferred.batches, 0).records {
		last[string(r.Key)] = r.Offset
	}
	for _, key := range keysOf(wanted, have) {
		at, has := have[key]
		decisive, wasThere := last[key]
		isLost := wasThere && h.isNamedHole(decisive)
		// The choice warns of this: what fills a hole may have a key that the copy had dropped.
		isFilled := has && contains(h.preferred.holes, at) && (!wasThere || at > decisive)
		switch {
		case sameValue(key, wanted, have), sameValue(key, own, have), isLost, isFilled:
		case has:
			return fmt.Errorf("the key %q has its value from offset %d, unlike the preferred copy", key, at)
		default:
			return fmt.Errorf("the key %q lacks the preferred copy's value from offset %d", key, wanted[key])
		}
	}
	return nil
}

// isNamedHole reports whether the preferred copy had lost an offset, and the repair has said so.
func (h *hearing) isNamedHole(offset int64) bool {
	return contains(h.preferred.holes, offset) && h.isTold(offset)
}
