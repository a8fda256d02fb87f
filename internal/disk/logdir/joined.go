package logdir

import (
	"path/filepath"
	"slices"
)

// The listing of a directory has no compressed files, because a broker ignores them. But whoever names 0.log.gz and
// 100.log.gz means one partition, in which the second log may have the marker for a transaction of the first.

// JoinCompressedLogs gives the compressed logs among some targets one listing for each directory, which Entry.Partition then
// returns. Call it before any other goroutine uses the targets.
func JoinCompressedLogs(targets []*Target) {
	named := map[string][]*Entry{}
	for _, t := range targets {
		if e := t.File; e != nil && e.hasSegmentName() {
			dir := filepath.Dir(e.Path)
			named[dir] = append(named[dir], e)
		}
	}
	for dir, files := range named {
		if joined := joinedListing(dir, files); joined != nil {
			joined.adopt(files)
		}
	}
}

// hasSegmentName reports whether a file, once it is unpacked, has the name that a broker gives a log or an index in use.
func (e *Entry) hasSegmentName() bool {
	name := &e.ParsedName
	return name.Kind.IsSegment() && name.HasOffset && !name.Renamed && name.Suffix == NoSuffix && name.RemoteID == ""
}

// joinedListing returns the partition that the named files of a directory form, or nil if none of them is a compressed log.
// The directory's plain files may be newer than those, so they only belong to it if one of its plain logs is named too. It
// also returns nil if two named logs have the same base offset, because they are then versions from different times.
func joinedListing(dir string, named []*Entry) *Partition {
	var files []Entry
	var plain *Entry
	pathOfLog := map[int64]string{}
	for _, e := range named {
		base, path := e.ParsedName.BaseOffset, filepath.Clean(e.Path)
		switch {
		case e.ParsedName.Kind != KindLog, pathOfLog[base] == path: // the user may name a file twice
			continue
		case pathOfLog[base] != "":
			return nil
		case e.IsPacked():
			files = append(files, e.withUnpackedSiblings()...)
		default:
			plain = e
		}
		pathOfLog[base] = path
	}
	if files == nil {
		return nil
	}
	if plain != nil {
		files = append(files, plain.Partition().Files()...)
	}
	// Of two files with one name, the compressed one stays, because the user has named it.
	slices.SortStableFunc(files, byName)
	files = slices.CompactFunc(files, func(a, b Entry) bool { return a.Name == b.Name })
	return newPartition(dir, listing{fs: named[0].FS(), files: files})
}

// adopt makes p the partition of those files that it lists. A plain file in a broker's log dir keeps the partition that the
// broker sees.
func (p *Partition) adopt(files []*Entry) {
	isOfBroker := p.LogDir() != nil
	for _, e := range files {
		listed := p.entry(e.Name)
		isListed := listed != nil && filepath.Clean(listed.Path) == filepath.Clean(e.Path)
		if isListed && (e.IsPacked() || !isOfBroker) {
			e.shared = p.shared
		}
	}
}
