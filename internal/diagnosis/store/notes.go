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
	notes = append(notes, s.fileNotes()...)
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
	for _, name := range s.topicFlagsNamingPartitions {
		notes = append(notes, fmt.Sprintf("--topic %s: no topic here has that name, so it chooses the partition", name))
	}
	for _, t := range s.targets {
		if why := s.targetNote(t); why != "" {
			notes = append(notes, t.Path+": "+why)
		}
	}
	if all := s.allPartitions(); len(all) > 0 {
		among := "in the log dirs"
		if f := s.Filter(); f.Topic != "" && len(f.Partitions)+len(f.PartitionNames) > 0 {
			among += " (a partition must match both --topic and --partition)"
		}
		for _, selector := range s.Filter().Unmatched(all) {
			notes = append(notes, selector+" matches no partition "+among)
		}
	}
	return notes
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

// fileNotes says that the filter has no effect if all targets are single files.
func (s *Store) fileNotes() (notes []string) {
	if len(s.targets) == 0 || slices.ContainsFunc(s.targets, func(t *logdir.Target) bool { return t.File == nil }) {
		return nil
	}
	const anyway = ", so they have no effect on the files that you named"
	if s.Filter().ChoosesPartitions() {
		notes = append(notes, "--topic and --partition choose only within a log dir"+anyway)
	}
	if s.Filter().ChoosesSegments() {
		notes = append(notes, "--newest and --modified-since choose only within a directory"+anyway)
	}
	return notes
}

// allPartitions returns the partitions of the log dirs among the targets, chosen or not, and those found in archives.
func (s *Store) allPartitions() (all []logdir.PartitionRef) {
	for _, t := range s.targets {
		if t.LogDir != nil {
			all = append(all, t.LogDir.Partitions...)
		} else if p := t.Partition; p != nil && p.HasName && t.FoundBySearch {
			all = append(all, logdir.PartitionRef{Path: p.Path, ParsedName: p.ParsedName})
		}
	}
	return all
}

// targetNote returns why a target has nothing to read, or why the filter doesn't apply.
func (s *Store) targetNote(t *logdir.Target) string {
	const nothingNew = "all segments were skipped, because they are older than --modified-since (other files are read whatever their age)"
	f, p := s.Filter(), t.Partition
	switch {
	case t.FoundBySearch: // the user didn't name it
	case t.LogDir != nil:
		mayHaveNewSegment := func(ref logdir.PartitionRef) bool {
			p, err := ref.Open()
			return err != nil || len(f.Segments(p.Segments)) > 0
		}
		if !f.ModifiedSince.IsZero() && !slices.ContainsFunc(f.Select(t.LogDir.Partitions), mayHaveNewSegment) {
			return nothingNew
		}
	case p == nil, p.Unread() != nil: // reported when it is read
	case len(p.Files()) == 0 && len(p.Issues) > 0:
		return "the directory has no regular files, so there is nothing to read"
	case len(p.Files()) == 0:
		return "the directory is empty, so there is nothing to read"
	case len(p.Segments) > 0 && len(f.Segments(p.Segments)) == 0:
		return nothingNew
	case p.HasName && !f.Match(p.ParsedName):
		return "this partition is read because you named it; --topic and --partition choose only within a log dir"
	}
	return ""
}
