package packed

import (
	"archive/tar"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"
)

const tarBlock = 512

// isTar reports whether head is the header of a member. The oldest format, and GNU's
// label of a volume, have only a checksum to show it.
func isTar(head []byte) bool {
	const sumFrom, sumTo, magicAt = 148, 156, 257
	if len(head) < magicAt || head[0] == 0 { // a log begins with an offset, a member with a name
		return false
	}
	sum := int64(0)
	for i, b := range head[:min(len(head), tarBlock)] {
		if sumFrom <= i && i < sumTo {
			b = ' '
		}
		sum += int64(b)
	}
	stored, err := strconv.ParseInt(string(bytes.Trim(head[sumFrom:sumTo], " \x00")), 8, 64)
	return err == nil && stored == sum || bytes.HasPrefix(head[magicAt:], []byte("ustar"))
}

// tarInput counts what archive/tar reads between the contents of members, so that headers and padding count
// towards the limit on the unpacked size, which the meter enforces.
type tarInput struct {
	r              io.Reader
	meter          *meter
	betweenMembers bool
	zeros          int // at the end of what was read since the last member
}

func (t *tarInput) Read(p []byte) (int, error) {
	n, err := t.r.Read(p)
	if !t.betweenMembers {
		return n, err
	}
	if data := len(bytes.TrimRight(p[:n], "\x00")); data > 0 {
		t.zeros = -data
	}
	t.zeros += n
	if err := t.meter.addData(int64(n)); err != nil {
		return 0, err
	}
	return n, err
}

// tar reads to the very end of the input: a compressor's checksum comes last, and cat
// may have put another archive after this one.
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
		case !errors.Is(err, io.EOF):
		case in.zeros < tarBlock: // a complete archive ends with blocks of zeros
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

// nextArchive skips blocks of zeros, and returns nil at the end of the input.
func (t *tarInput) nextArchive() (*tar.Reader, error) {
	var block bytes.Buffer
	for {
		block.Reset()
		n, err := block.ReadFrom(io.LimitReader(t, tarBlock))
		if err != nil || n == 0 {
			return nil, err
		}
		if t.zeros < int(n) {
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
		m.link = cmp.Or(h.Linkname, ".")
	case tar.TypeSymlink:
		m.kind, m.link = fs.ModeSymlink, h.Linkname
	default:
		m.kind = fs.ModeIrregular
	}
	return u.add(m)
}
