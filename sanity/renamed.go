package sanity

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/loose"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// A file such as 450.log.bak in a gap of a compacted log is either a renamed segment, or an old copy of one that the cleaner
// has removed since. Package loose tells them apart.

// reportRenamedSegments reports the logs in gaps, except those that would change no key. They share one finding, so
// that it has the whole loss.
func (p *partitionCheck) reportRenamedSegments() {
	logs := p.neededLogsInGaps()
	if len(logs) == 0 {
		return
	}
	first := &logs[0]
	f := finding.About(finding.SegmentRenamed, first.Subject())
	f.Offset, f.LastOffset = first.Offsets.First, logs[len(logs)-1].Offsets.Last
	f.Detail.RecordsAtRisk = true
	var keys int64
	areAllCounted := true
	for _, log := range logs {
		n, isCounted := log.need.Records, log.hasCountOfKeys()
		says := fmt.Sprintf("it is named after a segment at offset %d", log.Offsets.First)
		if isCounted {
			says = "it has the latest record of " + text.Count(n, "key")
		}
		f.Detail.Evidence = append(f.Detail.Evidence, finding.Claim{File: log.Path, Says: says, LastOffset: log.Offsets.Last})
		keys += n
		areAllCounted = areAllCounted && isCounted
		if log.IsMarkedDeleted() {
			f.Broker = f.Readers().Name + " skip the gap, and the next startup removes every .deleted file"
		}
	}
	files := first.Name
	if len(logs) > 1 {
		files += " and " + text.Count(len(logs)-1, "more file")
	}
	f.Message = fmt.Sprintf("the records of a gap may be in %s, which a broker ignores", files)
	if areAllCounted {
		f.Internal.StoredRecords = &keys
		f.Message = fmt.Sprintf("the latest record of %s is only in %s, which a broker ignores", text.Count(keys, "key"), files)
	}
	p.report.add(f)
}

// renamedSegment is a log in a gap, and what the partition needs from it.
type renamedSegment struct {
	evidence.LogInGap
	need loose.Need
}

func (s *renamedSegment) hasCountOfKeys() bool {
	return s.MayBeOldCopy && s.need.Records > 0 && !s.need.AreKeysUnknown
}

// isSuspicious is stricter for .deleted files, because the cleaner leaves them in every gap.
func (s *renamedSegment) isSuspicious() bool {
	if s.IsMarkedDeleted() {
		return s.hasCountOfKeys()
	}
	return s.need.Verdict() != loose.MayGo
}

// neededLogsInGaps returns the logs in gaps that the partition may need.
func (p *partitionCheck) neededLogsInGaps() (needed []renamedSegment) {
	state := p.partitionState
	if state.LogsInGaps == nil {
		return nil
	}
	log := loose.Log{
		Copies:         []*logdir.Partition{p.listing.AfterSwaps()},
		DeletedBelow:   situation.LogStartOf(p.listing).DeletedBelow(),
		Epochs:         state.Epochs,
		MayBeCompacted: true,
		CleanedTo:      offsets.All.Last, // no broker minds these files, so only a key that would change is worth a warning
	}
	var files []logdir.Entry
	for _, inGap := range state.LogsInGaps {
		files = append(files, inGap.Entry)
		if !inGap.MayBeOldCopy {
			log.Lost = log.Lost.Plus(offsets.Spans{inGap.Offsets})
		}
	}
	needs, err := loose.Compare(p.ctx, log, files...)
	if err != nil {
		return nil
	}
	for i, inGap := range state.LogsInGaps {
		if s := (renamedSegment{inGap, needs[i]}); s.isSuspicious() {
			needed = append(needed, s)
		}
	}
	return needed
}
