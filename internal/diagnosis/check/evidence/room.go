package evidence

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file checks whether a log dir's disks have enough space and inodes for broker startup. A log dir has several
// disks (volumes) if some partitions are links or mount points.

// demand is the disk space and the number of files that startup needs before retention can free anything.
type demand struct{ bytes, files int64 }

// The parts of a demand. They are upper bounds.
const (
	// nodeBlocks and nodeFiles are for .lock, quorum-state, the first records of the
	// metadata log, and the temporary files of checkpoints.
	nodeBlocks, nodeFiles = 32, 16
	// partitionBlocks are for the first entries of two indexes, the leader epochs and a
	// producer snapshot. The last two are new files.
	partitionBlocks, partitionFiles = 4, 2
	// logPerIndex is the bytes of a log for one byte of its indexes. By default, every 4096 bytes of a log get
	// an .index entry of 8 bytes and a .timeindex entry of 12.
	logPerIndex = 4096 / (8 + 12)
	// segmentFiles are the indexes and the snapshot that the recovery of a segment writes.
	segmentFiles = 3
)

// Room repeats the check for one disk. path is the File of an earlier disk-full finding. It returns the new
// finding, or nil if the disk now has enough room for startup.
func (d *Dir) Room(path string) *finding.Finding {
	f := &startupCheck{Dir: d}
	f.checkDiskSpace()
	for _, found := range slices.Concat(f.Faults, f.Unverified) {
		if found.File == path {
			return &found
		}
	}
	return nil
}

// checkDiskSpace checks each disk of the log dir f. It adds an error to f.Faults for a completely full disk. A disk
// with less room than the demand only gets a warning in f.Unverified, because the demand is an upper bound.
func (f *startupCheck) checkDiskSpace() {
	for _, volume := range f.Listing.Volumes() {
		f.roomOn(volume)
	}
}

// roomOn checks one disk. It skips a log dir whose mode lets nobody write (brokerUser.readOnly), which is taken to be a
// protected copy. A read-only mount may be one too, but it may also be kafsck's view of a volume that the broker
// writes to, so too little room there is reported, but never as an error.
func (f *startupCheck) roomOn(volume logdir.Volume) {
	space := volume.Space
	if space.Size == 0 || f.brokerUser.readOnly {
		return
	}
	if f.brokerUser.UID == 0 { // the broker runs as root, which may use the reserved blocks
		space.Free += space.Reserved
	}
	shortage, isFull := shortageOf(space, f.demand(volume, space))
	if shortage == "" {
		return
	}
	effect := "the broker may fail during startup"
	if isFull {
		effect = "the broker fails at its first write, or deletes intact records during log recovery"
	}
	if space.ReadOnly {
		shortage += "; it is mounted read-only here, so ignore this if it only holds a copy"
	}
	f.report(isFull && !space.ReadOnly, finding.DiskFull, volume.Path, effect, "the disk of %s %s", volume.Path, shortage)
}

// shortageOf says what a disk lacks for startup, or returns "". isFull means that not even one file can be written.
func shortageOf(space logdir.Space, need demand) (shortage string, isFull bool) {
	limitsFiles := space.Inodes > 0 // Inodes is 0 if their number isn't fixed
	switch {
	case space.Free < space.Block:
		return fmt.Sprintf("is full: none of its %s are free", text.Size(space.Size)), true
	case limitsFiles && space.FreeInodes == 0:
		return "is full: it has no free inode for another file", true
	case space.Free < need.bytes:
		return fmt.Sprintf("has %s free, and startup may write %s", text.Size(space.Free), text.Size(need.bytes)), false
	case limitsFiles && space.FreeInodes < need.files:
		return fmt.Sprintf("has %s, and startup may create %s", text.Count(space.FreeInodes, "free inode"), text.Count(need.files, "file")), false
	}
	return "", false
}

// demand estimates what startup writes to a disk: a fixed amount for the node and for each partition, plus the
// indexes of the segments that have none. Finding those segments takes time, so it is skipped if the disk has
// enough room even in the worst case, in which all its files are logs without indexes.
func (f *startupCheck) demand(volume logdir.Volume, space logdir.Space) demand {
	// Where a file system reports blocks above 4 KiB, small files are assumed to share them.
	block, partitions := min(space.Block, 4096), int64(len(volume.Partitions))
	need := demand{(nodeBlocks + partitions*partitionBlocks) * block, nodeFiles + partitions*partitionFiles}
	for _, e := range f.Listing.Files() {
		if e.ParsedName.Kind != logdir.KindUnknown && volume.Path == f.Listing.Path {
			need.bytes += e.Size // a new checkpoint is written beside the old one
		}
	}
	mostFiles := (space.Inodes - space.FreeInodes) * segmentFiles
	ampleBytes := space.Free > need.bytes+space.Size/logPerIndex+mostFiles*block
	ampleInodes := space.Inodes == 0 || space.FreeInodes > need.files+mostFiles
	if ampleBytes && ampleInodes {
		return need
	}
	for _, ref := range volume.Partitions {
		p, err := ref.Open()
		if err != nil {
			continue // its check reports that
		}
		for _, s := range p.Segments {
			if s.Log != nil && s.Index == nil { // people delete indexes to make room
				need.bytes += s.Log.AllocatedBytes/logPerIndex + segmentFiles*block
				need.files += segmentFiles
			}
		}
	}
	return need
}
