package logdir

import (
	"encoding/json"
	"io"
	"strings"
)

// TransformedError means that a plugin for tiered storage has changed a log on its way
// to the bucket, that it has another program's format, or that only a pointer to it is there.
// Such a file is not damaged, and must not be scanned as if it were.
type TransformedError string

func (e TransformedError) Error() string { return string(e) }

const (
	errCompressed TransformedError = "compressed with zstd, like an object of tiered storage: unpack it first with zstd -dc"
	errEncrypted  TransformedError = "an object of tiered storage that is encrypted, says its .rsm-manifest: kafsck can't read it"
	errLFSPointer TransformedError = "a pointer of Git LFS, not the file itself: fetch that with git lfs pull"
)

// isLFSPointer reports whether a file is what a clone has without Git LFS. A pointer has three
// lines, with a hash of 64 digits, and less than 1024 bytes.
func isLFSPointer(f io.ReaderAt, size int64) bool {
	const firstWords = "version https://git-lfs.github.com/spec/"
	if size < 100 || size >= 1024 {
		return false
	}
	var head [len(firstWords)]byte
	_, _ = f.ReadAt(head[:], 0) // an error comes again when the file is read
	return string(head[:]) == firstWords
}

// transformed returns an error if the file at path is such an object.
func (fsys *FS) transformed(path string, f io.ReaderAt, size int64) error {
	if isLFSPointer(f, size) {
		return errLFSPointer
	}
	actual := fsys.Actual(path) // standard input and compressed files have their names there
	stem, ok := strings.CutSuffix(actual, ".log")
	if !ok {
		return nil
	}
	name := ParseName(baseName(actual))
	var head [redpandaHeaderSize]byte
	_, _ = f.ReadAt(head[:], 0) // an error comes again when the log is read
	switch {
	case redpandaName.MatchString(baseName(actual)), isRedpandaHeader(&head):
		return errRedpanda
	case name.HasOffset && string(head[:4]) == "\x28\xb5\x2f\xfd":
		return errCompressed
	case name.RemoteID == "":
		return nil
	}
	var manifest struct{ Encryption *struct{} } // of Aiven's plugin
	if m, size, err := fsys.OpenFile(stem + ".rsm-manifest"); err == nil {
		defer m.Close()
		_ = json.NewDecoder(io.NewSectionReader(m, 0, min(size, 1<<20))).Decode(&manifest)
	}
	if manifest.Encryption != nil {
		return errEncrypted
	}
	return nil
}
