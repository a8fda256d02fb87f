package ask

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/logdir/sniff"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/repair/decision"
	"github.com/kafsck/kafsck/internal/repair/rewrite"
	"github.com/kafsck/kafsck/internal/store/packed"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/recordbatch"
)

// misnamedLog is a file whose name doesn't fit its content, so that its records only seem to be lost. Here are three
// such files, which all should be the plain segment 450.log:
//
//	450.log.gz   a broker ignores it because of its name
//	450.log      it has the right name, but is still compressed
//	451.log      its batches begin at offset 450, below the base offset in its name
type misnamedLog struct {
	name string
	// compression is a format such as "gzip", or "" for a plain file.
	compression string
	// rightName is only set if the base offset in the name is wrong.
	rightName string
}

// MisnamedLogs searches the replicas that the repair would change for a misnamed file that may have the lost offsets.
// It returns the decision to restore that file before any records are given up, or nil if there is none.
func (q Partition) MisnamedLogs(changed []*rewrite.Log, lost offsets.Spans) *decision.Decision {
	sought := slices.Clone(lost)
	for i, span := range sought {
		if span.Last < span.First { // the end is unknown
			sought[i].Last = offsets.All.Last
		}
	}
	for _, l := range changed {
		r := l.Replica
		if logs := slices.Concat(ignoredLogs(r, sought), misreadLogs(r, sought)); len(logs) > 0 {
			return q.restoreFirst(r, logs, lost)
		}
	}
	return nil
}

// restoreFirst returns the decision that recommends restoring the first of the logs.
func (q Partition) restoreFirst(r *survey.Replica, logs []misnamedLog, lost offsets.Spans) *decision.Decision {
	brief, instruction := logs[0].remedy(r.Path)
	if len(logs) > 1 {
		instruction += ". The directory has " + text.Count(len(logs)-1, "more such file")
	}
	restore := advice.Change(instruction)
	restore.More = []advice.Step{advice.Do("afterwards, repeat this check")}
	giveUp := q.acceptLoss("only if neither that file nor a backup has the records, accept their loss")
	return &decision.Decision{
		Kind:           decision.Lost,
		Path:           r.Path,
		RecordsAtStake: countOf(lost),
		Copies:         decision.CopyStates(q.Seen),
		MisnamedLog:    logs[0].name,
		Situation:      fmt.Sprintf("no replica has %s, but they may be in %s, which a broker can't use as it is", lost, logs[0].name),
		Choices:        []advice.Step{restore, q.fromBackup(), giveUp},
		Advice:         brief + " first",
		ShortAdvice:    brief,
		Recommended:    restore,
	}
}

// remedy says what to do with the file, in a few words and in full.
func (m misnamedLog) remedy(dir string) (brief, instruction string) {
	const segmentName = "just the 20-digit base offset and .log"
	path := filepath.Join(dir, m.name)
	switch {
	case m.compression != "":
		return "decompress the segment", fmt.Sprintf("decompress the %s file %s. The name of the result must be %s", m.compression, path, segmentName)
	case m.rightName != "":
		return "rename the segment", fmt.Sprintf("rename %s to %s, and also rename any indexes that have the same wrong number", path, m.rightName)
	}
	return "rename the segment", fmt.Sprintf("rename %s, so that its name is %s", path, segmentName)
}

// ignoredLogs returns the files that a broker doesn't load, for the first range of lost offsets that has any.
func ignoredLogs(r *survey.Replica, lost offsets.Spans) (found []misnamedLog) {
	for _, span := range lost {
		for _, name := range r.Listing.IgnoredLogs(span.First, span.Last) {
			compression := packed.Compression(r.Listing.FS(), filepath.Join(r.Path, name))
			found = append(found, misnamedLog{name: name, compression: compression})
		}
		if found != nil {
			break
		}
	}
	return found
}

// misreadLogs returns the logs that a broker loads, but that are compressed or have the wrong base offset.
func misreadLogs(r *survey.Replica, lost offsets.Spans) (found []misnamedLog) {
	harmsLog := func(f *finding.Finding) bool { return f.Code.Class().HarmsLog() }
	for _, log := range r.Listing.Logs() {
		if !r.FoundIn(log.Path, harmsLog) {
			continue
		}
		if compression := packed.Compression(log.FS(), log.Path); compression != "" {
			found = append(found, misnamedLog{name: log.Name, compression: compression})
		} else if name := rightNameOf(r, &log, lost); name != "" {
			found = append(found, misnamedLog{name: log.Name, rightName: name})
		}
	}
	return found
}

// rightNameOf returns the name under which a log would supply lost offsets from below its base offset, or "".
func rightNameOf(r *survey.Replica, log *logdir.Entry, lost offsets.Spans) string {
	first, confirmed := confirmedFirstBatch(log)
	if !confirmed || first.First >= log.ParsedName.BaseOffset {
		return ""
	}
	// A batch that repeats offsets which the replica already has is only a duplicate, and fills no gap.
	fillsGap := lost.Touches(first) && !r.PresentOffsets().Touches(first)
	nameIsTaken := slices.ContainsFunc(r.Listing.Logs(), func(other logdir.Entry) bool { return other.ParsedName.BaseOffset == first.First })
	if !fillsGap || nameIsTaken {
		return ""
	}
	return logdir.FileName(first.First, logdir.KindLog)
}

// confirmedFirstBatch returns the offsets of a log's first batch. No checksum covers them, so they are only confirmed
// if the second batch continues them.
func confirmedFirstBatch(log *logdir.Entry) (first offsets.Span, confirmed bool) {
	for b, err := range log.Batches(recordbatch.Options{To: sniff.HeadSize}) {
		if err != nil {
			return first, false // the repair reports the error when it reads the log
		}
		if b.Position > 0 {
			return first, b.BaseOffset() == first.Last+1
		}
		first = offsets.Span{First: b.BaseOffset(), Last: b.LastOffset()}
	}
	return first, false
}
