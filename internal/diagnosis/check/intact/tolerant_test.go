package intact

import (
	"bytes"
	"context"
	"errors"
	"io"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/ratelimit"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// endlessZeros represents a preallocated file.
type endlessZeros struct{}

func (endlessZeros) ReadAt(p []byte, _ int64) (int, error) {
	clear(p)
	return len(p), nil
}

// An interrupt doesn't count as a bad sector: nothing after it is read or
// recorded.
func TestTolerantEndsWithTheRun(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	disk := &tolerant{r: ratelimit.Until(ctx, endlessZeros{})}
	p := make([]byte, 3*sector)
	if n, err := disk.ReadAt(p, 0); n != len(p) || err != nil {
		t.Fatalf("%d, %v", n, err)
	}
	cancel()
	if n, err := disk.ReadAt(p, 0); n != 0 || !errors.Is(err, context.Canceled) {
		t.Errorf("after an interrupt: %d, %v", n, err)
	}
	if disk.first != nil || disk.unreadable(0, 10*sector) != 0 {
		t.Errorf("an interrupt is noted as %v, %v", disk.first, disk.bad)
	}
}

// disk fails to read some sectors.
type disk struct {
	io.ReaderAt
	bad map[int64]bool // by number of the sector
}

var errDisk = errors.New("input/output error")

func (d *disk) ReadAt(p []byte, position int64) (int, error) {
	for at := position; at < position+int64(len(p)); at += sector - at%sector {
		if d.bad[at/sector] {
			n, _ := d.ReaderAt.ReadAt(p[:at-position], position)
			return n, errDisk
		}
	}
	return d.ReaderAt.ReadAt(p, position)
}

func TestTolerant(t *testing.T) {
	content := batchtest.Noise(1, 10*sector+100)
	bad := map[int64]bool{2: true, 3: true, 7: true, 10: true}
	r := &tolerant{r: &disk{bytes.NewReader(content), bad}}
	want := bytes.Clone(content)
	for n := range bad {
		clear(want[n*sector : min(int64(len(want)), (n+1)*sector)])
	}
	for _, from := range []int64{0, 100, sector, 3*sector - 1, 9 * sector} {
		got, err := io.ReadAll(io.NewSectionReader(r, from, int64(len(content))-from))
		if err != nil || !bytes.Equal(got, want[from:]) {
			t.Errorf("from %d: %d bytes, %v", from, len(got), err)
		}
	}
	if n := r.unreadable(0, 1<<40); n != 3*sector+100 || !errors.Is(r.first, errDisk) {
		t.Errorf("%d bytes, %v, %v", n, r.bad, r.first)
	}
	if n := r.unreadable(3*sector+10, 7*sector+1); n != sector-10+1 {
		t.Errorf("%d bytes in a part", n)
	}
}

// failingReads fails each read with the next of its errors, and repeats the last one.
type failingReads []error

func (f *failingReads) ReadAt([]byte, int64) (int, error) {
	err := (*f)[0]
	if len(*f) > 1 {
		*f = (*f)[1:]
	}
	return 0, err
}

// Sectors that weren't retried because of an interruption must not count as unreadable.
func TestInterruptionDuringRetries(t *testing.T) {
	diskError := errors.New("input/output error")
	disk := &tolerant{r: &failingReads{diskError, diskError, context.Canceled}}
	_, err := disk.ReadAt(make([]byte, 4*sector), 0)
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got the error %v, want the interruption", err)
	}
	if got := disk.unreadable(0, 4*sector); got != sector {
		t.Errorf("%d bytes are unreadable, want only the first sector", got)
	}
}

// A tolerant reader goes on after a bad sector, and keeps the disk's error in first. The file has a bad first sector and 10 more bytes.
// Both reads must reach io.EOF, but only the one from position 0 touches the bad sector and notes an error.
func TestTolerantReportsTheEndOfTheFile(t *testing.T) {
	r := &tolerant{r: &disk{bytes.NewReader(make([]byte, sector+10)), map[int64]bool{0: true}}}
	for _, from := range []int64{sector, 0} {
		if n, err := r.ReadAt(make([]byte, 2*sector), from); int64(n) != sector+10-from || !errors.Is(err, io.EOF) {
			t.Errorf("from %d: %d, %v", from, n, err)
		}
		if noted := r.first != nil; noted != (from == 0) {
			t.Errorf("from %d, it has noted %v", from, r.first)
		}
	}
}

// sparseDisk fails to say where its next data is.
type sparseDisk struct {
	endlessZeros
	err error
}

func (d sparseDisk) NextData(int64) (int64, error) { return 0, d.err }

// NextData skips the holes of a sparse file. If the disk fails to answer, it returns the given position, so that all bytes are read
// instead. But an interruption is passed on, and ends the reading.
func TestTolerantSkipsNoHoleAfterAnError(t *testing.T) {
	if next, err := (&tolerant{r: sparseDisk{err: errDisk}}).NextData(100); next != 100 || err != nil {
		t.Errorf("after an error of the disk: %d, %v", next, err)
	}
	if _, err := (&tolerant{r: sparseDisk{err: context.Canceled}}).NextData(100); !errors.Is(err, context.Canceled) {
		t.Errorf("after an interruption: %v", err)
	}
}

// A tolerant reader goes on after a bad sector, and keeps the disk's error in first. A file in a truncated archive fails with
// io.ErrUnexpectedEOF, which is no fault of the disk. So that error is returned, and isn't kept.
func TestATruncatedArchiveIsNoBadSector(t *testing.T) {
	disk := &tolerant{r: &failingReads{io.ErrUnexpectedEOF}}
	if _, err := disk.ReadAt(make([]byte, sector), 0); !errors.Is(err, io.ErrUnexpectedEOF) || disk.first != nil {
		t.Errorf("got %v, and it has noted %v", err, disk.first)
	}
}
