package journal

import (
	"cmp"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// A repair may be killed after any step (the change of one file or directory), and a broker may then start on the
// half-repaired files. This file orders the steps with that in mind: by phase, then by directory, and within a
// partition by turn, segment and kind of file.

// phase orders the steps of all log directories. A fault that keeps a broker from starting also keeps
// it from truncating a damaged log, so such faults are repaired last.
type phase int

const (
	// phaseEpoch changes the broker epoch in the clean-shutdown marker. With the old epoch, the broker would stay
	// among the eligible leader replicas, and a replica that the repair has emptied could be elected.
	phaseEpoch phase = iota
	// phaseLogs changes the logs, and the files that are derived from them.
	phaseLogs
	// phaseLogStarts writes the log start offsets, without which deleted records would come back.
	phaseLogStarts
	// phaseMetadata changes the metadata log.
	phaseMetadata
	// phaseUnreadable replaces the partition.metadata and leader-epoch-checkpoint files that stop a broker.
	phaseUnreadable
	// phaseLogDir changes the other checkpoints, moves directories away, and removes the clean-shutdown
	// marker.
	phaseLogDir
)

// turn orders the steps in one partition.
type turn int

const (
	turnIdentity  turn = iota // the topic id, and the leader epochs of the records that will be added
	turnGrowing               // segments that are new or don't shrink, by offset, so that no gap opens
	turnShrinking             // segments that shrink, after their records have reached other segments
	turnLeaving               // segments that are removed
	turnDerived               // all other files, such as producer snapshots
)

// The order of the files of one segment.
const (
	fileEarlyIndex = iota // the old .index is emptied or replaced before its log gets shorter
	fileLog
	fileOther // .timeindex and .txnindex
	fileIndex // comes last, because a broker rebuilds all indexes as long as the .index is missing
)

// rank is the place of a step in the order.
type rank struct {
	phase   phase
	dir     location
	turn    turn
	segment int64
	file    int
}

func (a rank) compare(b rank) int {
	return cmp.Or(cmp.Compare(a.phase, b.phase), cmp.Compare(a.dir.Name, b.dir.Name), cmp.Compare(a.dir.LogDir, b.dir.LogDir),
		cmp.Compare(a.turn, b.turn), cmp.Compare(a.segment, b.segment), cmp.Compare(a.file, b.file))
}

// ordered sorts steps, so that a broker that starts between two of them loses no more than it would have lost before
// the first.
//
// A step's location is the number of a log dir and a path within it. Its Before and After list the old and the new
// file, or all files of a directory. Before is empty if the step creates the file, and After if it removes it.
func (j *Journal) ordered(steps []step) []step {
	logs := make(map[location]step)      // the steps for .log files
	shortened := make(map[location]bool) // the partitions in which a .log gets shorter
	for _, s := range steps {
		if isLog := s.location == s.log(); isLog {
			logs[s.location] = s
			shortened[s.logDirEntry()] = shortened[s.logDirEntry()] || s.After.Size() < s.Before.Size()
		}
	}
	type ranked struct {
		rank
		step
	}
	var all []ranked
	split := splitLogs(logs)
	for _, s := range steps {
		log := logs[s.log()]
		r := j.rankOf(s, log, shortened[s.logDirEntry()])
		// A log that passes records on to a new segment must wait for that segment, as a shrinking one does.
		if r.turn == turnGrowing && split[s.log()] {
			r.turn = turnShrinking
		}
		replacesUsedIndex := r.file == fileIndex && s.Before.Size() > 0 && !s.Before.IsDir()
		logIsShortened := log.After.Size() < log.Before.Size() && len(log.After) > 0
		switch {
		case replacesUsedIndex && log.Truncates: // no batch moves, so the new index fits the old log too
			r.file = fileEarlyIndex
		case replacesUsedIndex && logIsShortened && !s.recovered:
			// The old index would point past the end of the shorter log, and a broker would treat the segment
			// as empty. An empty index fits both. A missing one would make the broker truncate the old log at its damage.
			blank := ranked{r, step{location: s.location, Before: s.Before, After: slices.Clone(s.Before)}}
			blank.file = fileEarlyIndex
			blank.After[0].Size = 0
			s.Before = blank.After
			all = append(all, blank)
		}
		all = append(all, ranked{r, s})
	}
	slices.SortStableFunc(all, func(a, b ranked) int { return a.compare(b.rank) })
	steps = nil
	for _, r := range all {
		steps = append(steps, r.step)
	}
	return steps
}

// splitLogs returns the logs that are replaced, and may pass records on to a new segment in the
// middle of the partition. For example, if the segments 0 and 18 become 0, 6 and 18, the new segment 0
// may be larger than the old one, but it lacks offset 6. So it must not be replaced before 6 exists.
func splitLogs(logs map[location]step) map[location]bool {
	descending := slices.SortedFunc(maps.Values(logs), func(a, b step) int {
		return cmp.Or(cmp.Compare(b.LogDir, a.LogDir), cmp.Compare(b.Name, a.Name))
	})
	split := make(map[location]bool)
	var partition location
	// The loop goes from the highest base offset down. oldFollows means that it has passed a step for an existing log
	// of the partition. newFollows means that it has since passed a new log, which is therefore in the middle:
	//
	//	segment 18, existing   sets oldFollows
	//	segment 6, new         sets newFollows
	//	segment 0, existing    is split, because newFollows is set
	var oldFollows, newFollows bool
	for _, s := range descending {
		if s.logDirEntry() != partition {
			partition = s.logDirEntry()
			oldFollows = false
			newFollows = false
		}
		if len(s.Before) == 0 {
			newFollows = oldFollows
			continue
		}
		split[s.location] = newFollows
		oldFollows = true
		newFollows = false
	}
	return split
}

// logDirEntry returns the first element of l's path, such as "orders-0" for "orders-0/leader-epoch-checkpoint".
func (l location) logDirEntry() location {
	l.Name, _, _ = strings.Cut(l.Name, "/")
	return l
}

// log returns the location of the log that has the same base offset.
func (l location) log() location {
	l.Name = strings.TrimSuffix(l.Name, path.Ext(l.Name)) + ".log"
	return l
}

// rankOf ranks a step. log is the step for the log of its segment, if there is one,
// and anyLogShrinks says whether any log of its partition gets shorter.
func (j *Journal) rankOf(s, log step, anyLogShrinks bool) rank {
	r := rank{phase: phaseLogs, dir: s.logDirEntry(), turn: turnDerived, file: fileOther}
	name := logdir.ParseName(path.Base(s.Name))
	kind := name.Kind
	existsBefore := len(s.Before) > 0
	existsAfter := len(s.After) > 0
	partition, inPartition := logdir.ParsePartitionDir(r.dir.Name)
	movesReplicaDir := s.location == r.dir && s.Before.IsDir() && !partition.IsMetadata()
	// First choose the phase. A log-start-offset-checkpoint that a broker can't parse is one of the faults that are
	// repaired last (see phase), so it is replaced with the other checkpoints in phaseLogDir. A replica is also moved
	// away in that phase, because it may be what keeps the broker from starting.
	switch {
	case kind == logdir.KindCleanShutdown && existsBefore && existsAfter:
		r.phase = phaseEpoch
	case kind == logdir.KindLogStarts && (!existsBefore || parses(j.path(s.location), s, statefile.ReadOffsetCheckpoint)):
		r.phase = phaseLogStarts
	case !inPartition || movesReplicaDir:
		r.phase = phaseLogDir
	case partition.IsMetadata():
		r.phase = phaseMetadata
	}

	isTopicID := kind == logdir.KindPartitionMetadata
	isEpochs := kind == logdir.KindLeaderEpochCheckpoint
	replacesUnreadableEpochs := isEpochs && existsBefore && !parses(j.path(s.location), s, statefile.ReadLeaderEpochs)
	writesMetadataSnapshot := kind == logdir.KindKRaftCheckpoint && existsAfter
	// Then place the step within its partition.
	switch {
	// A repair never replaces a readable topic id, so both of these files keep a broker from starting.
	case isTopicID && existsBefore, replacesUnreadableEpochs:
		r.phase = phaseUnreadable
	// Segments are unusable without these. A KRaft broker renames a directory without a topic id to -stray, and
	// a node doesn't start if its metadata log begins at offset 500 and no snapshot has the earlier records.
	case isTopicID, writesMetadataSnapshot:
		r.turn = turnIdentity
	// Epochs can precede their records, because startup drops the entries past the log end. But they must follow the
	// segments (turnDerived) if a log shrinks, or ends in records that a later leader has replaced (diverged). If
	// "epoch 2 begins at 80" were written while 80-99 still are from epoch 1, the follower wouldn't truncate them.
	case isEpochs && !s.diverged && !anyLogShrinks:
		r.turn = turnIdentity
	case kind == logdir.KindLog:
		r.turn = turnOf(s)
		r.segment = name.BaseOffset
		r.file = fileLog
	case kind.IsIndex():
		r.turn = turnOf(log)
		r.segment = name.BaseOffset
		if kind == logdir.KindOffsetIndex {
			r.file = fileIndex
		}
	}
	return r
}

// turnOf returns the turn of a segment from the step for its log. An unchanged log (the zero step) is turnGrowing.
func turnOf(log step) turn {
	switch {
	case len(log.Before) > 0 && len(log.After) == 0:
		return turnLeaving
	case log.After.Size() < log.Before.Size():
		return turnShrinking
	}
	return turnGrowing
}

// parses reports whether a broker can read the file that a step replaces.
func parses[T any](path string, s step, read func(io.ReaderAt, int64) (T, error)) bool {
	err := place.Source{Path: path}.Read(func(r io.ReaderAt) error {
		_, err := read(r, s.Before.Size())
		return err
	})
	return err == nil
}
