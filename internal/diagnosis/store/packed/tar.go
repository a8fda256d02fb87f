package packed

import (
	"archive/tar"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
)

// tarInput counts what archive/tar reads between the contents of members, so that headers and padding count towards the
// limit on the unpacked size, which the meter enforces.
type tarInput struct {
	r              io.Reader
	meter          *meter
	betweenMembers bool
	zeros          int // how many zero bytes end what was read since the last member
}

func (t *tarInput) Read(p []byte) (int, error) {
	n, err := t.r.Read(p)
	if !t.betweenMembers {
		return n, err
	}
	// Nonzero bytes restart the count: after n is added below, only the zeros that follow them remain.
	if data := len(bytes.TrimRight(p[:n], "\x00")); data > 0 {
		t.zeros = -data
	}
	t.zeros += n
	if err := t.meter.addData(int64(n)); err != nil {
		return 0, err
	}
	return n, err
}

// tar unpacks all members of an archive. It reads to the very end of the input, because a compressor's checksum
// comes last, and because cat may have appended another archive.
func (u *unpacker) tar(content io.Reader) error {
	in := &tarInput{r: content, meter: &u.meter}
	from := tar.NewReader(in)
	for {
		in.betweenMembers, in.zeros = true, 0
		h, err := from.Next()
		switch {
		case err == nil:
			in.betweenMembers = false
			err = u.tarMember(h, from)
		case !errors.Is(err, io.EOF): // a real error, which is returned below
		case in.zeros < sniff.TarBlock: // a complete archive ends with blocks of zeros
			return fmt.Errorf("%w after %d members", io.ErrUnexpectedEOF, u.members)
		default:
			if from, err = in.nextArchive(); from == nil {
				return err
			}
		}
		if err != nil {
			return err
		}
	}
}

// nextArchive skips the blocks of zeros after an archive, and returns a reader for the archive that follows. It
// returns nil at the end of the input.
func (t *tarInput) nextArchive() (*tar.Reader, error) {
	var block bytes.Buffer
	for {
		block.Reset()
		n, err := block.ReadFrom(io.LimitReader(t, sniff.TarBlock))
		if err != nil || n == 0 {
			return nil, err
		}
		if t.zeros < int(n) { // the block isn't all zeros, so it is a header
			return tar.NewReader(io.MultiReader(&block, t)), nil
		}
	}
}

func (u *unpacker) tarMember(h *tar.Header, content io.Reader) error {
	const gnuDumpDir, gnuLabel = 'D', 'V'
	m := member{name: h.Name, size: h.Size, modTime: h.ModTime, content: content}
	switch h.Typeflag {
	case tar.TypeXGlobalHeader, gnuLabel:
		return nil
	case tar.TypeReg, tar.TypeGNUSparse, tar.TypeCont:
	case tar.TypeDir, gnuDumpDir:
		m.kind = fs.ModeDir
	case tar.TypeLink:
		m.link = cmp.Or(h.Linkname, ".") // never empty, so that the member still counts as a link
	case tar.TypeSymlink:
		m.kind, m.link = fs.ModeSymlink, h.Linkname
	default:
		m.kind = fs.ModeIrregular
	}
	return u.add(m)
}
