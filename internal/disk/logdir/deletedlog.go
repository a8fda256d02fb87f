package logdir

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
)

// DeletedLog is a log that somebody has deleted while a broker has it open. The broker goes on reading and writing it,
// and the file system frees it when the broker closes it.
type DeletedLog struct {
	brokerlock.OpenFile
	// File identifies the file, and has its size at the time of the listing. It is nil if the share no longer describes it.
	File fs.FileInfo
	// Place is the path at which the broker would load the log: its last directory, and the name that it had before
	// anybody renamed it. For example, logrotate calls a log NAME.log.1 before it compresses and deletes it.
	Place string
	// BaseOffset is the offset in the name of the Place.
	BaseOffset int64
}

// asDeletedLog reports whether a deleted file is a log that the broker still needs.
func asDeletedLog(file brokerlock.OpenFile) (log DeletedLog, ok bool) {
	info, err := os.Stat(file.Descriptor)
	mayBeLog := err == nil && info.Mode().IsRegular() || err != nil && hasSamePath(file)
	if !mayBeLog || IsDiscardedByBroker(file.Path) {
		return log, false
	}
	baseOffset, ok := baseOffsetInName(filepath.Base(file.Path))
	if !ok {
		baseOffset, ok = baseOffsetInContent(file)
	}
	place := filepath.Join(filepath.Dir(file.Path), FileName(baseOffset, KindLog))
	return DeletedLog{OpenFile: file, File: info, Place: place, BaseOffset: baseOffset}, ok
}

// IsDiscardedByBroker reports whether a path shows that the broker doesn't serve a log. A broker gives the log or its
// directory a suffix before it deletes that, or writes it under such a name in the first place.
func IsDiscardedByBroker(path string) bool {
	if dir, ok := ParsePartitionDir(filepath.Base(filepath.Dir(path))); ok && dir.Marker.IsDeleteOrStray() {
		return true
	}
	_, afterExtension, _ := strings.Cut(filepath.Base(path), KindLog.String()+".")
	suffix, _, _ := strings.Cut(afterExtension, ".")
	return slices.Contains([]Suffix{Deleted, Cleaned, Swap}, Suffix(suffix))
}

// baseOffsetInName returns the offset with which the name of a log begins, whatever was appended to that name or
// inserted before its extension.
func baseOffsetInName(name string) (baseOffset int64, ok bool) {
	if len(name) < offsetDigits || !strings.Contains(name[offsetDigits:], KindLog.String()) {
		return 0, false
	}
	return parseOffset(name[:offsetDigits])
}

// baseOffsetInContent returns the first offset of a file in a partition directory that has batches, but no longer a name
// that a broker would use.
func baseOffsetInContent(file brokerlock.OpenFile) (baseOffset int64, ok bool) {
	_, isInPartition := ParsePartitionDir(filepath.Base(filepath.Dir(file.Path)))
	kind := ParseName(filepath.Base(file.Path)).Kind
	mayBeLog := kind == KindUnknown || kind == KindLog
	if !isInPartition || !mayBeLog {
		return 0, false
	}
	f, err := os.Open(file.Descriptor)
	if err != nil {
		return 0, false
	}
	defer f.Close()
	head, _ := sniff.Read(f) // after an error, the bytes before it still count
	return head.FirstOffset()
}

// hasSamePath reports whether a descriptor is still open, and shows the same path. It doesn't ask the file system.
func hasSamePath(file brokerlock.OpenFile) bool {
	now, err := file.Again()
	return err == nil && now.Path == file.Path
}

// IsOpen reports whether the broker still has the log open.
func (l DeletedLog) IsOpen() bool {
	if now, err := os.Stat(l.Descriptor); err == nil && l.File != nil {
		return os.SameFile(now, l.File)
	}
	return hasSamePath(l.OpenFile)
}

// isSameAs reports whether two descriptors are known to have the same file.
func (l DeletedLog) isSameAs(other DeletedLog) bool { return os.SameFile(l.File, other.File) }

// isBackInPlace reports whether the file itself was put back from a hard link. Linux still shows it as deleted.
func (l DeletedLog) isBackInPlace() bool {
	inPlace, err := statByOpening(l.Process.Reach(l.Place))
	return err == nil && os.SameFile(inPlace, l.File)
}

// MayHaveCopy reports whether a file of the same size is in the log's place.
func (l DeletedLog) MayHaveCopy() bool {
	inPlace, err := statByOpening(l.Process.Reach(l.Place))
	return err == nil && l.File != nil && inPlace.Size() == l.File.Size()
}
