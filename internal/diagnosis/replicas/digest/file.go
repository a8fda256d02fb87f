package digest

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// The file of a digest, digest.kfd, has this layout:
//
//	0  magic      4   "kfd" and the version, 1
//	4  entries        each a length and so many bytes: the Header first, then a
//	                  Partition each
//	   end        1   a length of 0
//	   checksum   4   CRC-32C of everything before, big-endian
//
// Numbers are varints as in encoding/binary, except for the sums of cells: 8 bytes each,
// little-endian. The header of a stopped broker ends with an extension, which has Stopped and Inventory.
const magic = "kfd\x01"

// Header is what a digest contains besides its partitions.
type Header struct {
	ClusterID string
	BrokerID  int32    // −1 if unknown
	Dirs      []string // the log dirs
	// Absent are partitions that the cluster's metadata assigns to these log dirs
	// but that don't exist.
	Absent []Name
	// Stopped means that no broker was running, so a log's end is final.
	Stopped bool
	// Inventory is what a repair on another machine needs to know about a stopped
	// broker. It is nil in the short digests that a daily scrub writes.
	Inventory *inventory.Broker
}

// Ref identifies a partition in a File before it is loaded.
type Ref struct {
	Name
	position int64
	size     int
}

// File is an open digest file.
type File struct {
	Path string
	Header
	Refs []Ref
	io.Closer
	r io.ReaderAt
}

var checksums = crc32.MakeTable(crc32.Castagnoli)

// ErrNotDigest means that a file doesn't begin like a digest.
var ErrNotDigest = errors.New("not a digest")

// ErrDamaged means that a digest has changed since it was written.
var ErrDamaged = errors.New("the digest is damaged; copy it again, or write a new one with kafsck scrub --digest")

// Write writes a digest. It fails with a limit.Error if Open would refuse the result.
func Write(w io.Writer, h *Header, partitions []*Partition) error {
	sum := crc32.New(checksums)
	out := bufio.NewWriter(io.MultiWriter(w, sum))
	_, _ = out.WriteString(magic) // out keeps the error until Flush
	const endOfEntries, sizeOfEnd = 0, 1 + crc32.Size
	size := int64(len(magic) + sizeOfEnd)
	entry := func(data []byte) error {
		length := binary.AppendUvarint(nil, uint64(len(data)))
		_, _ = out.Write(length)
		_, _ = out.Write(data)
		size += int64(len(length) + len(data))
		return cmp.Or(limit.DigestEntry.Check(int64(len(data))), limit.Digest.Check(size))
	}
	header, err := appendExtension(appendHeader(nil, h), h)
	if err == nil {
		err = entry(header)
	}
	for i := 0; i < len(partitions) && err == nil; i++ {
		err = entry(appendPartition(nil, partitions[i]))
	}
	if err != nil {
		return fmt.Errorf("no digest was written: %w", err)
	}
	_ = out.WriteByte(endOfEntries)
	if err := out.Flush(); err != nil {
		return err
	}
	_, err = w.Write(sum.Sum(nil))
	return err
}

// Is reports whether a path that the user typed is a digest of any version, by its
// content. A .kfd file counts too, so that Open reports what is wrong with it.
func Is(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	var begin [len(magic)]byte
	if f, _, err := readonly.Open(path); err == nil {
		_, _ = f.ReadAt(begin[:], 0)
		_ = f.Close()
	}
	// The version byte is below any character of a text file that happens to begin with "kfd".
	hasMagic := string(begin[:3]) == magic[:3] && begin[3] < '\t'
	return filepath.Ext(path) == ".kfd" || hasMagic
}

// Open reads a digest file once and keeps the names of its partitions. The file
// stays open for Load. The error is ErrNotDigest for a file of another kind.
func Open(fsys *logdir.FS, path string) (*File, error) {
	f, size, err := fsys.OpenFile(path)
	if err != nil {
		return nil, err
	}
	d, err := read(f, size)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), f.Close())
	}
	d.Path, d.Closer = path, f
	return d, nil
}

func read(r io.ReaderAt, size int64) (*File, error) {
	var begin [len(magic)]byte
	if _, err := r.ReadAt(begin[:], 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	switch {
	case string(begin[:3]) != magic[:3]:
		return nil, ErrNotDigest
	case begin[3] != magic[3]:
		return nil, fmt.Errorf("a digest of version %d: this kafsck reads version %d", begin[3], magic[3])
	}
	if err := limit.Digest.Check(size); err != nil {
		return nil, err
	}
	body := size - crc32.Size
	if body < int64(len(magic)) {
		return nil, ErrDamaged
	}
	sum := crc32.New(checksums)
	rest := &io.LimitedReader{R: io.NewSectionReader(r, 0, body), N: body}
	in := bufio.NewReaderSize(io.TeeReader(rest, sum), 1<<20)
	left := func() int64 { return rest.N + int64(in.Buffered()) }
	if _, err := in.Discard(len(magic)); err != nil {
		return nil, err
	}
	d := &File{r: r}
	var data, extension []byte
	for first := true; ; first = false {
		n, err := readLength(in)
		if err != nil {
			return nil, err
		}
		if n == 0 {
			break
		}
		if n > uint64(left()) {
			return nil, ErrDamaged
		}
		if err := limit.DigestEntry.Check(int64(n)); err != nil {
			return nil, err
		}
		position := body - left()
		if uint64(cap(data)) < n {
			data = make([]byte, n)
		}
		if _, err := io.ReadFull(in, data[:n]); err != nil {
			return nil, damaged(err)
		}
		p := parser{data: data[:n]}
		if first {
			d.Header = p.header()
			extension = bytes.Clone(p.data) // the rest of the header
		} else {
			d.Refs = append(d.Refs, Ref{p.name(), position, int(n)})
		}
		if p.bad {
			return nil, ErrDamaged
		}
	}
	var stored [crc32.Size]byte
	if _, err := r.ReadAt(stored[:], body); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if left() != 0 || binary.BigEndian.Uint32(stored[:]) != sum.Sum32() {
		return nil, ErrDamaged
	}
	return d, d.readExtension(extension)
}

// readLength reads the length of an entry. It avoids binary.ReadUvarint, whose error for an overflow can't be told
// from a read error.
func readLength(in *bufio.Reader) (uint64, error) {
	next, err := in.Peek(binary.MaxVarintLen64)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, damaged(err)
	}
	length, width := binary.Uvarint(next)
	if width <= 0 {
		return 0, ErrDamaged
	}
	_, err = in.Discard(width)
	return length, err
}

// damaged returns ErrDamaged if the file ends too early, and other read errors as
// they are.
func damaged(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return ErrDamaged
	}
	return err
}

// Load reads a partition of the file.
func (f *File) Load(ref Ref) (*Partition, error) {
	data := make([]byte, ref.size)
	if _, err := f.r.ReadAt(data, ref.position); err != nil {
		return nil, fmt.Errorf("%s: %w", f.Path, err)
	}
	p := parser{data: data}
	partition := p.partition()
	if p.bad {
		return nil, fmt.Errorf("%s: %w", f.Path, ErrDamaged)
	}
	return partition, nil
}
