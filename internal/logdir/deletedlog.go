package logdir

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/logdir/sniff"
)

// DeletedLog is a log that somebody has deleted while a broker has it open. The broker goes on reading and writing it,
// and the file system frees it when the broker closes it.
type DeletedLog struct {
	brokerlock.OpenFile
	// File identifies the file, and has its size at the time of the listing.
	File fs.FileInfo
	// Place is the path at which the broker would load the log: its last directory, and the name that it had before
	// anybody renamed it. For example, logrotate calls a log NAME.log.1 before it compresses and deletes it.
	Place string

	baseOffset int64
}

// asDeletedLog reports whether a deleted file is a log that the broker still needs.
func asDeletedLog(file brokerlock.OpenFile) (log DeletedLog, ok bool) {
	info, err := os.Stat(file.Descriptor)
	if err != nil || !info.Mode().IsRegular() || IsDiscardedByBroker(file.Path) {
		return log, false
	}
	baseOffset, ok := baseOffsetInName(filepath.Base(file.Path))
	if !ok {
		baseOffset, ok = baseOffsetInContent(file)
	}
	place := filepath.Join(filepath.Dir(file.Path), FileName(baseOffset, KindLog))
	return DeletedLog{OpenFile: file, File: info, Place: place, baseOffset: baseOffset}, ok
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

// IsOpen reports whether the broker still has the log open.
func (l DeletedLog) IsOpen() bool {
	now, err := os.Stat(l.Descriptor)
	return err == nil && os.SameFile(now, l.File)
}

// isBackInPlace reports whether the file itself was put back from a hard link. Linux still shows it as deleted.
func (l DeletedLog) isBackInPlace() bool {
	inPlace, err := os.Stat(l.Process.Reach(l.Place))
	return err == nil && os.SameFile(inPlace, l.File)
}

// MayHaveCopy reports whether a file of the same size is in the log's place.
func (l DeletedLog) MayHaveCopy() bool {
	inPlace, err := os.Stat(l.Process.Reach(l.Place))
	return err == nil && inPlace.Size() == l.File.Size()
}
