package salvage

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/check/txnstart"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/recordbatch"
)

// Whether a consumer sees a transactional record depends on a commit or abort marker later in the log. This file reads
// a partition ahead to find those outcomes. If a marker may have been lost in a hole, the outcome of its transaction
// may be unknown. Such a transaction counts as ended at the hole, and the consumer gets its records.

// Consumer says which batches of a partition a read_committed consumer gets.
type Consumer struct {
	// Outcomes follows the transactions. Add gives it the next batch, and Hides then reports whether a batch is a
	// marker or aborted.
	isolation.Outcomes
	First, Last int64 // the log start, and the offset before the first open transaction
	// Misplaced are intact batches that are left out, because they contradict the others.
	Misplaced []*Left
	// Contradictions are the records about whose abort the log and the .txnindex files disagree.
	Contradictions []Contradiction

	files map[string][]offsets.Span // by file, the positions of the valid batches
	path  string
	kept  []offsets.Span // the entry of files for path
}

// Consume reads the logs that a broker serves, until it knows the outcome of every transaction up to the offset last.
// If the logs are readable but the setup fails, for example at the checkpoint of the log start, it returns both a
// result and an error.
func Consume(ctx context.Context, s *store.Store, v *logdir.View, last int64) (*Consumer, error) {
	job := servedJob(v)
	setupErr := errors.Join(job.configure(s), job.alignReplicas(ctx))
	p := newPass(ctx, job, new(Options), new(reporter))
	c, err := p.consume(last)
	if err = cmp.Or(err, p.readErrors()); err != nil {
		return nil, err
	}
	return c, setupErr
}

// servedJob returns a Job for the logs that a broker serves. The field carved overrides the replica's list of logs.
func servedJob(v *logdir.View) *Job {
	return &Job{Replicas: []Replica{{Path: v.Path, partition: v.Partition, carved: intact.Served(v)}}}
}

// In selects the file that later calls of Gets refer to.
func (c *Consumer) In(path string) {
	if c != nil && path != c.path {
		c.path = path
		c.kept = c.files[filepath.Clean(path)]
	}
}

// Gets reports whether the batch at a position has records for the consumer. A nil Consumer gets
// all batches.
func (c *Consumer) Gets(b *recordbatch.Batch, position int64) bool {
	if c == nil {
		return true
	}
	inRange := b.LastOffset() >= c.First && b.LastOffset() <= c.Last
	return inRange && c.hasValidBatchAt(position) && !c.Hides(b)
}

// hasValidBatchAt is false for a batch that is damaged or misplaced, or was appended after Consume read the file.
func (c *Consumer) hasValidBatchAt(position int64) bool { return hasPosition(c.kept, position) }

// hasPosition reports whether one of some sorted byte ranges has a position.
func hasPosition(ranges []offsets.Span, position int64) bool {
	i := sort.Search(len(ranges), func(i int) bool { return ranges[i].First > position })
	return i > 0 && ranges[i-1].Has(position)
}

// errDecided ends a walk early.
var errDecided = errors.New("all outcomes are known")

// consume builds a Consumer, and uses up the pass. It begins at the first log, because any open
// transaction stops a consumer, and reads past last until all earlier transactions have ended.
func (p *pass) consume(last int64) (*Consumer, error) {
	defer p.close()
	r := newReplay()
	consumer := r.consumer
	r.resumed = consumer.resume(p.job.Replicas[0].partition)
	// As in a broker, the newest producer snapshot decides which transactions are open at its offset. No snapshot
	// describes a log that is merged from several replicas.
	if p.job.replicaCount() == 1 {
		consumer.Snapshot = newestSnapshot(p.job.Replicas[0].partition)
		r.forgetsBefore = startWithoutProducers(p.job.Replicas[0].partition, consumer.Snapshot)
	}
	if r.forgetsBefore > 0 {
		consumer.Snapshot = isolation.Snapshot{}
		consumer.ForgetOpen()
	}
	// The walk reports each batch that it leaves out as a *Left. Collect those with valid checksums whose offsets
	// don't fit, or with which a broker wouldn't load the log.
	p.report.tell = func(e Event) error {
		if l, ok := e.(*Left); ok && (l.Reason == OutOfPlace || l.Reason == Overlap || l.Reason == Refused) {
			consumer.Misplaced = append(consumer.Misplaced, l)
		}
		return nil
	}
	isEnough := func(next int64) bool { return next > last && consumer.IsFinal(last) }
	if err := p.replay(r, isEnough); err != nil {
		return nil, err
	}
	p.report.flush()
	for log, all := range r.valid {
		path := filepath.Clean(log.Path) // several logs have the same path if they were found in one disk image
		consumer.files[path] = append(consumer.files[path], all...)
	}
	for _, all := range consumer.files {
		slices.SortFunc(all, func(a, b offsets.Span) int { return cmp.Compare(a.First, b.First) })
	}
	consumer.First = p.job.LogStart
	consumer.Last = consumer.Stable() // the offset before the first open transaction
	return consumer, nil
}

// replay is a reading of a log that follows its transactions.
type replay struct {
	consumer      *Consumer
	valid         map[*intact.Log][]offsets.Span // the byte positions of the valid batches so far
	resumed       int64                          // the result of Consumer.resume
	forgetsBefore int64                          // the result of startWithoutProducers
}

func newReplay() *replay {
	return &replay{consumer: &Consumer{files: map[string][]offsets.Span{}}, valid: map[*intact.Log][]offsets.Span{}}
}

// replay gives the batches of the pass to r, until isEnough returns true for the first offset of the next one.
func (p *pass) replay(r *replay, isEnough func(next int64) bool) error {
	consumer, kept := r.consumer, r.valid
	expected := int64(-1) // the next offset; −1 before the first batch
	gaps := p.newUnseenGaps()
	indexes := p.newIndexComparison(consumer)
	// walk goes through the log in order. It calls the first function for each hole, and the second for each usable
	// batch, which has the offsets c.First to c.Last.
	err := p.walk(func(h hole) {
		// Lose marks the outcome of an open transaction as unknown if the function is nil or returns true.
		consumer.Lose(h.First, func(t isolation.Open) bool {
			// A transaction without records so far is only known from the snapshot at the offset resumed. If that is
			// 100, the transaction was still open at 100, so it can't have ended in a hole from 80 to 99.
			openBeforeHole := t.Records > 0 || h.Last >= r.resumed
			return openBeforeHole && (p.mayHaveEndedIn(t, h) || gaps.interrupt(t, h))
		})
		indexes.addHole(h)
		expected = h.Last + 1
	}, func(c *intact.Entry) error {
		if gaps.err != nil || isEnough(c.First) {
			return errDecided
		}
		// A gap for which no hole was reported means that the walk has read a batch before c but refused it, possibly a
		// marker. That is harmless if c is a marker that kafsck has made in place of a lost one. It is also harmless if
		// several sources are merged, because the merge leaves out the batches that one of them has compacted away.
		afterGap := expected >= 0 && c.First > expected
		singleSource := len(p.job.Replicas) == 1 // a replica's .swap files count as a second source
		afterLeftOut := afterGap && singleSource && p.replacementMarker(c) == nil
		// An Unproved batch is damaged, and its records merely parse.
		if c.Reliability() == intact.Unproved || afterLeftOut {
			consumer.Lose(c.First, nil) // any open transaction's marker may have been missed
		}
		indexes.add(&c.Batch)
		if c.Last < r.forgetsBefore {
			consumer.ForgetOpen()
		}
		expected = c.Last + 1
		// Note the bytes of the batch as valid, and join them with the previous range if the two are adjacent.
		if all := kept[c.Log]; len(all) > 0 && all[len(all)-1].Last+1 == c.FromPosition {
			all[len(all)-1].Last = c.ToPosition - 1
		} else {
			kept[c.Log] = append(all, offsets.Span{First: c.FromPosition, Last: c.ToPosition - 1})
		}
		return nil
	})
	if errors.Is(err, errDecided) {
		err = nil
	}
	return cmp.Or(err, gaps.err)
}

// mayHaveEndedIn reports whether the marker of a transaction may have been in a hole, and no file shows
// its outcome.
func (p *pass) mayHaveEndedIn(t isolation.Open, h hole) bool {
	// When the walk first finds a transaction open at a hole that may have had a marker, it searches the whole log for
	// lost markers; endings is nil until then. It lists the transactions for which no outcome was found, each with the
	// first hole that may have had its marker.
	undecidedHere := func(u Undecided) bool { return u.ProducerID == t.Producer && h.Has(u.Hole.First) }
	if e := p.job.endings; e != nil && slices.ContainsFunc(e.undecided, undecidedHere) {
		return true
	}
	// That search only covers visible losses, and transactions with a batch in the log, which leaves two cases. The
	// first is a hole without a visible cause.
	vanished := p.hasVanished(h)
	// The second is a transaction of which no record was seen, because it is only known from a snapshot. Any loss may
	// have had its marker, except in the tail, the endless hole after the last batch.
	if t.Records == 0 {
		lostBeforeLastBatch := h.lost && !h.isTail()
		return vanished || lostBeforeLastBatch
	}
	// If batches have vanished, the .txnindex files may still rule out a marker among them. The walk has
	// loaded them (witnesses) if a transaction is open at a hole. For example, the transaction begins at 10, and the
	// hole is 15 to 20. If an index lists an abort from 10 to 40, the transaction continued past the hole.
	if w := p.job.witnesses; vanished && w != nil {
		abort, listed := w.nextAbort(t.Producer, h.Last)
		return !listed || abort.FirstOffset > t.First
	}
	return vanished
}

// hasVanished reports whether compaction can't explain a hole that has no visible cause, such as damaged bytes. Compaction never
// removes the marker of records that it leaves. Its holes remain when a topic's policy changes to delete, and a new replica
// fetches them, so only the user's flag rules it out. Otherwise the hole counts if sanity-check fails for it.
func (p *pass) hasVanished(h hole) bool {
	job := p.job
	if h.lost || job.Policy != evidence.PolicyDelete {
		return false
	}
	replica := &job.Replicas[0]
	isWholePartition := job.replicaCount() == 1 && replica.partition != nil && replica.filter == nil && replica.partition.Remote == nil
	return !isWholePartition || job.store.PolicyFromFlag() == evidence.PolicyDelete || job.lacking(replica, h.Span, h.ended) != nil
}

// unseenGaps decides about the holes that pass for compaction, by the rule with which a .txnindex is rebuilt.
type unseenGaps struct {
	starts *txnstart.Finder // nil if the log is merged from several replicas, or comes from no partition
	err    error
}

func (p *pass) newUnseenGaps() *unseenGaps {
	partition := p.job.Replicas[0].partition
	if p.job.replicaCount() != 1 || partition == nil {
		return new(unseenGaps)
	}
	return &unseenGaps{starts: txnstart.New(p.ctx, partition.AfterSwaps())}
}

// interrupt reports whether the transaction's next marker may belong to a later one, because a segment is gone in the hole.
func (g *unseenGaps) interrupt(t isolation.Open, h hole) bool {
	if g.starts == nil || h.lost || g.err != nil {
		return false
	}
	var start txnstart.Start
	start, g.err = g.starts.Of(t.Producer, t.First, h.Last+1)
	return start.Earlier != nil && start.Offset >= h.First
}

// resume opens the transactions whose beginning retention has removed, using the producer snapshot for the start of
// the log. It returns the base offset of the first segment, at which they are open. Like a broker, it ignores a
// damaged snapshot.
func (c *Consumer) resume(p *logdir.Partition) (first int64) {
	if p == nil {
		return 0
	}
	first = p.FirstBase()
	for _, e := range logdir.Parse(logcheck.SnapshotFrom(p, first), statefile.ReadProducerSnapshot).Value.Entries {
		if e.InTransaction() && e.CurrentTxnFirstOffset < first {
			c.Begin(e.ProducerID, e.CurrentTxnFirstOffset)
		}
	}
	return first
}

// startWithoutProducers returns the log start offset if the next startup deletes even the newest snapshot, and so knows
// nothing about the transactions below that offset. Otherwise it returns 0. p may be nil.
func startWithoutProducers(p *logdir.Partition, newest isolation.Snapshot) int64 {
	if p == nil {
		return 0
	}
	known := situation.Of(p)
	if start := known.LogStart.DeletedBelow(); !known.Running() && !newest.SurvivesStart(start) {
		return start
	}
	return 0
}

// newestSnapshot returns the producer snapshot that a broker loads. p may be nil.
func newestSnapshot(p *logdir.Partition) isolation.Snapshot {
	if p != nil {
		for _, e := range slices.Backward(p.Snapshots) {
			if s := logdir.Parse(&e, statefile.ReadProducerSnapshot); s.OK() {
				return isolation.NewSnapshot(e.ParsedName.BaseOffset, s.Value.Entries)
			}
		}
	}
	return isolation.Snapshot{}
}
