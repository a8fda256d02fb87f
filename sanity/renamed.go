package sanity

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/check/intact"
	"github.com/kafsck/kafsck/internal/check/latest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store/packed"
	"github.com/kafsck/kafsck/internal/text"
)

// A file such as 450.log.bak in a gap of a compacted log is either a renamed segment, or an old copy of one that the cleaner
// has removed since. Only the keys tell them apart, because the cleaner keeps the latest value of each.

// reportRenamedSegments reports the logs in gaps, except those that would change no key. They share one finding, so
// that it has the whole loss.
func (p *partitionCheck) reportRenamedSegments() {
	logs := slices.Clone(p.partitionState.LogsInGaps)
	needed := p.countNeededRecords(logs)
	logs = slices.DeleteFunc(logs, func(log evidence.LogInGap) bool {
		n, isCounted := needed[log.Path]
		// The cleaner leaves .deleted files in every gap, so only their records make them suspicious.
		return n == 0 && (isCounted || log.IsMarkedDeleted())
	})
	if len(logs) == 0 || p.ctx.Err() != nil {
		return
	}
	first := &logs[0]
	f := finding.At(finding.SegmentRenamed, first.Path)
	f.Offset, f.LastOffset = first.Offsets.First, logs[len(logs)-1].Offsets.Last
	f.Detail.RecordsAtRisk = true
	var keys int64
	areAllCounted := true
	for _, log := range logs {
		n, isCounted := needed[log.Path]
		says := fmt.Sprintf("it is named after a segment at offset %d", log.Offsets.First)
		if isCounted {
			says = "it has the latest record of " + text.Count(n, "key")
		}
		f.Detail.Evidence = append(f.Detail.Evidence, finding.Claim{File: log.Path, Says: says, LastOffset: log.Offsets.Last})
		keys += n
		areAllCounted = areAllCounted && isCounted
		if log.IsMarkedDeleted() {
			f.Broker = "consumers skip the gap, and the next startup removes every .deleted file"
		}
	}
	files := first.Name
	if len(logs) > 1 {
		files += " and " + text.Count(len(logs)-1, "more file")
	}
	f.Message = fmt.Sprintf("the records of a gap may be in %s, which a broker ignores", files)
	if areAllCounted {
		f.Detail.StoredRecords = &keys
		f.Message = fmt.Sprintf("the latest record of %s is only in %s, which a broker ignores", text.Count(keys, "key"), files)
	}
	p.report.add(f)
}

// countNeededRecords returns a count for each log that may be an old copy and can be read, by its path.
func (p *partitionCheck) countNeededRecords(inGaps []evidence.LogInGap) map[string]int64 {
	var candidates []*intact.Log
	for _, log := range inGaps {
		if log.MayBeOldCopy && packed.Compression(log.FS(), log.Path) == "" {
			candidates = append(candidates, intact.Logs([]logdir.Entry{log.Entry}, nil /* the indexes belong to other logs */)...)
		}
	}
	if candidates == nil {
		return nil
	}
	loaded := p.listing.AfterSwaps()
	all := slices.Concat(candidates, intact.Logs(loaded.Logs(), loaded))
	slices.SortStableFunc(all, func(a, b *intact.Log) int { return cmp.Compare(a.BaseOffset, b.BaseOffset) })
	counts, err := latest.Needed(p.ctx, all, candidates)
	if err != nil {
		return nil // the files are reported without a count
	}
	byPath := make(map[string]int64)
	for log, n := range counts {
		byPath[log.Path] = n
	}
	return byPath
}
