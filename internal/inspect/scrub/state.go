package scrub

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"hash/fnv"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file stores when each .log file was verified and with what result, so that the next run continues from there.

// The files of the state directory.
const (
	stateFile   = "scrub.state"
	metricsFile = "kafsck.prom"
	digestFile  = "digest.kfd"
)

// stateVersion is the version of scrub.state. A file without one has this format too.
const stateVersion = 1

// record is what scrub.state holds about a log. Times are in milliseconds, except
// Modified, which is in nanoseconds.
type record struct {
	Path string `json:"Path"` // absolute
	// Size and Modified describe the file when it was read.
	Size     int64 `json:"Size"`
	Modified int64 `json:"Modified"`
	// Verified is when the last verification from the start of the file began, 0 if the file could not be read.
	// Read is when the file was last read. That may be later, because a run can read just what was appended since.
	Verified int64 `json:"Verified"`
	Read     int64 `json:"Read"`
	// Active means that the broker was writing to it, so a later run takes growth of the file for an append.
	Active bool `json:"Active"`
	// Next is the base offset of the following segment, or 0 if there was none.
	Next int64 `json:"Next,omitempty"`
	// Indexes identifies the indexes that were compared with the log. It is 0 if none were, as in the active segment.
	Indexes indexStamp `json:"Indexes,omitempty"`
	// Errors and Warnings count the findings of the last read. IndexErrors are those of the errors that are in an index,
	// and Doubts those of the warnings that fail a run.
	Errors      int64 `json:"Errors"`
	Warnings    int64 `json:"Warnings"`
	IndexErrors int64 `json:"IndexErrors,omitempty"`
	Doubts      int64 `json:"Doubts,omitempty"`
	// Segment has the checksums of the batches read so far, by which replicas are compared, and the position at which the
	// next read continues.
	Segment *digest.Segment `json:"Segment"`
	// Runs and Version are only in the first record, which has no path.
	Runs    *runs `json:"Runs,omitempty"`
	Version int   `json:"Version,omitempty"`
}

// count adds a finding.
func (r *record) count(f *finding.Finding) {
	switch f.Severity {
	case finding.Error:
		r.Errors++
		if f.Code.Area() == finding.AreaIndex {
			r.IndexErrors++
		}
	case finding.Warning:
		r.Warnings++
		if finding.OutcomeOf(f) != outcome.Fine {
			r.Doubts++
		}
	}
}

// indexStamp is a hash of the kinds, sizes and modification times of a segment's indexes. It is never 0.
type indexStamp uint64

func stampOf(segment *logdir.Segment) indexStamp {
	hash := fnv.New64a()
	for _, e := range segment.Indexes() {
		hash.Write(fmt.Appendln(nil, e.ParsedName.Kind, e.Size, e.ModTime.UnixNano()))
	}
	return indexStamp(hash.Sum64() | 1)
}

// waiting is what scrub.state holds about a log that a run has listed, but left unverified.
type waiting struct {
	Path string `json:"Waiting"` // absolute
	// Size, Modified and Active are as in a record, but describe the file when it was listed.
	Size     int64 `json:"Size"`
	Modified int64 `json:"Modified"`
	Active   bool  `json:"Active,omitempty"`
	// Unverified is the number of its bytes that don't count as verified.
	Unverified int64 `json:"Unverified"`
	// New and ShortLived are the results of isNew and wasShortLived for the log.
	New        bool `json:"New,omitempty"`
	ShortLived bool `json:"ShortLived,omitempty"`
}

// runs is what scrub.state holds about all runs. Times are in milliseconds, and 0 means never. A pass ends when all
// data that existed when it began has been verified or deleted.
type runs struct {
	Last   int64 `json:"Last"`          // when the last run began
	Gap    int64 `json:"Gap,omitempty"` // the time between the last two runs
	Began  int64 `json:"Began"`         // when the current pass began
	Passed int64 `json:"Passed"`        // when the last complete pass ended
	// Interval is the time that the last run was responsible for. After a pause, that is less than Gap.
	Interval int64 `json:"Interval,omitempty"`
	// Missed means that data was deleted unverified during the current pass, and DeletedUnverified counts such bytes of all passes.
	Missed            bool  `json:"Missed,omitempty"`
	DeletedUnverified int64 `json:"DeletedUnverified,omitempty"`
	// Listed has the log dirs of the last run, if it or an earlier run has listed them completely. A log in them that is
	// neither verified nor waiting has been written since.
	Listed []string `json:"Listed,omitempty"`
}

// state is the result of all runs so far. The file is a journal with a line for each
// record: the CRC-32C of the record in 8 hexadecimal digits, a space, and the record
// in JSON. If a path has several records, the last one is valid. A waiting log has a line
// of the same form, which is valid until a record of that log follows.
type state struct {
	dir     *place.Dir
	records map[string]*record
	waiting map[string]*waiting
	runs    *runs
	size    int64 // of the file
}

func newState(dir *place.Dir) *state {
	return &state{dir: dir, records: map[string]*record{}, waiting: map[string]*waiting{}, runs: &runs{}}
}

// openState opens the state directory. It fails if another run has it open, or if it overlaps sources, the paths to be
// verified. damaged is the number of records that were dropped because their lines are corrupt. Call save before
// appendRecord, because a crash may have left the last line incomplete.
func openState(path string, sources []string, now time.Time) (_ *state, damaged int, err error) {
	dir, err := place.OpenState(path, sources...)
	if err != nil {
		return nil, 0, err
	}
	s := newState(dir)
	data, err := limit.ScrubState.ReadFile(dir.Path(stateFile)) // fails if the file is too large
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		damaged, err = s.load(data, now.UnixMilli())
	}
	if err != nil {
		return nil, 0, errors.Join(err, dir.Close())
	}
	return s, damaged, nil
}

func (s *state) load(data []byte, now int64) (damaged int, err error) {
	for line := range bytes.Lines(data) {
		var r record
		entry, complete := bytes.CutSuffix(line, []byte("\n"))
		valid := len(entry) > sumLength && string(entry[:sumLength]) == sum(entry[sumLength:]) && json.Unmarshal(entry[sumLength:], &r) == nil
		switch {
		case !complete: // a crash has cut the last line
		case r.Version > stateVersion:
			return 0, fmt.Errorf("%s: a scrub state of version %d: this kafsck reads version %d", s.dir.Path(stateFile), r.Version, stateVersion)
		case !valid:
			damaged++
		case r.Path == "" && r.Runs == nil:
			var w waiting
			if json.Unmarshal(entry[sumLength:], &w) != nil {
				damaged++
				continue
			}
			s.waiting[w.Path] = &w
		default:
			if max(r.Verified, r.Read) > now { // a time in the future can't be trusted, so verify the log again
				r.Verified = 0
				r.Read = 0
			}
			// How many bytes a run verifies depends on the time since the last run, so forget the earlier runs if the
			// clock has gone back.
			if r.Runs != nil && r.Runs.Last <= now {
				s.runs = r.Runs
			}
			s.put(&r)
		}
	}
	s.records[""] = &record{Runs: s.runs, Version: stateVersion}
	return damaged, nil
}

func (s *state) put(r *record) {
	s.records[r.Path] = r
	delete(s.waiting, r.Path)
}

// sumLength is the length of the checksum before a record, with the space.
const sumLength = 9

func sum(data []byte) string {
	return fmt.Sprintf("%08x ", crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)))
}

func lineOf[E record | waiting](entry *E) ([]byte, error) {
	data, err := json.Marshal(entry)
	return append([]byte(sum(data)), append(data, '\n')...), err
}

// linesOf returns the lines of some entries, sorted by their paths.
func linesOf[E record | waiting](entries map[string]*E) (lines []byte, err error) {
	for _, path := range slices.Sorted(maps.Keys(entries)) {
		line, err := lineOf(entries[path])
		if err != nil {
			return nil, err
		}
		lines = append(lines, line...)
	}
	return lines, nil
}

// appendRecord appends a record to the journal. If the next run couldn't read so large a file, it rewrites the journal instead.
func (s *state) appendRecord(r *record) error {
	s.put(r)
	line, err := lineOf(r)
	s.size += int64(len(line))
	if limit.ScrubState.Check(s.size) != nil {
		return s.save()
	}
	return errors.Join(err, s.dir.Append(stateFile, line, 0o600))
}

// save rewrites the journal, without replaced records.
func (s *state) save() error {
	records, recordsErr := linesOf(s.records)
	waiting, waitingErr := linesOf(s.waiting)
	if err := errors.Join(recordsErr, waitingErr); err != nil {
		return err
	}
	data := slices.Concat(records, waiting)
	s.size = int64(len(data))
	if err := limit.ScrubState.Check(s.size); err != nil {
		return fmt.Errorf("%s: %w; scrub each log dir with its own --state", s.dir.Path(stateFile), err)
	}
	return s.dir.WriteFile(stateFile, data, 0o600)
}
