package store

import (
	"errors"
	"hash/maphash"
	"io/fs"
	"iter"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file tracks which files a run opens, so that its result can say what wasn't checked (the Coverage).

// inventory is the list of the files below the PATHs, and what the run has done with them. It is
// made before the command begins. The FS reports each file that is opened, so a command can't skip
// a file unnoticed.
type inventory struct {
	// names has the files of each partition, by its clean path.
	names map[string][]string
	// strays are the files that belong to no partition, and that the store didn't open. They have nothing to do with
	// Kafka's -stray directories.
	strays []stray
	// macOSFiles counts, for each PATH, the files below it that macOS has added.
	macOSFiles map[string]int
	// needed has what was passed to Narrow.
	needed []neededOffsets
	// firstNeeded has what was passed to NeedsOnlyFrom, by the clean path of the partition.
	firstNeeded map[string]int64

	mutex sync.Mutex
	seed  maphash.Seed
	// states is keyed by the hash of a path, because a broker may have a million files. It
	// is nil if the run has no scope.
	states map[uint64]fileState
	// accepted has the paths that were passed to Accept, and their directories.
	accepted map[string]bool
}

// takeInventory lists the files below the PATHs, and makes targets of the stray files (segments
// outside any partition) that the command can read.
func (s *Store) takeInventory() {
	s.inventory.names = map[string][]string{}
	search := s.newStraySearch()
	for _, root := range s.searched {
		search.adoptBelow(root) // the stray files below this PATH that don't become targets go to inventory.strays
	}
	search.adoptRepeatedUploads()
	s.inventory.macOSFiles = search.macOSFiles
	// SkipForeign leaves out the given paths that aren't Kafka's.
	if s.options.SkipForeign {
		s.skipForeignFolders()
	}
	for _, t := range s.targets {
		// No broker loads a directory that has no partition name and is in no log dir. So files such as a
		// server.log in it are no misnamed segments, and are dropped from the listing.
		if p := t.Partition; p != nil && !p.HasName && situation.PlaceOfDir(p.LogDir()).Value == situation.Copy {
			p.DropMisnamed()
		}
	}
	s.watchOpens()
}

// Declare sets the Scope of a command that learns only from its targets what it is going to read.
// It doesn't search for strays. Call it before the first file is read.
func (s *Store) Declare(scope Scope) {
	s.options.Scope = scope
	s.watchOpens()
}

// watchOpens begins to record each file that is opened, if the command intends to read segments or indexes.
func (s *Store) watchOpens() {
	if !s.options.Scope.readsSegments() {
		return
	}
	v := &s.inventory
	v.seed = maphash.MakeSeed()
	v.states = map[uint64]fileState{}
	s.fs.OnOpen(func(path string, err error) {
		// A file that has vanished doesn't count as unreadable here. The code that tried to read it reports the
		// error, unless a running broker deleted the file.
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			v.record(path, unreadable)
		} else {
			v.record(path, opened)
		}
	})
}

func (v *inventory) key(path string) uint64 { return maphash.String(v.seed, filepath.Clean(path)) }

// record records the state of a file, unless a worse one is known. From best to worst, the states are unopened (the
// zero value), opened, damaged and unreadable.
func (v *inventory) record(path string, state fileState) {
	v.mutex.Lock()
	defer v.mutex.Unlock()
	if v.states != nil {
		key := v.key(path)
		v.states[key] = max(v.states[key], state)
	}
}

func (v *inventory) state(e *logdir.Entry) fileState {
	v.mutex.Lock()
	defer v.mutex.Unlock()
	return v.states[v.key(e.Path)]
}

// LogFault records a fault that was found in a log while its indexes were compared with it.
// The log can't confirm all their entries then.
func (s *Store) LogFault(f *finding.Finding) {
	switch {
	case f.Code.Unchecked(): // the finding says that the log could not be checked
		s.inventory.record(f.File, unreadable)
	case f.Severity == finding.Error:
		s.inventory.record(f.File, damaged)
	}
}

// Accept keeps a file and its directory from failing the run for not having been checked. It is for a file that
// the --baseline of an earlier run lists, or whose finding the user ignores. They still count as unchecked.
func (s *Store) Accept(path string) {
	v := &s.inventory
	v.mutex.Lock()
	defer v.mutex.Unlock()
	if v.accepted == nil {
		v.accepted = map[string]bool{}
	}
	v.accepted[filepath.Clean(path)] = true
	v.accepted[logdir.Parent(path)] = true
}

func (v *inventory) isAccepted(path string) bool {
	v.mutex.Lock()
	defer v.mutex.Unlock()
	return v.accepted[filepath.Clean(path)]
}

// Unread is a stray file that the store didn't open, although the command should read it.
type Unread struct {
	Path  string
	Cause string // a clause such as "it is too large to be unpacked unless you name it"

	stray *stray
}

// Unread returns the stray files that should have been read, in the order in which they were found. It omits those that
// weigh less than Incomplete: files that don't matter, that the user left out, or that only narrow the result.
func (s *Store) Unread() (files []Unread) {
	for i := range s.inventory.strays {
		if file := &s.inventory.strays[i]; file.reading.Weight() >= Incomplete {
			files = append(files, Unread{file.path, file.cause, file})
		}
	}
	return files
}

// Coverage counts the files that the run should have read, but hasn't read completely so far. The command's last line
// and exit code depend on it. The paths that could not be opened at all count as unreadable. The result is empty if the
// command doesn't intend to read segments or indexes.
func (s *Store) Coverage() Coverage {
	return s.audited(func(a *audit) {
		for _, err := range s.pathErrors {
			failed, _ := errors.AsType[*PathError](err)
			a.add(failed.Path, Unreadable)
		}
		for _, t := range s.AllTargets() {
			a.target(t)
		}
		a.strays()
	})
}

// CoverageOf is Coverage for one file or partition among the targets.
func (s *Store) CoverageOf(t *logdir.Target) Coverage {
	return s.audited(func(a *audit) { a.target(t) })
}

// CoverageOfMember is Coverage for one partition of a log dir.
func (s *Store) CoverageOfMember(ref logdir.PartitionRef) Coverage {
	return s.audited(func(a *audit) { a.partition(a.listing(ref)) })
}

// CoverageOfUnread is Coverage for one of the Unread files.
func (s *Store) CoverageOfUnread(file Unread) Coverage {
	return s.audited(func(a *audit) { a.stray(file.stray) })
}

// IndexesOfMissingLogs counts the indexes that are left of the segments whose .log some findings report as missing.
func (s *Store) IndexesOfMissingLogs(findings []finding.Finding) (indexes int64) {
	basesIn := map[string][]int64{}
	for i := range findings {
		if f := &findings[i]; f.Code.IsLack() {
			dir := f.Dir()
			basesIn[dir] = append(basesIn[dir], logdir.ParseName(filepath.Base(f.File)).BaseOffset)
		}
	}
	for dir, bases := range basesIn {
		p, err := s.fs.Partition(dir)
		if err != nil {
			continue
		}
		for _, base := range bases {
			if i, found := p.FindSegment(base); found && p.Segments[i].Log == nil {
				indexes += int64(len(p.Segments[i].Indexes()))
			}
		}
	}
	return indexes
}

// PartitionsWithoutLog yields the named partitions that have no .log, and those chosen ones of the log dirs that are among
// the needed. If the inventory has a log of a partition, it isn't listed again.
func (s *Store) PartitionsWithoutLog(isNeeded func(logdir.PartitionDir) bool) iter.Seq[*logdir.Partition] {
	isLog := func(name string) bool { return strings.HasSuffix(name, logdir.KindLog.String()) }
	return func(yield func(*logdir.Partition) bool) {
		for _, in := range s.Inputs() {
			p := in.Target.Partition
			if ref := in.Member; ref != nil {
				if !isNeeded(ref.ParsedName) || slices.ContainsFunc(s.inventory.names[filepath.Clean(ref.Path)], isLog) {
					continue
				}
				var err error
				if p, err = ref.Open(); err != nil {
					continue
				}
			}
			if p != nil && p.Newest() == nil && !yield(p) {
				return
			}
		}
	}
}
