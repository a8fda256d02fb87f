package logdir

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"github.com/kafsck/kafsck/recordbatch"
)

// People download the objects of tiered storage to check them, or to save their records. This file lists a folder of
// them as a partition. It knows two layouts:
//
//	TOPIC-PARTITION-TOPICID/OFFSET-SEGMENTID.log    LocalTieredStorage; each index is a file
//	TOPIC-TOPICID/PARTITION/OFFSET-SEGMENTID.log    Aiven's plugin; see manifest.go
//
// Remote segments differ from local ones in two ways. The producer snapshot of a segment has the state after it, not
// before it. And segments may overlap, because each replica rolls at its own offsets: if one leader has uploaded 0 to
// 179, the next one may continue with its segment from 170 to 349.

// RemoteFolder describes a partition that is a folder of remote segments.
type RemoteFolder struct {
	// Location is the end of the folder's path that belongs to the layout, such as orders-TOPICID/0.
	Location string
	// overlapEnds has, for each segment that overlaps the next one, the offset after its last batch.
	overlapEnds map[int64]int64
}

const idPattern = `[A-Za-z0-9_-]{22}`

var (
	// remoteObject doesn't match the files in a broker's remote-log-index-cache, which have an underscore.
	remoteObject       = regexp.MustCompile(`^((\d{20})-` + idPattern + `)(\.(?:log|index|timeindex|txnindex|snapshot|indexes|rsm-manifest))$`)
	localTieredFolder  = regexp.MustCompile(`^(.+)-(\d+)-` + idPattern + `$`)
	topicFolderOfAiven = regexp.MustCompile(`^(.+)-` + idPattern + `$`)
)

// IsRemoteObject reports whether a name is that of a log, an index, a snapshot or a manifest in remote storage.
func IsRemoteObject(name string) bool {
	return len(name) > offsetDigits && name[offsetDigits] == '-' && remoteObject.MatchString(name)
}

// isRemoteFolder reports whether a directory has remote segments, and is no local partition.
func (l *listing) isRemoteFolder(path string) bool {
	isLocal := func(e Entry) bool {
		n := &e.ParsedName
		return n.RemoteID == "" && n.Canonical && n.Kind != KindLock
	}
	hasObjects := slices.ContainsFunc(l.files, func(e Entry) bool { return IsRemoteObject(e.Name) })
	if !hasObjects || slices.ContainsFunc(l.files, isLocal) {
		return false
	}
	// A broker takes any directory with a partition's name in its log dir for a local partition.
	_, hasPartitionName := ParsePartitionDir(baseName(path))
	return !hasPartitionName || !l.fs.hasLogDirFile(Parent(path))
}

// nameRemoteFolder sets the topic and the partition from the path of a remote folder.
func (p *Partition) nameRemoteFolder() {
	path := p.FS().UnpackedPath(p.Path)
	folder, parent := baseName(path), baseName(Parent(path))
	p.Remote.Location = folder
	var topic, number string
	if match := localTieredFolder.FindStringSubmatch(folder); match != nil {
		topic, number = match[1], match[2]
	} else if match := topicFolderOfAiven.FindStringSubmatch(parent); match != nil {
		topic, number = match[1], folder
		p.Remote.Location = filepath.Join(parent, folder)
	}
	if partition, err := strconv.ParseInt(number, 10, 32); err == nil {
		p.ParsedName = PartitionDir{Topic: topic, Partition: int32(partition), Canonical: true}
		p.HasName = true
	}
}

// upload is the files of one remote segment.
type upload struct {
	Segment
	stateAfter *Entry // the producer snapshot
}

// addRemoteFiles makes segments of the files of a remote folder.
func (p *Partition) addRemoteFiles(files []Entry) {
	p.Remote = &RemoteFolder{overlapEnds: map[int64]int64{}}
	p.nameRemoteFolder()
	uploads := p.uploadsAmong(files)
	// An upload that was repeated leaves a second segment with the same base offset. The longer one is used.
	slices.SortStableFunc(uploads, func(a, b *upload) int {
		return cmp.Or(cmp.Compare(a.BaseOffset, b.BaseOffset), cmp.Compare(b.logSize(), a.logSize()))
	})
	var used []*upload
	for _, u := range uploads {
		if len(used) > 0 && used[len(used)-1].BaseOffset == u.BaseOffset {
			p.addOther(append(u.Indexes(), u.Log, u.stateAfter)...)
		} else {
			used = append(used, u)
		}
	}
	for i, u := range used {
		var next *upload
		if i+1 < len(used) {
			next = used[i+1]
		}
		p.addUpload(u, next)
	}
}

func (u *upload) logSize() int64 {
	if u.Log == nil {
		return -1
	}
	return u.Log.Size
}

func (p *Partition) addOther(files ...*Entry) {
	for _, e := range files {
		if e != nil {
			p.OtherFiles = append(p.OtherFiles, *e)
		}
	}
}

// uploadsAmong groups the files by their segment id.
func (p *Partition) uploadsAmong(files []Entry) (uploads []*upload) {
	byStem := map[string]*upload{}
	for i := range files {
		e := &files[i]
		match := remoteObject.FindStringSubmatch(e.Name)
		if match == nil {
			p.addOtherOrLeftover(e)
			continue
		}
		stem, digits, extension := match[1], match[2], match[3]
		base, ok := parseOffset(digits)
		if !ok {
			p.addOther(e)
			continue
		}
		if byStem[stem] == nil {
			byStem[stem] = &upload{Segment: Segment{BaseOffset: base}}
			uploads = append(uploads, byStem[stem])
		}
		if extension == manifestExtension {
			p.addManifest(byStem[stem], e)
		}
		if !byStem[stem].add(e) {
			p.addOther(e)
		}
	}
	return uploads
}

func (p *Partition) addOtherOrLeftover(e *Entry) {
	if e.ParsedName.Suffix != NoSuffix {
		p.Leftovers = append(p.Leftovers, *e)
	} else {
		p.addOther(e)
	}
}

// add reports whether the file is the log, an index or the snapshot of the segment.
func (u *upload) add(e *Entry) bool {
	slot := u.File(e.ParsedName.Kind)
	if e.ParsedName.Kind == KindProducerSnapshot {
		slot = &u.stateAfter
	}
	if slot != nil {
		*slot = e
	}
	return slot != nil
}

// addUpload appends a segment. next is the one after it, or nil.
func (p *Partition) addUpload(u, next *upload) {
	if u.Log == nil && u.Manifest == nil && len(u.Indexes()) == 0 {
		p.addOther(u.stateAfter)
		return
	}
	p.Segments = append(p.Segments, u.Segment)
	end, known := p.endOfUpload(u, next)
	overlaps := known && next != nil && end > next.BaseOffset
	if overlaps {
		p.Remote.overlapEnds[u.BaseOffset] = end
	}
	// The snapshot gets the number that it has on a broker's disk. It can't be used if that number is unknown, or if it
	// is in the middle of the next segment.
	if u.stateAfter != nil && known && !overlaps {
		snapshot := *u.stateAfter
		snapshot.ParsedName.BaseOffset = end
		p.Snapshots = append(p.Snapshots, snapshot)
	} else {
		p.addOther(u.stateAfter)
	}
}

// endOfUpload returns the offset after the last batch that was uploaded. Without a manifest, only the next segment can
// confirm that, because a log may have been cut between two batches.
func (p *Partition) endOfUpload(u, next *upload) (end int64, known bool) {
	switch {
	case u.Manifest != nil:
		return u.Manifest.LastOffset + 1, true
	case u.Log == nil || next == nil:
		return 0, false
	}
	read := func() int64 { return confirmedEnd(&u.Segment, &next.Segment) }
	if fsys := p.FS(); fsys != nil {
		end = fsys.remoteEnds.get(u.Log.Path, read)
	} else {
		end = read()
	}
	return end, end >= 0
}

// confirmedEnd returns the offset after the last batch of a log, if that is where the next segment begins, or if both
// logs have the same batch at that offset. Otherwise it returns −1.
func confirmedEnd(s, next *Segment) int64 {
	log, size, err := s.Log.Open()
	if err != nil {
		return -1 // whoever reads the log reports the error
	}
	defer log.Close()
	end, overlaps := int64(-1), false
	for b, err := range recordbatch.Headers(log, size, s.Position(log, size, next.BaseOffset)) {
		if err != nil {
			break
		}
		overlaps = overlaps || b.Offset == next.BaseOffset && beginsWith(next.Log, b)
		end = b.LastOffset() + 1
	}
	if end != next.BaseOffset && !overlaps {
		return -1
	}
	return end
}

// beginsWith reports whether the first batch of a log, which may be nil, has the same checksum as b.
func beginsWith(log *Entry, b *recordbatch.Batch) bool {
	if log == nil {
		return false
	}
	f, size, err := log.Open()
	if err != nil {
		return false
	}
	defer f.Close()
	for first, err := range recordbatch.Headers(f, size, 0) {
		return err == nil && first.CRC == b.CRC
	}
	return false
}

// OverlapsPrevious reports whether the segment with a base offset is a remote one that repeats batches of the segment
// before it.
func (p *Partition) OverlapsPrevious(base int64) bool {
	i, found := p.FindSegment(base)
	if p.Remote == nil || !found || i == 0 {
		return false
	}
	_, overlaps := p.Remote.overlapEnds[p.Segments[i-1].BaseOffset]
	return overlaps
}
