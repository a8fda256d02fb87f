package assess

import (
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// A walk over a log reports all unreadable bytes as errors, because it only sees the file. This file decides what they mean
// where that file is.

// Rate gives a finding about a file of a partition its severity. It considers how the log ends, whether a running broker is
// writing the file, and whether it was packed beside one. The end is only rated if the finding is about log. That is nil
// if the caller's view confirms the finding, which saves reading the damage again beside a running broker.
func (a Assessor) Rate(p *logdir.Partition, log *logdir.Entry, f *finding.Finding) {
	if log != nil {
		if log.Path == f.File && log.ParsedName.Kind == logdir.KindLog {
			if a.IsTornBeforeZeros(p, log, f) {
				f.Code = finding.LogTornTail
				f.Message = "only the beginning of the batch was written, and preallocated zeros follow"
			}
			if f.Code.IsTail() {
				a.rateEnd(p, log, f)
			}
		}
		if why := p.UnfinishedWrite(f); why != "" {
			excuse(f, why)
		}
	}
	evidence.ExcuseIfPacked(p, f, a.store.Evidence)
}

func excuse(f *finding.Finding, why string) {
	f.Severity = finding.Info
	f.Broker = why
}

// rateEnd rates a torn batch or zeros at the end of a log. A torn batch is one that the file has only the beginning of.
//
// Such an end is expected in the newest segment while a broker writes to it, and after a crash, where recovery removes
// it. A copy of such a segment may end in preallocated zeros too, but nothing is going to complete or remove its torn
// batch. Anywhere else the end stays an error: a broker fails at it, or appends batches after it that nobody can read.
func (a Assessor) rateEnd(p *logdir.Partition, log *logdir.Entry, f *finding.Finding) {
	segment, known := logcheck.SegmentOf(log, p), situation.OfFile(log, p)
	segment.RefineTail(f)
	f.Internal.InCopy = known.InCopy()
	isTorn := f.Code == finding.LogTornTail
	isRolled := segment.Next >= 0 || f.Detail.ContinueOffset != nil || log.ParsedName.Suffix == logdir.Swap
	switch {
	case isRolled:
	case known.Running():
		excuse(f, logdir.MidWrite)
	case !isTorn && known.Suffix == logdir.Delete:
		excuse(f, "the broker deletes the directory without reading this file")
	case known.Closed():
	case known.InCopy() && isTorn:
	case known.InCopy() && p.SegmentOfNamed(log).IsIndexedFrom(f.Position):
		f.Message += ", but the .index shows that there were batches"
	default:
		f.Severity = finding.Warning
		if segment.EffectAtEnd(f, known, segment.LacksIndex()) == "" { // otherwise the walk has described it
			finding.SetUsualEffect(f)
		}
		if !isTorn && a.mayHideBatches(p, log, f) {
			f.Detail.MayHideBatches = true
			f.Message += "; these may have replaced batches, because nothing shows that the log was preallocated"
		}
	}
}
