package salvage

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// The salvage of a partition may take two attempts. Damage can hide a transaction's marker, which only shows after its
// records were copied. Salvage then decides the outcomes of all such transactions (job.endings), and writes new
// markers. If one must be aborted but no offset is free for the marker, its records have to be left out. The first
// attempt then fails with errWithheld, and the second knows the outcomes from the start.

// save salvages one partition into out. If it fails or is interrupted, nothing of the
// partition remains. The summary is reported last.
func (j *Job) save(ctx context.Context, out *place.Dir, o *Options) error {
	// Remove the manifest of an earlier run.
	if err := out.Drop(j.Name + manifestSuffix); err != nil {
		return err
	}
	m := &manifest{tell: o.Tell} // Tell also receives each event, to show it to the user
	return j.attemptWithOpenFiles(ctx, func(held *Job) error {
		// The files of a set get their final names together, or are discarded together.
		return out.Write(j.paths(), func(set *place.Set) error {
			if err := m.begin(set, j.Name); err != nil {
				return err
			}
			m.provisional = held.mayAskForOutcome(o)
			r := newRun(ctx, held, o, m.add)
			defer r.close()
			r.manifest = m
			r.redactor = o.redactor
			r.writer = newWriter(set, held, o, r.report)
			r.report.summary.Directory = set.Path(j.Name)
			return r.copy()
		})
	})
}

// attemptWithOpenFiles makes one or two attempts. held is the job with all its files held open, so that both read the same data.
func (j *Job) attemptWithOpenFiles(ctx context.Context, attempt func(held *Job) error) error {
	return j.withOpenFiles(ctx, func(held *Job) error {
		if err := attempt(held); !errors.Is(err, errWithheld) {
			return err
		}
		return attempt(held)
	})
}

// run copies the intact batches of one partition. Its pass reads and merges the replicas, its writer writes the new
// segments, and r.report keeps the totals and sends the events to the manifest. r.report.err has the first error of
// sending one, which fails the run at its end.
type run struct {
	*pass
	writer        *writer
	manifest      *manifest
	copiedEpochs  leaderepoch.Builder // the leader epochs of the copied batches
	reported      map[string]bool     // files already reported as left out
	hasUnreadFile bool                // a file other than a log could not be read
	samples       sampler             // picks sample records of a log that was found on a disk image
	outcomes      isolation.Outcomes  // how the transactions in the copied batches ended
	// unknownOutcomes means that records were printed as committed, although their transaction may have been aborted.
	unknownOutcomes bool
	// lastPlaceholders wait for a later batch, because the log must not end with them (writer.mustEndInRecord).
	lastPlaceholders []*intact.Entry
	// hasLostEnd means that other files prove a loss in the damaged end of the log.
	hasLostEnd bool
}

func newRun(ctx context.Context, job *Job, o *Options, tell func(Event) error) *run {
	report := &reporter{name: job.Name, tell: tell, summary: Summary{
		Type: "salvage-summary", Version: manifestVersion, Partition: job.Name, Replicas: job.replicaCount(),
		FirstOffset: -1, LogEndOffset: -1, LogStartOffset: Offset(job.LogStart), RemoteBelow: -1,
		Interval: job.config.IndexInterval.Value, IntervalSource: job.config.IndexInterval.Source,
		Compacted: job.Policy == evidence.PolicyCompact, Redacted: o.Redact, OmitsDeleted: job.omitsDeleted(o),
	}}
	r := &run{pass: newPass(ctx, job, o, report), reported: map[string]bool{}}
	r.stop = rangeEnd{last: o.requested().Last}
	r.beginAtLostOffsets()
	return r
}

// resetsEpochs reports whether the batches get leader epoch 0. They do if the result replaces a partition (--for,
// described by Fit) whose topic was deleted and created again. With the old epochs, its followers would permanently
// drop out of sync.
func (r *run) resetsEpochs() bool { return r.job.Fit != nil && r.job.Fit.Restart }

// copy writes the new partition directory, and reports its summary.
func (r *run) copy() error {
	// walk visits the merged batches in order, including the new markers, and each range of offsets without a batch.
	if err := r.walk(r.reportHole, r.copyBatch); err != nil {
		return err
	}
	r.countUnchosenAtEnd()
	for _, c := range r.lastPlaceholders {
		const firstReplica = 0
		r.report.Left(firstReplica, c.Left(LastPlaceholder, "brokers never finish reading this topic if its log ends with an empty batch"))
	}
	if err := r.endCut(); err != nil {
		return err
	}
	// This attempt can no longer be abandoned, so the manifest may pass on the events that it has held back.
	r.manifest.provisional = false
	if err := r.writer.finish(); err != nil {
		return err
	}
	r.reportUnusableEpochsAndTopicIDs()
	if err := errors.Join(r.writeEpochsAndTopicID(), r.copyControllerFiles()); err != nil {
		return err
	}
	r.reportOtherFiles()
	s := &r.report.summary
	s.Segments = r.writer.segments
	s.Undecided = r.outcomes.Undecided() // the records of transactions that are open, or whose marker may be lost
	if r.writer.start >= 0 {             // the result has a segment
		s.LogEndOffset = Offset(r.writer.end)
	}
	// If a marker is lost and no file shows the outcome, salvage has assumed one. The records of such a transaction count as
	// undecided too, unless a cut ends before its hole.
	if r.job.endings != nil {
		for _, u := range r.job.endings.undecided {
			if u.Hole.First <= r.stop.last {
				s.Assumed += u.Records
			}
		}
		s.Undecided += s.Assumed
	}
	return r.summarize()
}

// endCut describes a cut in the summary, or fails if there was nothing to cut or the result would be unusable.
func (r *run) endCut() error {
	requested := r.options.Range
	if requested == nil {
		return nil
	}
	r.report.flush()
	s := &r.report.summary
	damagedRanges := s.Left.Ranges - r.report.unfinishedBatches
	if s.Batches+damagedRanges+s.Gaps == 0 && r.readErrors() == nil {
		if requested.First < r.job.LogStart {
			return fmt.Errorf("%s: %w, because those below offset %d were deleted", r.job.Replicas[0].Path, ErrNotInRange, r.job.LogStart)
		}
		return fmt.Errorf("%s: %w", r.job.Replicas[0].Path, ErrNotInRange)
	}
	if name, _ := logdir.ParsePartitionDir(r.job.Name); name.IsMetadata() && r.writer.start > 0 {
		return fmt.Errorf("%s: this cut would begin at offset %d, %w", r.job.Replicas[0].Path, r.writer.start, errMetadataStart)
	}
	s.Cut = &Cut{FirstOffset: Offset(requested.First), LastOffset: -1, ExtendedTo: -1}
	if requested.Last != everything.Last {
		s.Cut.LastOffset = Offset(requested.Last)
	}
	if r.stop.last > requested.Last {
		s.Cut.ExtendedTo = Offset(r.stop.last)
	}
	return nil
}

func (r *run) copyBatch(c *intact.Entry) error {
	// From the first transactional batch until the outcomes are decided or chosen, this attempt may still be abandoned. The
	// manifest is provisional for that time, and holds back its events from the user.
	sawTransaction := r.manifest.provisional || c.Batch.IsTransactional()
	r.manifest.provisional = sawTransaction && (r.job.endings == nil || r.job.mayAskForOutcome(r.options))
	r.outcomes.Add(&c.Batch)
	r.noteSupplier(c)
	if c.Healed != nil { // the batch was damaged, and --heal has corrected it
		r.report.healed(c.Healed)
	}
	if r.resetsEpochs() && !c.Batch.IsLegacy() {
		const leaderEpoch = 0
		if err := c.Rewrite(c.First, leaderEpoch); err != nil {
			return err
		}
	}
	// An empty batch that an earlier repair left in __transaction_state could hang the transaction coordinator, so it
	// is replaced with one that has a record.
	c.ReplaceUnsafePlaceholder(r.job.Name)
	r.copiedEpochs.Add(&c.Batch)
	if r.job.carved() { // the log was found on a disk image, so samples help to recognize its topic
		if sample := r.samples.sample(r.job.Name, &c.Batch); sample != nil {
			r.report.say(sample)
		}
	}
	return r.write(c)
}

// write adds a batch to the new log. An empty placeholder at which that log must not end is only written once another batch
// follows it.
func (r *run) write(c *intact.Entry) error {
	if r.writer.mustEndInRecord && logcheck.IsEmptyPlaceholder(&c.Batch) {
		waiting := *c
		waiting.Batch.Data = bytes.Clone(c.Batch.Data) // the walk reuses these bytes
		r.lastPlaceholders = append(r.lastPlaceholders, &waiting)
		return nil
	}
	for _, placeholder := range r.lastPlaceholders {
		if err := r.writer.add(placeholder, nil); err != nil {
			return err
		}
	}
	r.lastPlaceholders = nil
	return r.writer.add(c, r.replacementMarker(c)) // the marker is nil for a batch that comes from a replica
}

// noteSupplier counts a batch for the replica that it comes from, so that the summary can say what the other replicas
// have added to the first one (index 0).
func (r *run) noteSupplier(c *intact.Entry) {
	isNewMarker := c.Reader() == nil
	// A batch that the first replica has intact doesn't count, whichever copy the merge took. With --heal, the first
	// replica may only have it as a corrected batch, so the replica from which c was taken decides.
	intactInFirst := r.merger.Holds(0) && !r.options.Heal
	if isNewMarker || intactInFirst {
		return
	}
	replica := r.merger.ReplicaOf(c)
	// One replica can have several adjacent entries in job.Replicas, such as a second one for its .swap files.
	for replica > 0 && r.job.Replicas[replica].partOfPrevious {
		replica--
	}
	if replica > 0 {
		r.report.supplied(r.job.Replicas[replica].Path, c.Records)
	}
}

// summarize ends the report.
func (r *run) summarize() error {
	r.report.flush()
	s := &r.report.summary
	// The readers look ahead, so they may know of a damaged end that a cut doesn't reach.
	s.TailDamaged = r.sawLogEnd && r.merger.TailDamaged()
	for i := range r.job.Replicas {
		reader := r.merger.Reader(i)
		s.Unreadable += reader.Unreadable()
		s.Healable.Batches += reader.Healable().Batches
		s.Healable.Records += reader.Healable().Records
	}
	if remote := r.job.remoteRange(); remote.Remote(r.options.requested().First, r.options.requested().Last) {
		s.RemoteBelow = Offset(remote.LocalStart)
		s.RemoteNote = remote.RemoteNote()
	}
	// Uploads go in order, so no later gap can have been uploaded unless the first one was.
	if gap := r.report.firstGap; gap != nil && r.job.Fit != nil {
		s.HidesRemote = r.job.mayBeInRemoteStorage(*gap)
	}
	s.Outcome = r.outcome()
	r.report.say(s)
	return r.report.err
}
