package dump

import (
	"cmp"
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/sanity"
)

// indexChecks compares the indexes of a partition with their logs. An .index is dumped before
// its log, but its check waits until the log is dumped, so that the log is read only once.
type indexChecks struct {
	view    *logdir.View // nil for a file that was named by itself
	waiting *logdir.Entry
	row     int // of the waiting index

	log      *logdir.Entry // the log of the segment that was checked last
	findings []finding.Finding
	damage   []finding.Finding // of that log
	reverts  bool              // see indexcheck.Convention
}

// checkIndexSoon reports what is wrong with an index, now or after its log.
func (r *run) checkIndexSoon(e *logdir.Entry) error {
	if j := &r.indexChecks; j.view != nil && !j.view.Live && j.waiting == nil && r.MaxBytes < 0 && r.Limit < 0 {
		if log := j.view.SegmentOf(e).Log; log != nil && e.Name < log.Name {
			j.waiting, j.row = e, len(r.rows)-1
			return nil
		}
	}
	return r.checkIndexNow(e)
}

func (j *indexChecks) waitsFor(log *logdir.Entry) bool {
	return j.waiting != nil && j.view.SegmentOf(j.waiting).Log.Path == log.Path
}

// checkedChunks yields the log for which an index waits, and checks its indexes meanwhile.
func (r *run) checkedChunks(yield func(*recordbatch.Chunk, error) bool) {
	j := &r.indexChecks
	segment := j.view.SegmentOf(j.waiting)
	if sanity.TapSegment(r.ctx, r.store, j.view.Partition, &segment, func(_ string, c *recordbatch.Chunk, err error) bool { return yield(c, err) }) {
		j.log, j.findings, j.damage = segment.Log, nil, nil
		j.reverts = false
	}
}

// checkWaitingIndex reports the faults of the waiting index once its log has been dumped.
func (r *run) checkWaitingIndex(dumped *logdir.Entry) error {
	index := r.indexChecks.waiting
	if !r.indexChecks.waitsFor(dumped) || r.ended() != nil {
		return nil
	}
	r.indexChecks.waiting = nil
	r.sink.begin(index, &r.rows[r.indexChecks.row], false)
	return r.checkIndexNow(index)
}

// checkIndexNow reports what is wrong with an index, by itself and compared with its log.
func (r *run) checkIndexNow(e *logdir.Entry) error {
	j, p := &r.indexChecks, e.Partition()
	segment := p.SegmentOf(e)
	if j.view == nil {
		segment = p.SegmentOfNamed(e).Only(e.File.Kind)
	}
	if j.view == nil || segment.Log == nil || segment.Log != j.log {
		check := sanity.CheckSegment
		if j.view != nil && e.File.Suffix == logdir.NoSuffix {
			check = sanity.CheckWholeSegment
		}
		x, err := check(r.ctx, r.store, p, &segment, r.Workers)
		if err != nil {
			return err
		}
		r.sink.out.Findings(x.Missing(&segment)...)
		j.log, j.findings, j.damage = segment.Log, x.Findings, x.Damage
		j.reverts = x.Offsets != nil && x.Offsets.Convention.Reverts
	}
	faults := slices.DeleteFunc(slices.Clone(j.findings), func(f finding.Finding) bool {
		return f.File != e.Path || f.Severity == finding.Info && !isUntrimmed(&f, p, &segment)
	})
	r.sink.faults(faults)
	logIsDumped := j.view != nil || r.store.IsNamed(segment.Log)
	if r.VerifyIndexOnly && !logIsDumped {
		for i := range j.damage {
			p.Excuse(&j.damage[i])
		}
		r.sink.out.Findings(j.damage...)
	}
	logIsDamaged := slices.ContainsFunc(j.damage, func(f finding.Finding) bool { return f.Severity == finding.Error })
	hasOddEntry := j.reverts && e.File.Kind == logdir.KindOffsetIndex
	if r.Format == Text && (len(faults) > 0 || logIsDamaged || hasOddEntry) {
		return cmp.Or(r.sink.err, r.indexInKafkasWords(e))
	}
	return r.sink.err
}
