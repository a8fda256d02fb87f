package ask

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store/packed"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
	"github.com/kafsck/kafsck/recordbatch"
)

// misnamedLog is a file whose name doesn't fit its content, so that its records only seem to be lost. Here are three
// such files, which all should be the plain segment 450.log:
//
//	450.log.gz   a broker ignores it because of its name
//	450.log      it has the right name, but is still compressed
//	451.log      its batches begin at offset 450, below the base offset in its name
type misnamedLog struct {
	survey.PossibleCopy
	// rightName is only set if the base offset in the name is wrong.
	rightName string
}

// MisnamedLogs searches the possible copies, and the replicas that the repair would change, for a file with the lost offsets.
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
		if logs := slices.Concat(q.possibleCopies(sought), misreadLogs(r, sought)); len(logs) > 0 {
			return q.restoreFirst(r, logs, lost)
		}
	}
	return nil
}

// restoreFirst returns the decision that recommends restoring the first of the logs.
func (q Partition) restoreFirst(r *survey.Replica, logs []misnamedLog, lost offsets.Spans) *decision.Decision {
	brief, restore := q.remedyForFirst(logs)
	d := &decision.Decision{
		Kind:           decision.Lost,
		Path:           r.Path,
		RecordsAtStake: countOf(lost),
		Copies:         decision.CopyStates(q.Seen),
		MisnamedLog:    logs[0].Name,
		Situation:      fmt.Sprintf("no replica has %s, but they may be in %s, which a broker can't use as it is", lost, logs[0].Name),
		Choices:        []advice.Step{restore, q.fromBackup()},
		Advice:         brief + " first",
		ShortAdvice:    brief,
		Recommended:    restore,
	}
	q.offerLoss(d, "only if neither that file nor a backup has the records, accept their loss")
	return d
}

// RecommendPossibleCopy replaces the recommendation of a decision about a loss, if a file may still have the records.
func (q Partition) RecommendPossibleCopy(d *decision.Decision) {
	logs := q.possibleCopies(offsets.Spans{offsets.All})
	if logs == nil {
		return
	}
	brief, restore := q.remedyForFirst(logs)
	d.Recommend(advice.ToRestore, restore)
	d.MisnamedLog = logs[0].Name
	d.Advice = brief + " first"
	d.ShortAdvice = brief
}

// remedyForFirst says what to do with the first of the files, in a few words and as a step.
func (q Partition) remedyForFirst(logs []misnamedLog) (brief string, step advice.Step) {
	first := logs[0]
	if first.Backup != "" {
		return q.remedyInBackup(first, logs[1:])
	}
	replica := q.Seen.Local()[0]
	mayBeUnrelated := first.Kind == survey.UnidentifiedLog || first.Kind == survey.Archive
	needsBackup := first.Kind == survey.Archive || mayBeUnrelated && replica.DirectoryMissing()
	brief, instruction := first.remedy(replica.Path)
	if needsBackup {
		instruction = q.useAsBackup(first)
	}
	instruction += aboutOthers(first, logs[1:])
	step = advice.Change(instruction)
	if needsBackup {
		step = q.Commands.Apply(instruction, advice.Run("--from").With(advice.Placeholder("BACKUP"))...)
	}
	if mayBeUnrelated {
		step.More = append(step.More, advice.Do("if the file doesn't have the missing records, move it out of the log dir"))
	}
	return brief, step.WithRecheck()
}

// useAsBackup returns the instruction for a file that can't become a segment where it is.
func (q Partition) useAsBackup(file misnamedLog) string {
	return fmt.Sprintf("only if %s has records of %s, put its logs into BACKUP/%[2]s, uncompressed and under their original names, and restore them",
		file.Path, q.Seen.Name)
}

// aboutOthers returns the sentence about all files but the first, or "". It only saves some rounds, because the next check
// reports each file that is still left.
func aboutOthers(first misnamedLog, others []misnamedLog) string {
	if len(others) == 0 {
		return ""
	}
	var names []string
	needSameRemedy := true
	for _, log := range others {
		// Two versions of one segment would overwrite each other.
		isOnlyVersion := len(versionsOf(log, others)) == 1 && log.ParsedName.BaseOffset != first.ParsedName.BaseOffset
		if log.Kind == first.Kind && first.Kind.IsWholeSegment() && isOnlyVersion {
			names = append(names, log.Name)
			needSameRemedy = needSameRemedy && (log.Compression == "") == (first.Compression == "")
		}
	}
	switch {
	case names == nil:
		return ". kafsck has found " + text.Count(len(others), "more such file")
	case needSameRemedy:
		return ". Before you check again, do the same for " + text.FirstFew(names)
	}
	return ". Before you check again, also restore " + text.FirstFew(names) + ": decompress a file if it is compressed, and otherwise rename it"
}

// versionsOf returns the names of the logs that are named after the same segment as one of them.
func versionsOf(log misnamedLog, all []misnamedLog) (names []string) {
	for _, other := range all {
		if other.ParsedName.BaseOffset == log.ParsedName.BaseOffset {
			names = append(names, other.Name)
		}
	}
	return names
}

// remedy says what to do with the file, in a few words and in full. dir is the directory of a replica.
func (m misnamedLog) remedy(dir string) (brief, instruction string) {
	segmentName := logdir.FileName(m.ParsedName.BaseOffset, logdir.KindLog)
	switch {
	case m.Kind == survey.UnidentifiedLog, m.Kind == survey.Archive:
		return "identify the file", fmt.Sprintf("only if you know that %s comes from %s, move it there under an unused name such as %s.copy1",
			m.Path, dir, segmentName)
	case m.Kind == survey.ReplacedLog:
		return "restore the log from before its compaction", fmt.Sprintf("only if no other broker or backup has the records, remove .deleted "+
			"from the name of %s. This log is from before a compaction, so deleted keys may come back", m.Path)
	case m.Kind == survey.UnreadableSpare:
		return "make the copy readable", "make " + m.Path + " readable"
	case m.Kind == survey.CompressedSpare:
		// gunzip would turn NAME.log.gz into NAME.log.
		name := strings.TrimSuffix(m.Name, ".gz") + ".copy"
		return "decompress the copy", fmt.Sprintf("decompress the %s file %s to a new file beside it, such as %s, and move the compressed file out of the log dir. "+
			"Don't overwrite the .log, which may have other records", m.Compression, m.Path, name)
	case m.Compression != "" && m.Name == segmentName:
		return "decompress the segment", fmt.Sprintf("decompress the %s file %s, but give it another name first, because the result needs this one", m.Compression, m.Path)
	case m.Compression != "":
		return "decompress the segment", fmt.Sprintf("decompress the %s file %s. The name of the result must be %s", m.Compression, m.Path, segmentName)
	case m.rightName != "":
		return "rename the segment", fmt.Sprintf("rename %s to %s, and also rename any indexes that have the same wrong number", m.Path, m.rightName)
	}
	return "rename the segment", fmt.Sprintf("rename %s to %s in the same directory", m.Path, segmentName)
}

// possibleCopies returns the files that a broker doesn't load, and that may have some of the lost offsets.
func (q Partition) possibleCopies(lost offsets.Spans) (found []misnamedLog) {
	for _, c := range q.Seen.PossibleCopies {
		if slices.ContainsFunc(lost, c.Offsets.Touches) {
			found = append(found, misnamedLog{PossibleCopy: c})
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
			found = append(found, misnamedLog{Entry: log, Kind: survey.RenamedSegment, Compression: compression})
		} else if name := rightNameOf(r, &log, lost); name != "" {
			found = append(found, misnamedLog{Entry: log, Kind: survey.RenamedSegment, rightName: name})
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
