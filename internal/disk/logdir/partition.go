package logdir

import (
	"cmp"
	"fmt"
	"iter"
	"path/filepath"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text/dirname"
)

// Partition is the listing of a partition directory.
type Partition struct {
	Path string
	// ParsedName is empty if HasName is false, such as for files copied into a directory of another name.
	ParsedName PartitionDir
	HasName    bool
	Link       string // target if the directory is a symbolic link
	// Remote is nil unless the directory is a folder of remote segments.
	Remote *RemoteFolder
	// IsAssumed means that some files differ from those on the disk; see Assume.
	IsAssumed bool

	Segments       []Segment // by base offset, as a number
	Snapshots      []Entry   // all producer snapshots in use, by number
	KRaftSnapshots []Entry   // KRaft snapshots (.checkpoint files) in use, by offset and epoch
	Leftovers      []Entry   // all files with a suffix such as .deleted or .swap, by name
	OtherFiles     []Entry   // unknown names, names without an offset, duplicates, and files of tiered storage

	LeaderEpochs *Entry
	Metadata     *Entry // partition.metadata
	QuorumState  *Entry

	Issues []Issue // problems that the listing found, such as an unreadable entry or a subdirectory

	dirName string       // the directory's name, as a broker sees it if Path is a link or an archive
	shared  *sharedState // the caches and the current view that all entries of this listing share
}

// Files returns all files of the partition, by name.
func (p *Partition) Files() []Entry {
	const filesPerSegment, smallFiles = 4, 3
	all := make([]Entry, 0, filesPerSegment*len(p.Segments)+smallFiles+len(p.Snapshots))
	for i := range p.Segments {
		for _, e := range p.Segments[i].Files() {
			all = append(all, *e)
		}
	}
	for _, e := range []*Entry{p.LeaderEpochs, p.Metadata, p.QuorumState} {
		if e != nil {
			all = append(all, *e)
		}
	}
	for _, list := range [][]Entry{p.Snapshots, p.KRaftSnapshots, p.Leftovers, p.OtherFiles} {
		all = append(all, list...)
	}
	slices.SortFunc(all, byName)
	return all
}

// entry returns the file with a name, or nil. It is quick even if there are thousands of segments.
func (p *Partition) entry(name string) *Entry {
	wanted := Entry{Name: name, ParsedName: ParseName(name)}
	search := func(sorted []Entry, order func(a, b Entry) int) *Entry {
		if i, found := slices.BinarySearchFunc(sorted, wanted, order); found {
			return &sorted[i]
		}
		return nil
	}
	isWanted := func(e *Entry) bool { return e != nil && e.Name == name }
	if i, found := p.FindSegment(wanted.ParsedName.BaseOffset); found {
		for _, kind := range SegmentKinds {
			if e := *p.Segments[i].File(kind); isWanted(e) {
				return e
			}
		}
	}
	candidates := []*Entry{
		search(p.Leftovers, byName), search(p.Snapshots, byOffset), search(p.KRaftSnapshots, byOffset),
		p.LeaderEpochs, p.Metadata, p.QuorumState,
	}
	if i := slices.IndexFunc(candidates, isWanted); i >= 0 {
		return candidates[i]
	}
	if i := slices.IndexFunc(p.OtherFiles, func(e Entry) bool { return e.Name == name }); i >= 0 {
		return &p.OtherFiles[i]
	}
	return nil
}

// DropMisnamed removes the files without an offset in their names from the listing, such as a
// server.log. They only matter in a directory that a broker is going to load.
func (p *Partition) DropMisnamed() {
	misnamed := func(e Entry) bool {
		kind := e.ParsedName.Kind
		return !e.ParsedName.HasOffset && (kind == KindUnknown || kind.Numbered())
	}
	p.OtherFiles = slices.DeleteFunc(p.OtherFiles, misnamed)
	p.Leftovers = slices.DeleteFunc(p.Leftovers, misnamed)
}

// Unread joins the errors of everything in the directory that could not be read, or returns nil. An error means that
// the listing may lack part of the partition. Files that a running broker deleted meanwhile don't count.
func (p *Partition) Unread() error { return joined(p.UnreadIssues()) }

// UnreadIssues returns the issues that Unread joins.
func (p *Partition) UnreadIssues() []Issue {
	return unread(p.Issues)
}

func byName(a, b Entry) int { return cmp.Compare(a.Name, b.Name) }

func byOffset(a, b Entry) int {
	return cmp.Or(cmp.Compare(a.ParsedName.BaseOffset, b.ParsedName.BaseOffset), cmp.Compare(a.ParsedName.Epoch, b.ParsedName.Epoch), byName(a, b))
}

// Partition lists a partition directory by reading it once. If that fails
// midway, the entries read before are returned with the error.
func (fsys *FS) Partition(path string) (*Partition, error) {
	l, err := fsys.readDir(path)
	return newPartition(path, l), err
}

func newPartition(path string, l listing) *Partition {
	p := &Partition{Path: path, Issues: l.issues, shared: l.shareState()}
	p.shared.partition = p
	p.setName(dirname.Of(l.fs.UnpackedPath(path))) // orders-0.tgz is orders-0
	segments := map[int64]*Segment{}
	if l.isRemoteFolder(path) {
		p.addRemoteFiles(l.files)
	} else {
		for i := range l.files {
			p.addFile(&l.files[i], segments)
		}
	}
	for i := range l.dirs {
		d := &l.dirs[i]
		p.Issues = append(p.Issues, Issue{Path: d.Path, Kind: NotAFile, Err: fmt.Errorf("this is a directory, but a partition should only contain files")})
	}
	slices.SortFunc(p.Snapshots, byOffset)
	slices.SortFunc(p.KRaftSnapshots, byOffset)
	for _, s := range segments {
		p.Segments = append(p.Segments, *s)
	}
	slices.SortFunc(p.Segments, func(a, b Segment) int { return cmp.Compare(a.BaseOffset, b.BaseOffset) })
	p.attachSnapshots()
	return p
}

func (p *Partition) setName(dirName string) {
	p.dirName = dirName
	if p.ParsedName, p.HasName = ParsePartitionDir(dirName); !p.HasName { // it may be that of a temporary directory
		p.dirName = dirname.Of(p.Path)
	}
}

// copyName gives p the name of another listing of its directory.
func (p *Partition) copyName(from *Partition) {
	p.ParsedName, p.HasName, p.dirName = from.ParsedName, from.HasName, from.dirName
}

// addFile adds a file to the list or field for its kind.
func (p *Partition) addFile(e *Entry, segments map[int64]*Segment) {
	switch n := e.ParsedName; {
	case n.Suffix != NoSuffix:
		p.Leftovers = append(p.Leftovers, *e)
	case e.Name == KindLeaderEpochCheckpoint.String():
		p.LeaderEpochs = e
	case n.Kind == KindLeaderEpochCheckpoint: // it has the extension of tiered storage, so a broker doesn't read it
		p.OtherFiles = append(p.OtherFiles, *e)
	case n.Kind == KindPartitionMetadata:
		p.Metadata = e
	case n.Kind == KindQuorumState:
		p.QuorumState = e
	case !n.HasOffset || n.RemoteID != "": // only the files of tiered storage have a RemoteID
		p.OtherFiles = append(p.OtherFiles, *e)
	case n.Kind == KindProducerSnapshot:
		p.Snapshots = append(p.Snapshots, *e)
	case n.Kind == KindKRaftCheckpoint:
		p.KRaftSnapshots = append(p.KRaftSnapshots, *e)
	case n.Kind.IsSegment():
		s := segments[n.BaseOffset]
		if s == nil {
			s = &Segment{BaseOffset: n.BaseOffset}
			segments[n.BaseOffset] = s
		}
		p.setSegmentFile(e, s.File(n.Kind))
	default:
		p.OtherFiles = append(p.OtherFiles, *e)
	}
}

// setSegmentFile stores e in a field of a segment. If two names have the same offset, such as 7.log and
// 00000000000000000007.log, the broker uses the one with 20 digits (Canonical), and the other becomes an issue.
func (p *Partition) setSegmentFile(e *Entry, slot **Entry) {
	ignored := *slot
	switch {
	case ignored == nil:
		*slot = e
		return
	case e.ParsedName.Canonical:
		*slot = e
	default:
		ignored = e
	}
	p.OtherFiles = append(p.OtherFiles, *ignored)
	p.Issues = append(p.Issues, Issue{Path: ignored.Path, Kind: SecondName, Err: fmt.Errorf("means the same as %s, which is in use", (*slot).Name)})
}

// attachSnapshots sets each segment's Snapshot. Of two names for one offset, the one with 20 digits wins.
func (p *Partition) attachSnapshots() {
	at := map[int64]*Entry{}
	for i := range p.Snapshots {
		if s := &p.Snapshots[i]; at[s.ParsedName.BaseOffset] == nil || s.ParsedName.Canonical {
			at[s.ParsedName.BaseOffset] = s
		}
	}
	for i := range p.Segments {
		p.Segments[i].Snapshot = at[p.Segments[i].BaseOffset]
	}
}

// WasBeingRemoved reports whether the log with this base offset is missing because a
// broker was about to delete the segment, or to replace it.
func (p *Partition) WasBeingRemoved(base int64) bool {
	return slices.ContainsFunc(p.Leftovers, func(e Entry) bool {
		n := &e.ParsedName
		switch {
		case n.Kind != KindLog, !n.HasOffset, n.BaseOffset > base:
			return false
		case n.BaseOffset == base:
			return n.Suffix == Swap || n.Suffix == Deleted && !p.hasDeletedPredecessor(base)
		}
		// A .swap file only replaces the segments that begin before its end.
		return n.Suffix == Swap && base < endOffset(&e)
	})
}

// hasDeletedPredecessor reports whether the cleaner has just replaced a segment with a new one of the same base offset. There
// is then both an .index and an .index.deleted, whereas an interrupted deletion leaves only one of them.
func (p *Partition) hasDeletedPredecessor(base int64) bool {
	i, found := p.FindSegment(base)
	return found && p.Segments[i].Index != nil && p.deletedFile(base, KindOffsetIndex) != nil
}

// deletedFile returns the .deleted file with this base offset and kind, or nil.
func (p *Partition) deletedFile(base int64, kind Kind) *Entry {
	for i := range p.Leftovers {
		if name := &p.Leftovers[i].ParsedName; name.BaseOffset == base && name.Kind == kind && name.Suffix == Deleted {
			return &p.Leftovers[i]
		}
	}
	return nil
}

// Logs returns the logs of all segments as they are on disk now, by base offset. It ignores .swap files, although the
// next startup may replace segments with them.
func (p *Partition) Logs() []Entry { return Logs(p.Segments) }

// Logs returns the logs of segments.
func Logs(segments []Segment) []Entry {
	var logs []Entry
	for i := range segments {
		if log := segments[i].Log; log != nil {
			logs = append(slices.Grow(logs, len(segments)-i), *log) // allocates once
		}
	}
	return logs
}

// FindSegment returns where the segment with a base offset is, or belongs.
func (p *Partition) FindSegment(base int64) (int, bool) {
	return slices.BinarySearchFunc(p.Segments, base, func(s Segment, base int64) int { return cmp.Compare(s.BaseOffset, base) })
}

// SegmentFor returns the last segment with a log whose base offset isn't above an offset, or nil.
func (p *Partition) SegmentFor(offset int64) *Segment {
	after := sort.Search(len(p.Segments), func(i int) bool { return p.Segments[i].BaseOffset > offset })
	for i := after - 1; i >= 0; i-- {
		if p.Segments[i].Log != nil {
			return &p.Segments[i]
		}
	}
	return nil
}

// OffsetsOf returns the offsets from a base offset up to the partition's next log.
func (p *Partition) OffsetsOf(base int64) offsets.Span {
	if next := p.NextBaseOffset(base); next >= 0 {
		return offsets.Span{First: base, Last: next - 1}
	}
	return offsets.Span{First: base, Last: offsets.All.Last}
}

// LogsWith yields the logs whose OffsetsOf overlap a span, in order.
func (p *Partition) LogsWith(span offsets.Span) iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		first := sort.Search(len(p.Segments), func(i int) bool { return p.OffsetsOf(p.Segments[i].BaseOffset).Last >= span.First })
		for _, s := range p.Segments[first:] {
			if s.BaseOffset > span.Last || s.Log != nil && !yield(s.Log) {
				return
			}
		}
	}
}

// NextBaseOffset returns the base offset of the first segment with a log after base, −1 if
// there is none. For a remote segment that overlaps the next one, it is the offset at which that segment was rolled.
func (p *Partition) NextBaseOffset(base int64) int64 {
	if p.Remote != nil {
		if end, overlaps := p.Remote.overlapEnds[base]; overlaps {
			return end
		}
	}
	after := sort.Search(len(p.Segments), func(i int) bool { return p.Segments[i].BaseOffset > base })
	for _, s := range p.Segments[after:] {
		if s.Log != nil {
			return s.BaseOffset
		}
	}
	return -1
}

// IsInNewestSegment reports whether a file is a log or an index, and no later segment has a log.
func (p *Partition) IsInNewestSegment(file string) bool {
	name := ParseName(filepath.Base(file))
	return name.Kind.IsSegment() && p.NextBaseOffset(name.BaseOffset) < 0
}

// LacksLog reports whether a directory has been in use, but has no .log. A broker always has an active segment. Only a metadata
// log that was formatted or restored from a snapshot has none yet, and that has no leader-epoch-checkpoint either.
func (p *Partition) LacksLog() bool {
	mayHaveLog := len(p.Leftovers) > 0 || slices.ContainsFunc(p.Segments, func(s Segment) bool { return s.Log != nil })
	switch {
	case mayHaveLog, p.ParsedName.Marker != NoMarker, len(p.UnreadIssues()) > 0:
		return false
	case p.ParsedName.IsMetadata():
		return p.LeaderEpochs != nil || len(p.KRaftSnapshots) == 0 && p.Locked()
	}
	return p.LeaderEpochs != nil || p.Metadata != nil || len(p.Snapshots) > 0
}

// IsOlderSnapshot reports whether a file is a producer snapshot that startup may not read, because there is a newer one.
func (p *Partition) IsOlderSnapshot(file string) bool {
	name := filepath.Base(file)
	i := slices.IndexFunc(p.Snapshots, func(e Entry) bool { return e.Name == name })
	return i >= 0 && i < len(p.Snapshots)-1
}

// Cleaned reports whether the log cleaner has compacted the partition: its checkpoint says so, or
// it has left files.
func (p *Partition) Cleaned() bool {
	_, listed := p.CleanerOffset()
	return listed || p.HasOutputOfCleaner()
}

// HasOutputOfCleaner reports whether the partition has a .cleaned or a .swap file.
func (p *Partition) HasOutputOfCleaner() bool {
	return slices.ContainsFunc(p.Leftovers, func(e Entry) bool { return e.ParsedName.Suffix == Swap || e.ParsedName.Suffix == Cleaned })
}
