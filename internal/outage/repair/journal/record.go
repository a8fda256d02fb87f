package journal

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// kafsck repair records its changes to the log dirs in a journal, so that it can resume after a crash and undo
// them later. This file defines the records of journal.jsonl, and replays them to find out which changes are in
// effect.
//
// The changes are grouped into rounds. A round with two steps writes these records:
//
//	round           lists both steps, before their new files are prepared
//	step, taken 0   the first step is about to begin
//	step, taken 1   the first step is finished, and the second is about to begin
//	end, taken 2    both are finished
//
// An undo is another round, whose steps revert the steps of the last round that is in effect.

// Version is the newest version of the journal's format. Only a round with a truncation needs it, so an older kafsck
// refuses a journal with such a round, and still reads all others.
const Version = 2

const firstVersion = 1

// The names in the journal's directory. The repair builds all new files in staged. A round only uses new if a log dir
// lacks the room for all of them at once (see round.OneByOne).
const (
	fileName   = logdir.RepairJournal
	oldName    = "old"    // has a directory for each round, with the files that it replaced
	stagedName = "staged" // has the new files until they are put into place
	newName    = "new"    // in the directory of a round; has the new files that wait for disk space
)

// The types of records.
const (
	typeHeader = "repair-journal"
	typeRound  = "round" // a round is about to be prepared
	typeStep   = "step"  // counts the finished steps; the next one is about to begin
	typeEnd    = "end"   // counts the finished steps; no more will follow
)

// record is one line of the journal.
type record struct {
	Type    string   `json:"type"`
	Version int      `json:"version,omitempty"`
	Dir     string   `json:"dir,omitempty"` // the directory in which the journal was created
	LogDirs []string `json:"log_dirs,omitempty"`
	Round   *round   `json:"round,omitempty"`
	Taken   int      `json:"taken,omitempty"` // the number of finished steps
	// Deviations were found since the previous record. An older kafsck ignores them, and takes those files for changed.
	Deviations []deviation `json:"times,omitempty"`
}

// round is a list of steps that are prepared together.
type round struct {
	// Undo means that the steps revert the last round.
	Undo  bool   `json:"undo,omitempty"`
	Steps []step `json:"steps"`
	Lost  []Loss `json:"lost,omitempty"`
	// OneByOne means that a disk lacks the room for all new files at once: each is made
	// just before its step.
	OneByOne bool `json:"one_by_one,omitempty"`
	// Stamps has, for each log directory, a hash of every entry that no step replaces. They reveal
	// later changes by other programs.
	Stamps []stamps `json:"stamps"`

	number        int  // counts from 1
	prepared      bool // the first step has been recorded, so all files that the round needs were ready
	finishedSteps int  // how many steps are finished and not undone
	// yieldsLock is set for an undo on a disk that has no inode left for the last file to restore. The undo then frees
	// an inode by removing the log dir's .lock, which this run has created.
	yieldsLock bool
}

// Loss is a range of offsets that a round gives up.
type Loss struct {
	Partition string `json:"partition"`
	First     int64  `json:"first"`
	Last      int64  `json:"last"`
}

// location is a path in one of the journal's log directories.
type location struct {
	LogDir int    `json:"log_dir"`
	Name   string `json:"name"` // slash-separated
}

// step replaces a file or a directory by a single rename. A place.Tree describes that file, or that directory
// with all nodes (files and directories) below it. Before is empty if the step creates the tree, and After is
// empty if it removes the tree.
type step struct {
	location
	Before place.Tree `json:"before,omitempty"`
	After  place.Tree `json:"after,omitempty"`
	// Temp is a temporary name in the same directory. A new tree waits under it until the rename. A tree to remove is
	// renamed to it first, so that it disappears at once.
	Temp string `json:"temp,omitempty"`
	// OnlyOwnersOrModes means that there is no rename: the nodes get other owners or modes.
	OnlyOwnersOrModes bool `json:"access,omitempty"`
	// Truncates means that there is no rename: the file is shortened in place.
	Truncates bool `json:"truncates,omitempty"`

	sources map[string]place.Source // where the content of each file in After comes from
	// diverged means that the partition's log ends in records that a later leader has replaced. Its leader epochs are
	// then written after its segments, or else a follower wouldn't truncate those records after an interrupted repair.
	diverged bool
	// recovered is Change.Recovered.
	recovered bool
}

// history is the state that results from replaying the records of a journal.
type history struct {
	logDirs         []string
	roundsInEffect  []*round // rounds that have ended, and have steps in effect
	unfinishedRound *round   // the round that hasn't ended, if any
	rounds          int
	deviations      map[location]deviation
	size            int64 // the bytes of the complete records
}

// readHistory reads the journal in a directory. It ignores a torn last line: its
// step was never begun.
func readHistory(dir string) (h history, err error) {
	path := filepath.Join(dir, fileName)
	data, err := limit.RepairJournal.ReadFile(path)
	if err != nil {
		return h, err
	}
	for line := range bytes.Lines(data[:bytes.LastIndexByte(data, '\n')+1]) {
		var r record
		err := json.Unmarshal(line, &r)
		// File names are stored with escapes, because JSON can't hold bytes that aren't valid UTF-8.
		r = r.withNames(unescape)
		if r.Version > Version {
			return h, fmt.Errorf("%s: the journal has version %d, and this kafsck reads version %d; use the kafsck that wrote it", path, r.Version, Version)
		}
		if err == nil && r.Dir != "" {
			if r.LogDirs, err = relocate(r.LogDirs, r.Dir, dir); err != nil {
				return h, err
			}
		}
		if err == nil {
			err = h.add(r)
		}
		if err != nil {
			return h, fmt.Errorf("%s: the journal is damaged at position %d: %w", path, h.size, err)
		}
		h.size += int64(len(line))
	}
	return h, nil
}

// relocate returns the log directories of a journal that was created in the directory begun, and is now in
// another. If they were copied or moved with it, the user means these, and the originals must stay as they are.
// For example, if /a/journal for /a/logs is now /b/journal, and /b/logs exists, the result is /b/logs.
func relocate(logDirs []string, begun, now string) (moved []string, err error) {
	if now, err = realPath(now); err != nil {
		return nil, err
	}
	for _, dir := range logDirs {
		relative, err := filepath.Rel(begun, dir)
		if err != nil {
			continue // on another drive
		}
		if beside, err := realPath(filepath.Join(now, relative)); err == nil && beside != dir {
			moved = append(moved, beside)
		}
	}
	switch len(moved) {
	case 0:
		return logDirs, nil
	case len(logDirs):
		return moved, nil
	}
	return nil, fmt.Errorf("%s: %w: it was copied or moved from %s with only some of its log dirs: %s", now, place.ErrRefused, begun, strings.Join(logDirs, ", "))
}

// add takes a record into account.
func (h *history) add(r record) error {
	// The number of finished steps can't fall, or exceed the steps of the unfinished round.
	current := h.unfinishedRound
	validCount := current != nil && r.Taken >= current.finishedSteps && r.Taken <= len(current.Steps)
	switch {
	case r.Type == typeHeader && h.size == 0:
		h.logDirs = r.LogDirs
	case r.Type == typeRound && h.unfinishedRound == nil && h.isValidNext(r.Round):
		h.rounds++
		h.unfinishedRound = r.Round
		h.unfinishedRound.number = h.rounds
	case r.Type == typeStep && validCount && r.Taken < len(h.unfinishedRound.Steps):
		h.unfinishedRound.prepared = true
		h.unfinishedRound.finishedSteps = r.Taken
	case r.Type == typeEnd && validCount:
		h.unfinishedRound.finishedSteps = r.Taken
		// The steps of an undo cancel as many steps of the last round. A round with none left is no longer in
		// effect.
		if h.unfinishedRound.Undo {
			h.lastInEffect().finishedSteps -= r.Taken
		} else {
			h.roundsInEffect = append(h.roundsInEffect, h.unfinishedRound)
		}
		h.roundsInEffect = slices.DeleteFunc(h.roundsInEffect, func(r *round) bool { return r.finishedSteps == 0 })
		h.unfinishedRound = nil
	default:
		return errors.New("the record doesn't follow from those before it")
	}
	for _, d := range r.Deviations {
		h.addDeviation(d)
	}
	return nil
}

// lastInEffect returns the last round that is in effect, or nil.
func (h *history) lastInEffect() *round {
	if len(h.roundsInEffect) == 0 {
		return nil
	}
	return h.roundsInEffect[len(h.roundsInEffect)-1]
}

// isValidNext reports whether a round can follow, and stays inside the log directories.
func (h *history) isValidNext(r *round) bool {
	if r == nil || len(r.Stamps) != len(h.logDirs) {
		return false
	}
	revertsLastRound := h.lastInEffect() != nil && h.lastInEffect().finishedSteps == len(r.Steps)
	if r.Undo && !revertsLastRound {
		return false
	}
	outside := func(n place.Node) bool { return !filepath.IsLocal(n.Name) }
	return !slices.ContainsFunc(r.Steps, func(s step) bool {
		badLocation := s.LogDir < 0 || s.LogDir >= len(h.logDirs) || !filepath.IsLocal(s.Name)
		badTempName := !s.OnlyOwnersOrModes && !isTemp(s.Temp)
		shortensOneFile := len(s.After) == 1 && 0 <= s.After.Size() && s.After.Size() < s.Before.Size()
		if s.Truncates && !shortensOneFile {
			return true
		}
		return badLocation || badTempName || slices.ContainsFunc(s.Before, outside) || slices.ContainsFunc(s.After, outside)
	})
}

// path returns the absolute path of a location.
func (h *history) path(l location) string {
	return filepath.Join(h.logDirs[l.LogDir], filepath.FromSlash(l.Name))
}

// write appends a record durably, in place of any torn last line, and adds it to the journal's history.
func (j *Journal) write(r record) error {
	r.Deviations = j.unrecorded
	line, err := json.Marshal(r.withNames(escape))
	if err != nil {
		return err
	}
	line = append(line, '\n')
	// kafsck only reads a journal up to a size limit. So a round may only begin if three times the size fits,
	// which leaves room for the records of its steps and for its undo.
	beginsRepair := r.Round != nil && !r.Round.Undo
	if err := limit.RepairJournal.Check(3 * (j.size + int64(len(line)))); err != nil && beginsRepair {
		return fmt.Errorf("%w: this repair with its undo %w; repair fewer topics at a time, each with a new --keep-in", place.ErrRefused, err)
	}
	if err := j.editor.Record(fileName, j.size, line); err != nil {
		return err
	}
	j.unrecorded = nil
	if err := j.add(r); err != nil {
		return err
	}
	j.size += int64(len(line))
	return nil
}
