package dump

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/sanity"
)

// indexChecks compares the indexes of a partition with their logs. An .index is dumped before
// its log, but its check waits until the log is dumped, so that the log is read only once.
type indexChecks struct {
	view    *logdir.View  // the partition's files; nil for a file that was named by itself
	waiting *logdir.Entry // the index whose check waits for the dump of its log, or nil
	row     int           // the index in run.summaries of the summary of the waiting index

	log      *logdir.Entry     // the log of the segment that was checked last
	findings []finding.Finding // about the indexes of that segment
	damage   []finding.Finding // of that log
	// mixesConventions means that the .index has an entry with the first offset of its batch (as before
	// Kafka 2.0) after one with the last offset. That is harmless, but Kafka's tool reports it.
	mixesConventions bool
}

// checkIndexSoon reports what is wrong with an index, now or after its log.
func (r *run) checkIndexSoon(e *logdir.Entry) error {
	checks := &r.indexChecks
	dumpsWholeLogs := r.MaxBytes < 0 && r.Limit < 0
	// If a broker is running, the log may change between the dumps of the two files.
	if checks.view != nil && !checks.view.LockHeld && checks.waiting == nil && dumpsWholeLogs {
		// Files are dumped in the order of their names, so the .log is still to come only for an .index.
		if log := checks.view.SegmentOf(e).Log; log != nil && e.Name < log.Name {
			checks.waiting = e
			checks.row = len(r.summaries) - 1
			return nil
		}
	}
	return r.checkIndexNow(e)
}

func (checks *indexChecks) waitsFor(log *logdir.Entry) bool {
	return checks.waiting != nil && checks.view.SegmentOf(checks.waiting).Log.Path == log.Path
}

// checkedChunks yields the log for which an index waits, and checks its indexes meanwhile.
// If that finds no fault, it records the segment as checked. Otherwise checkIndexNow reads the log again for details.
func (r *run) checkedChunks(yield func(*recordbatch.Chunk, error) bool) {
	checks := &r.indexChecks
	segment := checks.view.SegmentOf(checks.waiting)
	passOn := func(_ string, c *recordbatch.Chunk, err error) bool { return yield(c, err) }
	if faultless := sanity.In(r.store).TapSegment(r.ctx, checks.view.Partition, &segment, passOn); faultless {
		checks.log, checks.findings, checks.damage = segment.Log, nil, nil
		checks.mixesConventions = false
	}
}

// checkWaitingIndex reports the faults of the waiting index once its log has been dumped.
func (r *run) checkWaitingIndex(dumped *logdir.Entry) error {
	index := r.indexChecks.waiting
	if !r.indexChecks.waitsFor(dumped) || r.stopReason() != nil {
		return nil
	}
	r.indexChecks.waiting = nil
	// Go back to the index, so that the faults count in its summary.
	r.sink.begin(index, &r.summaries[r.indexChecks.row])
	return r.checkIndexNow(index)
}

// checkIndexNow reports what is wrong with an index, by itself and compared with its log.
func (r *run) checkIndexNow(e *logdir.Entry) error {
	checks, p := &r.indexChecks, e.Partition()
	segment := p.SegmentOf(e)
	if checks.view == nil {
		// The user named this index, so skip the segment's other indexes. Its log may have a suffix such as .deleted,
		// if the index does.
		segment = p.SegmentOfNamed(e).Only(e.ParsedName.Kind)
	}
	alreadyChecked := checks.view != nil && segment.Log != nil && segment.Log == checks.log
	if !alreadyChecked {
		check := sanity.In(r.store).CheckSegment
		if checks.view != nil && e.ParsedName.Suffix == logdir.NoSuffix {
			check = sanity.In(r.store).CheckWholeSegment // it also reports the indexes that are missing
		}
		x, err := check(r.ctx, p, &segment, r.Workers)
		if err != nil {
			return err
		}
		r.sink.report(x.Missing(&segment)...)
		checks.log, checks.findings, checks.damage = segment.Log, x.Findings, x.Damage
		checks.mixesConventions = x.Offsets != nil && x.Offsets.Convention.Reverts
	}
	// Findings of severity Info are left out, except the one about untrimmed zeros, which Kafka's tool may take for
	// an entry.
	faults := slices.DeleteFunc(slices.Clone(checks.findings), func(f finding.Finding) bool {
		if f.File != e.Path {
			return true
		}
		return f.Severity == finding.Info && !isUntrimmed(&f, p, &segment)
	})
	r.sink.faults(faults)
	// The dump of a log reports its damage. If the log isn't dumped, --verify-index-only reports that damage here.
	logIsDumped := checks.view != nil || r.store.IsNamed(segment.Log)
	if r.VerifyIndexOnly && !logIsDumped {
		r.sink.report(checks.damage...)
	}
	logIsDamaged := slices.ContainsFunc(checks.damage, func(f finding.Finding) bool { return f.Severity == finding.Error })
	hasOddEntry := checks.mixesConventions && e.ParsedName.Kind == logdir.KindOffsetIndex
	// Text output also shows what Kafka's tool says about the index, after a note on what that means.
	switch {
	case r.Format != Text:
	case len(faults) > 0:
		return cmp.Or(r.sink.err, r.writeKafkaIndexReport(e, sameDamage))
	case logIsDamaged && !r.OnlyDamaged:
		return cmp.Or(r.sink.err, r.writeKafkaIndexReport(e, damagedLog))
	case hasOddEntry:
		return cmp.Or(r.sink.err, r.writeKafkaIndexReport(e, falseAlarm))
	}
	return r.sink.err
}
