package logdir

import (
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"github.com/kafsck/kafsck/internal/base/text/dirname"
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
	// Faults has the missing and short objects of the segments, by base offset.
	Faults map[int64][]ObjectFault
	// Repeats are the finished uploads that aren't among the Segments, because others have their records.
	Repeats []Segment
	// abandoned has the ids of the other uploads that aren't among the Segments.
	abandoned []string
	// overlapEnds has, for each segment that overlaps the next one, the offset after its last batch.
	overlapEnds map[int64]int64
	// repeatEnds has the same for the uploads that aren't among the Segments, by the name of the log.
	repeatEnds map[Name]int64
}

const idPattern = `[A-Za-z0-9_-]{22}`

var (
	// remoteObject doesn't match the files in a broker's remote-log-index-cache, which have an underscore.
	remoteObject       = regexp.MustCompile(`^((\d{20})-` + idPattern + `)(\.(?:log|index|timeindex|txnindex|snapshot|leader_epoch_checkpoint|indexes|rsm-manifest))$`)
	localTieredFolder  = regexp.MustCompile(`^(.+)-(\d+)-` + idPattern + `$`)
	topicFolderOfAiven = regexp.MustCompile(`^(.+)-` + idPattern + `$`)
)

// IsRemoteObject reports whether a name is that of any object of a remote segment.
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
	_, hasPartitionName := ParsePartitionDir(dirname.Of(path))
	return !hasPartitionName || !l.fs.hasLogDirFile(Parent(path))
}

// nameRemoteFolder sets the topic and the partition from the path of a remote folder.
func (p *Partition) nameRemoteFolder() {
	path := p.FS().UnpackedPath(p.Path)
	folder, parent := dirname.Of(path), dirname.Above(path)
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

// addRemoteFiles makes segments of the files of a remote folder.
func (p *Partition) addRemoteFiles(files []Entry) {
	p.Remote = &RemoteFolder{Faults: map[int64][]ObjectFault{}, overlapEnds: map[int64]int64{}, repeatEnds: map[Name]int64{}}
	p.nameRemoteFolder()
	uploads := p.uploadsAmong(files)
	findLacks(uploads)
	for _, u := range uploads {
		u.readLastBatch(p.FS())
	}
	needed, repeats := withoutRepeats(uploads)
	for i, u := range needed {
		var next *upload
		if i+1 < len(needed) {
			next = needed[i+1]
		}
		p.addUpload(u, next)
	}
	for _, u := range repeats {
		p.addOther(append(u.Indexes(), u.Log, u.stateAfter)...)
		if u.lastBatch.found {
			p.Remote.repeatEnds[u.Log.ParsedName] = u.uploaded().Last + 1
		}
		if u.isFinished() {
			p.Remote.Repeats = append(p.Remote.Repeats, u.Segment)
		} else if u.Log != nil {
			p.Remote.abandoned = append(p.Remote.abandoned, u.Log.ParsedName.RemoteID)
		}
	}
}

// IsAbandonedUpload reports whether a file belongs to an unfinished upload that another one replaces.
func (p *Partition) IsAbandonedUpload(file Name) bool {
	return p.Remote != nil && slices.Contains(p.Remote.abandoned, file.RemoteID)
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
			byStem[stem] = &upload{BaseOffset: base, stem: filepath.Join(p.Path, stem), objects: map[string]*Entry{}}
			uploads = append(uploads, byStem[stem])
		}
		byStem[stem].objects[extension] = e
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
	p.Remote.Faults[u.BaseOffset] = u.faults()
	end, known := u.end(next)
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

// end returns the offset after the last batch that was uploaded. Without a manifest, only the next segment can confirm
// that, because a log may have been cut between two batches. It must begin there, or with a batch that both logs have.
func (u *upload) end(next *upload) (end int64, known bool) {
	switch {
	case u.Manifest != nil:
		return u.Manifest.LastOffset + 1, true
	case !u.lastBatch.found || next == nil:
		return 0, false
	}
	end = u.lastBatch.last + 1
	sharesBatch := end > next.BaseOffset && u.has(next.batchAt(next.BaseOffset))
	return end, end == next.BaseOffset || sharesBatch
}

// NextBaseOffsetOf is NextBaseOffset for a log that may be a repeated upload, whose neighbours say nothing about it.
func (p *Partition) NextBaseOffsetOf(log Name) int64 {
	if p.Remote != nil {
		if end, isRepeat := p.Remote.repeatEnds[log]; isRepeat {
			return end
		}
	}
	return p.NextBaseOffset(log.BaseOffset)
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
