package logdir

import (
	"errors"
	"io"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text/dirname"
	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
)

// TransformedError means that a file isn't in Kafka's format for a known reason: a tiered storage
// plugin has compressed or encrypted it, another program wrote or converted it, or it is a Git LFS
// pointer. Such a file must not be reported as damaged.
type TransformedError string

func (e TransformedError) Error() string { return string(e) }

const (
	errCompressed TransformedError = "compressed with zstd, like an object of tiered storage: unpack it first with zstd -dc"
	errEncrypted  TransformedError = "an encrypted object of tiered storage, according to its .rsm-manifest: kafsck can't read it"
	errLFSPointer TransformedError = "a pointer of Git LFS, not the file itself: fetch that with git lfs pull"
	errUTF16      TransformedError = ConvertedToUTF16 + ": " + CopyWithoutConversion
)

// The cause and the remedy for a file that [sniff.IsMangledAsUTF16].
const (
	ConvertedToUTF16      = "converted to UTF-16 text, as by the > of Windows PowerShell, which can't be undone"
	CopyWithoutConversion = "copy the original again without >, for example with scp, docker cp or kubectl cp"
)

// IsCompressedObject reports whether a file is a remote .log that a plugin has compressed as a whole.
func (fsys *FS) IsCompressedObject(path string) bool {
	name := dirname.Of(path)
	if !IsRemoteObject(name) || ParseName(name).Kind != KindLog {
		return false
	}
	f, _, err := fsys.open(path)
	if err == nil {
		_ = f.Close()
	}
	return errors.Is(err, errCompressed)
}

// isLFSPointer reports whether a file is the placeholder that git checks out if Git LFS isn't
// installed. A pointer has three lines, with a hash of 64 digits, and less than 1024 bytes.
func isLFSPointer(f io.ReaderAt, size int64) bool {
	const firstWords = "version https://git-lfs.github.com/spec/"
	if size < 100 || size >= 1024 {
		return false
	}
	var head [len(firstWords)]byte
	_, _ = f.ReadAt(head[:], 0) // an error is reported when the file is read
	return string(head[:]) == firstWords
}

// checkKafkaFormat returns a TransformedError if one applies to the file at path.
func (fsys *FS) checkKafkaFormat(path string, f io.ReaderAt, size int64) error {
	if isLFSPointer(f, size) {
		return errLFSPointer
	}
	// Under a name that a broker loads, such a file is damaged: its data is gone, and a repair must replace it.
	if !ParseName(dirname.Of(path)).Canonical && sniff.IsMangledAsUTF16(f, size) {
		return errUTF16
	}
	actual := fsys.UnpackedPath(path) // for standard input or a .log.gz, only the temporary copy ends in .log
	stem, ok := strings.CutSuffix(actual, ".log")
	if !ok {
		return nil
	}
	name := ParseName(dirname.Of(actual))
	var head [redpandaHeaderSize]byte
	_, _ = f.ReadAt(head[:], 0) // an error is reported when the log is read
	switch {
	case hasRedpandaName(dirname.Of(actual)), isRedpandaHeader(&head):
		return errRedpanda
	case name.HasOffset && string(head[:4]) == sniff.ZstdMagic:
		return errCompressed
	case name.RemoteID == "": // only an object of tiered storage can be encrypted
		return nil
	}
	if manifest, _ := fsys.readManifest(stem + manifestExtension); manifest.encrypted {
		return errEncrypted
	}
	return nil
}
