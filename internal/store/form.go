package store

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store/packed"
)

// form says what a file is that kafsck found outside the usual files of a partition, and so whether kafsck should
// read it. People rename, copy and compress segment files, and other programs write files named *.log too, so
// the name alone is often not enough.
type form uint8

const (
	notKafkas            form = iota // not a segment's file that kafsck should read
	plainSegment                     // a log or an index with the name that a broker gives it
	renamedOrPackedLog               // a renamed or compressed log, or an archive
	renamedOrPackedIndex             // a renamed or compressed index
)

// clues are the facts that decide the form of a file.
type clues struct {
	// name is parsed without the extensions of compressors: "7.log.gz" is a log with an offset. It is
	// Canonical if it is written exactly as Kafka does, with 20 digits. Its Suffix is an ending such as .deleted or
	// .swap, and only the files of tiered storage have a RemoteID.
	name       logdir.Name
	compressed bool
	archive    bool // by its extension
	// numbered is the kind of a name that has 20 digits and, anywhere after them, the extension
	// of a segment's file, as in "00000000000000000450 (1).log" or "00000000000000000450.index.old".
	numbered logdir.Kind
	// content returns what the first bytes show: Segments for batches or an archive, Text, or something else. It
	// reads the file.
	content func() packed.Content
	// besideLog reports whether a renamed log has the same name, apart from the extension.
	besideLog func() bool
}

func (c clues) form() form {
	kind := c.name.Kind
	switch {
	case c.archive:
		return renamedOrPackedLog
	case c.name.Canonical && (!kind.IsSegment() || c.name.Suffix != logdir.NoSuffix):
		return notKafkas // a broker's file, but not a segment in use
	case c.name.Canonical && !c.compressed && c.name.RemoteID == "":
		return plainSegment
	case c.numbered != logdir.KindUnknown && kind == c.numbered: // such as "00000000000000000450 (1).log"
		return formOfKind(kind) // the name is enough: if such a file holds text, it is a damaged segment
	}
	content := c.content()
	// Unrecognised binary content counts under a name without a number, such as broken.log. It doesn't under a short
	// number, because databases have binary files such as 000003.log too.
	namedByPerson := kind.IsSegment() && !c.name.HasOffset
	switch {
	case content == packed.Segments:
		return renamedOrPackedLog
	case content == packed.Text:
		if kind.IsIndex() && c.besideLog() { // an empty index looks like text
			return renamedOrPackedIndex
		}
	case c.numbered != logdir.KindUnknown: // binary content under a name such as "00000000000000000450.index.old"
		return formOfKind(c.numbered)
	case namedByPerson, kind.IsIndex() && c.besideLog():
		return formOfKind(kind)
	}
	return notKafkas
}

func formOfKind(kind logdir.Kind) form {
	if kind == logdir.KindLog {
		return renamedOrPackedLog
	}
	return renamedOrPackedIndex
}

// numberedName matches the names that clues.numbered describes. Its group is the segment file's extension.
var numberedName = regexp.MustCompile(`(?i)(?:^|\D)\d{20}(?:\D.*?)??(\.(?:log|index|timeindex|txnindex))(?:[^a-z]|$)`)

// cluesOf returns the clues of the file name in dir. names are all files of that directory.
func (s *Store) cluesOf(dir, name string, names []string) clues {
	stem := packed.Stem(name)
	c := clues{name: logdir.ParseName(stem), compressed: stem != name, archive: packed.NamedArchive(name)}
	if match := numberedName.FindStringSubmatch(name); match != nil {
		c.numbered = logdir.ParseName(strings.ToLower(match[1])).Kind
	}
	c.content = func() packed.Content {
		path := filepath.Join(dir, name)
		if info, err := s.fs.Stat(path); err != nil || !info.Mode().IsRegular() {
			return packed.Text // a pipe or a broken link has no segment
		}
		return packed.Sniff(s.fs, path)
	}
	c.besideLog = func() bool {
		log := strings.TrimSuffix(stem, filepath.Ext(stem)) + logdir.KindLog.String()
		i := slices.IndexFunc(names, func(other string) bool { return packed.Stem(other) == log })
		return i >= 0 && s.cluesOf(dir, names[i], names).form() == renamedOrPackedLog
	}
	return c
}

// isBackupName reports whether name is a segment's file name with something appended, as in
// "00000000000000000450.log.orig", and the log of that segment is still there. names are the sorted
// file names of the directory.
func isBackupName(name string, names []string) bool {
	at := numberedName.FindStringSubmatchIndex(name)
	if at == nil {
		return false
	}
	extensionEnd := at[3] // the end of the pattern's only group
	original := name[:extensionEnd]
	_, hasLog := slices.BinarySearch(names, logdir.Sibling(original, logdir.KindLog))
	return hasLog && original != name && logdir.ParseName(original).Canonical
}
