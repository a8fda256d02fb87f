package store

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/diagnosis/store/packed"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
)

// foundFile is a file that a search has found in a directory.
type foundFile struct {
	fs   *logdir.FS
	dir  string
	name string
	// neighbours are the sorted names of all files in dir.
	neighbours []string
}

// class returns what the file is once it is decompressed, so that 7.log.gz has the class of 7.log.
func (f foundFile) class() logdir.Class {
	if packed.NamedArchive(f.name) {
		return logdir.Class{Form: logdir.Packed}
	}
	return logdir.Classify(logdir.Clues{Name: packed.Stem(f.name), Content: f.content, BesideLog: f.besideLog})
}

func (f foundFile) content() sniff.Content {
	path := filepath.Join(f.dir, f.name)
	if info, err := f.fs.Stat(path); err != nil || !info.Mode().IsRegular() {
		return sniff.Empty // a pipe or a broken link has no segment
	}
	return packed.Peek(f.fs, path)
}

// isArchive reports whether the file is a tar or zip archive, by its name or by its content.
func (f foundFile) isArchive() bool {
	if packed.NamedArchive(f.name) {
		return true
	}
	content := f.content()
	return content == sniff.Tar || content == sniff.Zip
}

func (f foundFile) besideLog() bool {
	stem := packed.Stem(f.name)
	logName := strings.TrimSuffix(stem, filepath.Ext(stem)) + logdir.KindLog.String()
	i := slices.IndexFunc(f.neighbours, func(other string) bool { return packed.Stem(other) == logName })
	if i < 0 {
		return false
	}
	log := f
	log.name = f.neighbours[i]
	return log.class().Form == logdir.Renamed
}

// holdsSegment reports whether a search must read or report the file, given its class.
func (f foundFile) holdsSegment(class logdir.Class) bool {
	switch class.Form {
	case logdir.AsWritten:
		return class.Kind.IsSegment() && logdir.ParseName(packed.Stem(f.name)).Suffix == logdir.NoSuffix
	case logdir.Renamed:
		// Other programs write binary files named *.snapshot and *.checkpoint too.
		return class.Kind.IsSegment() || class.Kind.HasBatches() && f.content() == sniff.Batches
	}
	return class.Form == logdir.Packed
}

// isBackup reports whether the name is a segment's file name with something appended, as in
// "00000000000000000450.log.orig", and the log of that segment is still there.
func (f foundFile) isBackup() bool {
	before, kind, appended := logdir.CutAtExtension(f.name)
	logName := before + logdir.KindLog.String()
	_, hasLog := slices.BinarySearch(f.neighbours, logName)
	return hasLog && kind.IsSegment() && appended != "" && logdir.ParseName(logName).Canonical
}
