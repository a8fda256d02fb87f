package packed

import (
	"context"
	"fmt"
	"io"
	"math"
	"path"

	"github.com/kafsck/kafsck/internal/base/stream/budget"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// A small archive can unpack to enough data to fill the disk. This file limits the unpacked size in
// proportion to the archive's size. Zeros are counted separately, because a broker's preallocated
// files are mostly zeros, and are unpacked as sparse files.

// limits bound what one archive may unpack to. Tests lower them.
var limits = struct {
	// The data may take spare bytes plus ratio times the size of the archive.
	spare, ratio int64
	// preallocated is for the zeros in logs and indexes, which compress far better than
	// data. A broker keeps 20 MiB of them for each partition.
	preallocated int64
	members      int   // entries in the archive
	depth        int   // of directories
	zipDirectory int64 // bytes of the list of members, which is kept in memory
	missingNames int   // bytes of the names in Unpacked.Missing
}{
	spare: budget.Default.Spare, ratio: budget.Default.Ratio,
	preallocated: 256 << 30, members: 1_000_000, depth: 64, zipDirectory: 32 << 20, missingNames: 16 << 20,
}

// zerosPerByte is how many zeros count as one byte of data, if they can't be a broker's preallocation. They
// are cheaper than data, because they cost no space, only the time to decompress them.
const zerosPerByte = 4

func beyondLimit(format string, args ...any) error {
	return refusal(fmt.Sprintf(format, args...) + ", far more than a broker's files do: unpack it yourself if you trust it")
}

// meter checks the unpacked size against the limits, and stops when the run ends.
type meter struct {
	ctx          context.Context
	input        int64 // the size of a file, or what came from a pipe so far
	quota        int64 // the caller's limit for data
	data         int64 // bytes unpacked so far, without the preallocated zeros
	preallocated int64 // bytes of such zeros so far
	members      int
}

// pipe wraps an input of unknown size. What is read from it is added to m.input, so the limit grows with it.
func (m *meter) pipe(r io.Reader) io.Reader {
	return readerFunc(func(p []byte) (int, error) {
		n, err := r.Read(p)
		m.input += int64(n)
		return n, err
	})
}

// checkRoom returns an error if so many more bytes of data would be too many.
func (m *meter) checkRoom(bytes int64) error {
	if bytes > m.quota-m.data {
		return ErrQuota
	}
	if most := limits.spare + limits.ratio*m.input; bytes > most-m.data {
		return beyondLimit("unpacks to more than %s (%d MiB and %s times its size)", text.Size(most), limits.spare>>20, text.Number(limits.ratio))
	}
	return m.ctx.Err()
}

func (m *meter) addData(bytes int64) error {
	m.data += bytes
	return m.checkRoom(0)
}

// addZeros counts a run of zeros that ends at the position end. It can only be preallocation if it is in a
// log or an index, and within the 2 GiB that such a file can have.
func (m *meter) addZeros(bytes int64, inSegment bool, end int64) error {
	if inSegment && end <= math.MaxInt32 && m.preallocated < limits.preallocated {
		m.preallocated += bytes
		return m.ctx.Err()
	}
	return m.addData(bytes / zerosPerByte)
}

func isSegmentFile(name string) bool { return logdir.ParseName(path.Base(name)).Kind.IsSegment() }
