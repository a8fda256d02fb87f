package align

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/check/latest"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file is the first pass of the search for losses in a compacted partition. It reads the merged log of all
// replicas, and finds the records that some replica lacks although compaction can't have removed them. For example:
//
//	offset      10   11   12
//	replica 0   a=1  b=1  a=2
//	replica 1             a=2
//
// Compaction explains why replica 1 lacks offset 10, because 12 has the same key. Nothing replaces 11, so replica 1
// needs that record. The second pass groups the needs by gap, so that each gap can be classified as a loss or not.

// need is a record that some replicas lack, although no later record with its key replaces it.
type need struct {
	// batchOffset is the first offset of the missing batch, which has either the record or its commit
	// marker.
	batchOffset int64
	// holders are the replicas that have the record. A need without holders is no evidence of a loss. A replicaSet
	// has one bit for each replica.
	holders, lacking replicaSet
	// excused are the lacking replicas that don't need the record, because it is a tombstone that
	// may have expired there.
	excused                  replicaSet
	tombstone, transactional bool
	// removedEarly means that a later record does replace this one, but no cleaner has reached that
	// later record yet.
	removedEarly bool
}

// needers returns the replicas that lack the record although they should have it.
func (n need) needers() replicaSet { return n.lacking &^ n.excused }

// keyFindings is the result of one pass over the keys.
type keyFindings struct {
	needs []need // sorted by batchOffset
	// cleaners estimates how far compaction has got. According to the replicas' cleaner-offset-checkpoint files,
	// nothing is compacted from the offset cleaners.checkpointReach on.
	cleaners *cleaners
	// gapBeyondCleaners means that a replica lacks a batch that no cleaner has reached. The second pass then runs
	// even without needs, unless compaction seems to have gone further than the checkpoints say.
	gapBeyondCleaners bool
	// undecoded are the batches whose records are unknown, and err says why.
	undecoded offsets.Spans
	err       error
	// damaged and differs have an entry for each replica: the batches at which it is damaged, and those whose
	// records differ from the majority.
	damaged, differs []offsets.Spans
}

// keyShard selects the keys with hash % of == remainder. If there are too many keys for the memory,
// each pass handles one shard.
type keyShard struct{ remainder, of latest.Key }

// mostKeys is a variable for tests.
var mostKeys = latest.MostKeys

// keyReading reads the merged log to find the needs among a shard of the keys.
type keyReading struct {
	keyFindings
	merger *Merger // reads one stream for each replica, and returns each batch once
	shard  keyShard
	// keys tracks which records are replaced by later ones. It keeps a record as a write, whose note is the need, or
	// zero if no replica lacks the record.
	keys    *latest.Tracker[need]
	markers recordbatch.Decoder
	// versions are the forms of the current batch, because compaction can leave different records of it in
	// different replicas. The first one is the merged batch.
	versions []version
	zipper   zipper // reads the versions side by side, record by record
	// dissenters are the replicas whose records differ from the current merged batch.
	dissenters replicaSet
}

// findNeeds reads the merged log once, and returns the needs among one shard of the keys. It returns
// errTooManyKeys if the caller should try again with smaller shards.
func (m *Merger) findNeeds(shard keyShard) (*keyFindings, error) {
	n := len(m.streams)
	r := &keyReading{merger: m, shard: shard, zipper: zipper{ctx: m.ctx}}
	r.keyFindings = keyFindings{cleaners: watchCleaners(m), damaged: make([]offsets.Spans, n), differs: make([]offsets.Spans, n)}
	r.keys = latest.NewTracker(r.replace)
	m.onConflict = r.conflict
	m.onTwins = r.twins
	for {
		expected := m.expected // the offset after the previous merged batch
		e, err := m.Next()
		if err != nil {
			return nil, err
		}
		if e == nil {
			break
		}
		if e.First > expected { // no replica has the offsets in between
			r.distrustOpenTransactions()
		}
		r.add(e)
		e.Release()
		if r.keys.Size()+len(r.needs) > mostKeys && shard.of < mostShards {
			return nil, latest.ErrTooManyKeys
		}
	}
	// Nothing has replaced these records up to the end of the log, so compaction can't have removed them.
	for _, w := range r.keys.Latest() {
		if w.Note.needers() != 0 {
			r.needs = append(r.needs, w.Note)
		}
	}
	slices.SortFunc(r.needs, func(a, b need) int { return cmp.Compare(a.batchOffset, b.batchOffset) })
	for _, s := range m.streams {
		r.err = cmp.Or(r.err, s.Failure())
	}
	return &r.keyFindings, m.ctx.Err()
}

// mostShards limits the number of passes. With that many, a pass goes on even if it exceeds mostKeys. More shards
// don't always save memory, because an open transaction may write one key any number of times.
const mostShards = 64

// add adds a merged batch. Its holders are the replicas that have a version of it. The gapped replicas lack it,
// without any sign of damage there.
func (r *keyReading) add(e *intact.Entry) {
	holders, gapped := r.groupReplicas(e)
	if gapped != 0 && e.Last >= r.cleaners.checkpointReach {
		r.gapBeyondCleaners = true
	}
	switch {
	case e.Batch.IsControl():
		r.endTransaction(e, holders, gapped)
	case r.mustDecode(e, gapped):
		r.addRecords(e, holders, gapped)
	}
	r.recordDissent(e, holders)
}

// mustDecode reports whether the records of a batch must be decoded.
func (r *keyReading) mustDecode(e *intact.Entry, gapped replicaSet) bool {
	replicasDiffer := gapped != 0 || len(r.versions) > 1
	mayReplaceNeed := r.keys.Size() > 0
	// The records of a transaction become needs later if a replica lacks its marker; see endTransaction.
	return replicasDiffer || mayReplaceNeed || e.Batch.IsTransactional()
}

// groupReplicas returns the replicas that have a version of a batch, and those with a gap in its place. It also sets
// r.versions for this batch, and adds its offsets to r.damaged for the replicas that are damaged there.
func (r *keyReading) groupReplicas(e *intact.Entry) (holders, gapped replicaSet) {
	r.versions = append(r.versions[:0], version{Entry: e})
	for i, s := range r.merger.streams {
		t := &s.atBatch                    // what replica i has in the place of e
		if t.kind == damaged || t.healed { // a healed batch was damaged, but could be corrected
			r.damaged[i] = appendSpan(r.damaged[i], e.Span)
		}
		switch {
		case t.otherVersion != nil: // it has the batch, but with other bytes
			holders |= setOf(i)
			r.versions = append(r.versions, version{t.otherVersion, setOf(i)})
		case t.kind == hasBatch:
			holders |= setOf(i)
			r.versions[0].holders |= setOf(i)
		case r.merger.hasGap(s, e):
			gapped |= setOf(i)
		}
	}
	return holders, gapped
}

// addRecords passes the records of a batch whose keys are in r.shard to r.keys. A record that some replica lacks
// gets a need as its note, which counts unless a later record replaces it.
func (r *keyReading) addRecords(e *intact.Entry, holders, gapped replicaSet) {
	for record := range r.zipper.records(r.versions) {
		r.dissenters |= record.dissenters
		if !record.HasKey {
			continue
		}
		k := latest.KeyOf(record.Record)
		if k%r.shard.of != r.shard.remainder {
			continue
		}
		w := latest.Write[need]{Offset: record.Offset}
		compacted := holders &^ record.holders // they have the batch, but not this record
		lacking := gapped | compacted
		if lacking != 0 && record.Offset >= r.merger.partition.LogStart {
			w.Note = need{
				batchOffset: e.First, holders: record.holders, lacking: lacking,
				tombstone: !record.HasValue, transactional: e.Batch.IsTransactional(),
			}
			w.Note.excused = r.mayHaveExpired(w)
		}
		r.keys.Add(&e.Batch, k, w)
	}
	if r.zipper.err != nil {
		r.undecoded = appendSpan(r.undecoded, e.Span)
		r.err = cmp.Or(r.err, fmt.Errorf("%s: %w", e.Log.Path, r.zipper.err))
	}
}

// mayHaveExpired returns the replicas that may lack w because it is a tombstone that has expired. There are two signs
// of that: its batch has a delete horizon, or a replica lacks it below its cleaner offset (CleanedTo). Either sign
// excuses all replicas that lack the tombstone, because a follower copies the gaps of its leader.
func (r *keyReading) mayHaveExpired(w latest.Write[need]) replicaSet {
	if !w.Note.tombstone {
		return 0
	}
	hasHorizon := slices.ContainsFunc(r.versions, func(v version) bool {
		_, ok := v.Batch.DeleteHorizonMs()
		return ok
	})
	var compactedPast replicaSet
	for i, s := range r.merger.streams {
		if w.Note.lacking.has(i) && w.Offset < s.replica.Compaction.CleanedTo {
			compactedPast |= setOf(i)
		}
	}
	if hasHorizon || compactedPast != 0 {
		return w.Note.lacking
	}
	return 0
}

// replace is called when a later record replaces one that some replica lacks, and returns the note for the later
// record. The old record is normally no longer needed. But a cleaner only removes it once it has reached the later
// one. So if the cleaners have stopped at 100, a record at 50 that is replaced at 120 must still be there.
// If the old record was aborted instead, later is the zero value, and no replica needs the record.
func (r *keyReading) replace(old, later latest.Write[need]) need {
	reach := r.cleaners.checkpointReach
	replacedPastCleaners := old.Offset < reach && later.Offset >= reach
	// withinCheckpoints means that nothing suggests that a cleaner has gone further than the checkpoints say.
	if replacedPastCleaners && old.Note.needers() != 0 && r.cleaners.withinCheckpoints() {
		old.Note.removedEarly = true
		r.needs = append(r.needs, old.Note)
	}
	if later.Note.tombstone { // a replica that lacks the old value doesn't need the tombstone either
		later.Note.excused |= later.Note.lacking & old.Note.lacking
	}
	return later.Note
}

// endTransaction handles a transaction marker. A replica that has the transaction's records also
// needs the marker, because the cleaner keeps a marker for as long as any of those records exists.
func (r *keyReading) endTransaction(marker *intact.Entry, holders, gapped replicaSet) {
	producer := marker.Batch.ProducerID
	if marker.First >= r.merger.partition.LogStart && gapped != 0 {
		for w := range r.keys.Pending(producer) {
			// A write without a note is a record that no replica lacks, so the gapped replicas have it without its
			// marker. They only need the marker if the record isn't below the log start of any of them.
			if !w.HasNote() && w.Offset >= r.merger.latestStart(gapped) {
				w.Note = need{batchOffset: marker.First, holders: holders, lacking: gapped, transactional: true}
			}
		}
	}
	// After a commit, the pending writes replace the earlier records of their keys. An abort discards them.
	r.keys.End(producer, latest.Commits(&marker.Batch, &r.markers))
}

// distrustOpenTransactions is called at a gap that all replicas share. For example, replica 0 has a transactional
// record at 10, and is damaged at 20, where the abort marker was. Replica 1 has compacted both away, so it hasn't lost
// offset 10. A replica that is damaged or absent at the gap therefore stops counting as a holder of the records of
// open transactions.
func (r *keyReading) distrustOpenTransactions() {
	var unreliable replicaSet
	for i, s := range r.merger.streams {
		if s.atBatch.damagedOrAbsentJustBefore() {
			unreliable |= setOf(i)
		}
	}
	if unreliable == 0 {
		return
	}
	for producer := range r.keys.Producers() {
		for w := range r.keys.Pending(producer) {
			w.Note.holders &^= unreliable
		}
	}
}

// conflict is called when the Merger drops a batch of replica s in favour of another replica's batch, kept. It
// marks s as a dissenter if the two have different records at the offsets that both cover. The same records with
// different batch boundaries don't count as a difference.
func (r *keyReading) conflict(s *stream, dropped, kept *intact.Entry) {
	// Each batch gets a made-up replica as its holder, so that record.holders shows which of them have a record.
	for record := range r.zipper.records([]version{{kept, setOf(0)}, {dropped, setOf(1)}}) {
		inBothSpans := dropped.Has(record.Offset) && kept.Has(record.Offset)
		// Compaction changes the offset range of a compressed v0 or v1 message, so two forms of one message can end up
		// here. If one has kept the offsets 0, 2, 3 and the other 1, 2, 3, they don't disagree about offset 1.
		missingFromOne := inBothSpans && record.holders.count() == 1 && !dropped.Batch.IsLegacy()
		contentDiffers := record.dissenters != 0
		if contentDiffers || missingFromOne {
			r.dissenters |= setOf(s.number)
		}
	}
}

// recordDissent records the replicas whose content of a batch differs from the majority, or all of them on
// a tie.
func (r *keyReading) recordDissent(e *intact.Entry, holders replicaSet) {
	dissenters := r.dissenters
	others := holders &^ dissenters
	r.dissenters = 0
	if dissenters == 0 {
		return
	}
	minority := dissenters | others
	if dissenters.count() < others.count() {
		minority = dissenters
	} else if others.count() < dissenters.count() {
		minority = others
	}
	for i := range r.differs {
		if minority.has(i) {
			r.differs[i] = appendSpan(r.differs[i], e.Span)
		}
	}
}

// appendSpan adds a span to a set whose spans all come before it.
func appendSpan(set offsets.Spans, s offsets.Span) offsets.Spans {
	if n := len(set); n > 0 && set[n-1].Last+1 == s.First {
		set[n-1].Last = s.Last
		return set
	}
	return append(set, s)
}
