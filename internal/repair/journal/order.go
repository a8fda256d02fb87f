package journal

import (
	"cmp"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/place"
	"github.com/kafsck/kafsck/internal/statefile"
)

// A repair may be killed after any step (the change of one file or directory), and a broker may then
// start on the half-repaired files. This file orders the steps with that in mind: by phase, then by
// directory, and within a partition by turn, segment and kind of file.

// phase orders the steps of all log directories. What keeps a broker from starting also keeps it
// from truncating a damaged log, so it is repaired last.
type phase int

const (
	phaseEpoch      phase = iota // the broker epoch in the clean-shutdown marker, which would let an emptied replica be elected
	phaseLogs                    // and what is derived from them
	phaseLogStarts               // without them, deleted records come back
	phaseMetadata                // the metadata log
	phaseUnreadable              // topic ids and leader epochs that stop a broker
	phaseLogDir                  // checkpoints, foreign directories, the removal of that marker
)

// turn orders the steps in one partition.
type turn int

const (
	turnIdentity  turn = iota // the topic id, and the epochs of records that arrive
	turnGrowing               // by offset, so that no hole opens
	turnShrinking             // only now: records may have moved to another segment
	turnLeaving
	turnDerived
)

// The order of the files of a segment. A broker rebuilds all indexes if the .index is
// missing, so a new one comes last.
const (
	fileBlankIndex = iota
	fileLog
	fileOther
	fileIndex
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

// ordered sorts steps, so that a broker that starts between two of them loses no
// more than it would have lost before the first.
func (j *Journal) ordered(steps []step) []step {
	logs, cut := make(map[location]step), make(map[location]bool)
	for _, s := range steps {
		if s.location == s.log() {
			logs[s.location] = s
			cut[s.top()] = cut[s.top()] || s.After.Size() < s.Before.Size()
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
		r := j.rankOf(s, log, cut[s.top()])
		if r.turn == turnGrowing && split[s.log()] {
			r.turn = turnShrinking
		}
		if r.file == fileIndex && s.Before.Size() > 0 && !s.Before.IsDir() && log.After.Size() < log.Before.Size() && len(log.After) > 0 {
			// The old index would point past the end of the shorter log, and a broker would treat the segment
			// as empty. An empty index fits both.
			blank := ranked{r, step{location: s.location, Before: s.Before, After: slices.Clone(s.Before)}}
			blank.file, blank.After[0].Size = fileBlankIndex, 0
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
// middle of the partition. If 0 and 18 become 0, 6 and 18, the new 0 may be larger than the old
// one, and still lack offset 6.
func splitLogs(logs map[location]step) map[location]bool {
	descending := slices.SortedFunc(maps.Values(logs), func(a, b step) int {
		return cmp.Or(cmp.Compare(b.LogDir, a.LogDir), cmp.Compare(b.Name, a.Name))
	})
	split := make(map[location]bool)
	var partition location
	var oldFollows, newFollows bool
	for _, s := range descending {
		if s.top() != partition {
			partition, oldFollows, newFollows = s.top(), false, false
		}
		if len(s.Before) == 0 {
			newFollows = oldFollows
			continue
		}
		split[s.location] = newFollows
		oldFollows, newFollows = true, false
	}
	return split
}

// top returns the entry of the log directory that l is, or is in.
func (l location) top() location {
	l.Name, _, _ = strings.Cut(l.Name, "/")
	return l
}

// log returns the location of the log that has the same base offset.
func (l location) log() location {
	l.Name = strings.TrimSuffix(l.Name, path.Ext(l.Name)) + ".log"
	return l
}

// rankOf ranks a step. log is the step for the log of its segment, if there is one,
// and cut says whether any log of its partition gets shorter.
func (j *Journal) rankOf(s, log step, cut bool) rank {
	r := rank{phase: phaseLogs, dir: s.top(), turn: turnDerived, file: fileOther}
	name := logdir.ParseName(path.Base(s.Name))
	switch partition, ok := logdir.ParsePartitionDir(r.dir.Name); {
	case name.Kind == logdir.KindCleanShutdown && len(s.Before) > 0 && len(s.After) > 0:
		r.phase = phaseEpoch
	case name.Kind == logdir.KindLogStarts && (len(s.Before) == 0 || parses(j.path(s.location), s, statefile.ReadOffsetCheckpoint)):
		r.phase = phaseLogStarts
	case !ok || s.location == r.dir && s.Before.IsDir() && !partition.IsMetadata():
		r.phase = phaseLogDir
	case partition.IsMetadata():
		r.phase = phaseMetadata
	}
	switch kind := name.Kind; {
	case kind == logdir.KindPartitionMetadata && len(s.Before) > 0,
		kind == logdir.KindLeaderEpochCheckpoint && len(s.Before) > 0 && !parses(j.path(s.location), s, statefile.ReadLeaderEpochs):
		r.phase = phaseUnreadable
	case kind == logdir.KindPartitionMetadata, kind == logdir.KindLeaderEpochCheckpoint && !cut,
		kind == logdir.KindKRaftCheckpoint && len(s.After) > 0:
		r.turn = turnIdentity
	case kind == logdir.KindLog:
		r.turn, r.segment, r.file = turnOf(s), name.BaseOffset, fileLog
	case kind.IsIndex():
		if r.turn, r.segment = turnOf(log), name.BaseOffset; kind == logdir.KindOffsetIndex {
			r.file = fileIndex
		}
	}
	return r
}

// turnOf returns the turn of a segment from the step for its log.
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
