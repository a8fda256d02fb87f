package store

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
)

// Notes returns notes about inputs and flags that had no effect, so that the user doesn't mistake a
// run that checked nothing for a clean result.
func (s *Store) Notes() (notes []string) {
	notes = slices.Concat(s.newerKafkaNotes(), s.graylogNotes(), s.packedLiveNotes())
	for _, a := range s.unpacker.archives {
		notes = append(notes, a.notes()...)
	}
	for _, root := range s.searched {
		notes = append(notes, macOSNotes(root, s.inventory.macOSFiles[root])...)
	}
	notes = append(notes, s.unpacker.notes()...)
	notes = append(notes, s.skippedByArchiverNotes()...)
	notes = append(notes, s.strayNotes()...)
	if len(s.nonKafkaPaths) > 0 {
		notes = append(notes, "skipped these paths, because they aren't Kafka's files: "+firstFew(s.nonKafkaPaths))
	}
	if s.serverProperties != nil {
		for _, p := range s.Unparsed() {
			notes = append(notes, fmt.Sprintf("%s: kafsck can't parse %s=%s, so it treats this setting as unknown", s.options.Config, p.Key, p.Value))
		}
		for _, t := range s.targets {
			// If the file's settings are used although it may be another broker's, that only limits the advice on
			// deleting records. A command that gives no such advice (IgnoresRetention) needs no note.
			if s.options.IgnoresRetention && s.configMatchFor(t.EnclosingLogDir()).settingsUsed {
				continue
			}
			if why := s.Misfit(t.EnclosingLogDir()); why != "" && !slices.Contains(notes, why) {
				notes = append(notes, why)
			}
		}
	}
	for _, t := range s.targets {
		if why := s.targetNote(t); why != "" {
			notes = append(notes, t.Path+": "+why)
		}
	}
	return append(notes, s.selectionNotes()...)
}

// packedLiveNotes names the log dirs that were packed while their broker was running.
func (s *Store) packedLiveNotes() (notes []string) {
	if len(s.unpacker.archives) == 0 {
		return nil
	}
	for _, d := range s.Dirs() {
		if situation.PlaceOfDir(d).Value == situation.PackedRunning {
			notes = append(notes, d.Path+" was packed while its broker was running, so as a backup it lacks the newest records. "+
				"Only files from before the copy can show whether the broker has lost the end of a log")
		}
	}
	return notes
}

// skippedByArchiverNotes names the partition directories that are empty in an archive.
func (s *Store) skippedByArchiverNotes() (notes []string) {
	if len(s.unpacker.archives) == 0 {
		return nil
	}
	for _, d := range s.Dirs() {
		if !s.FS().InArchive(d.Path) {
			continue
		}
		var empty []string
		for _, ref := range d.Partitions {
			if p, err := ref.Open(); err == nil && evidence.ArchiverMayHaveSkipped(p) {
				empty = append(empty, filepath.Base(p.Path))
			}
		}
		if len(empty) > 0 {
			notes = append(notes, d.Path+" has no files in "+firstFew(empty)+". The archive may be incomplete, because bsdtar stops early "+
				"if a running broker removes a directory. If tar has reported an error, pack the files again")
		}
	}
	return notes
}

// strayNotes names the loose segments and archives below the user's paths that aren't read, because
// the command doesn't look for such files, or because they are in no partition that the user chose.
func (s *Store) strayNotes() (notes []string) {
	// A command that reads segments has already searched for strays. For the others, search now, by file name
	// alone.
	left := s.inventory.strays
	if !s.options.Scope.readsSegments() {
		left = s.straysByName()
	}
	for _, root := range s.searched {
		var segments, others []string
		for _, file := range left {
			name, _ := filepath.Rel(root, file.path)
			switch {
			case file.root != root, file.reading != NotChosen: // below another path, or not among the skipped files
			case file.plain:
				segments = append(segments, name)
			default:
				others = append(others, name)
			}
		}
		if len(segments) > 0 {
			notes = append(notes, fmt.Sprintf("%s has segment files outside any partition directory, which weren't checked: %s", root, firstFew(segments)))
		}
		// Only suggest giving the path of an archive if this command can read archives.
		if len(others) > 0 && s.options.Archives {
			notes = append(notes, fmt.Sprintf("%s has archives or renamed logs, which were skipped (%s). To read such a file, give its path", root, firstFew(others)))
		}
	}
	return notes
}

// firstFew lists some names, and counts the others.
func firstFew(names []string) string {
	const most = 3
	list := strings.Join(names[:min(len(names), most)], ", ")
	if more := len(names) - most; more > 0 {
		list += ", and " + text.Count(more, "more file")
	}
	return list
}

// targetNote returns why a target has nothing to read.
func (s *Store) targetNote(t *logdir.Target) string {
	if t.FoundBySearch || t.File != nil {
		return ""
	}
	inputs := s.InputsOf(t)
	switch p := t.Partition; {
	case len(inputs) > 0 && !slices.ContainsFunc(inputs, func(in Input) bool { return !s.isTooOld(in) }):
		return "all segments were skipped, because they are older than --modified-since (other files are read whatever their age)"
	case p == nil, p.Unread() != nil, len(p.Files()) > 0: // an error is reported when the partition is read
		return ""
	case len(p.Issues) > 0:
		return "the directory has no regular files, so there is nothing to read"
	}
	return "the directory is empty, so there is nothing to read"
}
