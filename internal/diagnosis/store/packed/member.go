package packed

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
)

// This file writes the members of an archive into the scratch directory, a private temporary one.
// The archive isn't trusted: no name or link may lead outside of that directory. It is refused if its
// members are too many or too large.
//
// An archive is also refused once it has unpacked to more than its limit, which grows with its compressed size. Zeros
// take no disk space, so they count less, and not at all where they can be a broker's preallocation in a log or an
// index.

// member is one entry of a tar or zip archive.
type member struct {
	name    string
	kind    fs.FileMode // only the bits of the type
	link    string      // the target of a symbolic link, or the member that a hard link refers to
	size    int64       // as declared in the archive
	modTime time.Time
	content io.Reader
}

// archive unpacks all members into a directory. members reads the format of the archive, and calls add for each.
func (u *unpacker) archive(name string, content io.Reader, members func(io.Reader) error) error {
	u.root = path.Join("content", cmp.Or(name, "stdin"))
	u.Path, u.Archive = u.scratch.Path(u.root), true
	u.FirstTimes = map[string]time.Time{}
	if err := u.scratch.Mkdir(u.root); err != nil {
		return err
	}
	if err := members(content); err != nil {
		return err
	}
	// Symbolic links come last, so that no member is written through one.
	for _, m := range u.links {
		target := m.link
		if !path.IsAbs(target) {
			target = path.Join(strings.TrimLeft(path.Dir(m.name), "/"), target)
		}
		name, _ := u.inside(m.name)
		if target, err := u.inside(target); err != nil || u.scratch.Symlink(target, name) != nil {
			u.leaveOut(m)
		}
	}
	if u.missingNames > limits.missingNames {
		return beyondLimit("has too many links that lead out of it")
	}
	return nil
}

// inside returns the place of a member in the scratch directory.
func (u *unpacker) inside(name string) (string, error) {
	clean := cmp.Or(strings.TrimLeft(path.Clean(name), "/"), ".")
	switch {
	case !filepath.IsLocal(filepath.FromSlash(clean)):
		return "", refusal(fmt.Sprintf("%.200q leads out of the archive", name))
	case strings.Count(clean, "/") > limits.depth:
		return "", beyondLimit("has more than %d levels of directories", limits.depth)
	}
	return path.Join(u.root, clean), nil
}

// add unpacks one member. It replaces an earlier one of the same name, as tar does.
func (u *unpacker) add(m member) error {
	const mostLinks, longestLink = 50_000, 1024 // links wait in memory, so further or longer ones are left out
	if u.bundle.isDetail(m.name) {
		return u.skip(m)
	}
	u.members++
	if u.members > limits.members {
		return beyondLimit("has more than %s", text.Count(limits.members, "member"))
	}
	name, err := u.inside(m.name)
	switch {
	case err != nil:
		return err
	case slices.Contains(strings.Split(name, "/"), logdir.MacOSFolder):
	case m.kind.IsDir():
		u.keepFirstTime(m)
		return u.scratch.Mkdir(name)
	case m.kind == fs.ModeSymlink && len(u.links) < mostLinks && len(m.name)+len(m.link) < longestLink:
		u.links = append(u.links, member{name: strings.Clone(m.name), link: strings.Clone(m.link)})
	case !m.kind.IsRegular():
		u.leaveOut(m)
	case m.link != "":
		return u.hardLink(name, m)
	default:
		return u.regular(name, m)
	}
	return nil
}

// keepFirstTime records the first time that the archive has for a member. Like links, these are limited because they
// stay in memory.
func (u *unpacker) keepFirstTime(m member) {
	const mostNames, longestName = 50_000, 512
	name := path.Clean(m.name)
	if _, known := u.FirstTimes[name]; !known && len(u.FirstTimes) < mostNames && len(name) < longestName {
		u.FirstTimes[strings.Clone(name)] = m.modTime
	}
}

// regular unpacks a plain file.
func (u *unpacker) regular(name string, m member) error {
	// Refuse at once what can't fit even if it is all zeros. Zeros beyond the 2 GiB of a segment can't be
	// preallocation, so zerosPerByte of them count as one byte of data. A pipe's limit isn't known in advance.
	if isPipe := u.name == ""; !isPipe && m.size > math.MaxInt32 {
		if err := u.checkRoom((m.size - math.MaxInt32) / zerosPerByte); err != nil {
			return err
		}
	}
	if base := path.Base(name); logdir.MayBeAddedByMacOS(base) {
		head, err := sniff.Read(m.content)
		if err != nil {
			return err
		}
		clues := logdir.Clues{Name: base, Content: func() sniff.Content { return head.Content }}
		if logdir.Classify(clues).Form == logdir.AddedByMacOS {
			u.AppleFiles++
			return nil
		}
		m.content = io.MultiReader(bytes.NewReader(head.Bytes), m.content)
	}
	if slices.Contains(logdir.Checkpoints[:], logdir.ParseName(path.Base(name)).Kind) {
		u.keepFirstTime(m)
	}
	return u.write(name, m.content, m.modTime)
}

func (u *unpacker) hardLink(name string, m member) error {
	first, err := u.inside(m.link)
	if err != nil || first == name {
		return err
	}
	info, err := os.Lstat(u.scratch.Path(first))
	if err != nil || u.scratch.Link(first, name) != nil {
		u.leaveOut(m)
		return nil
	}
	return u.addData(logdir.StatOnDisk(info).Bytes) // it takes no space, but counts because it will be read again
}

// leaveOut counts a member that isn't unpacked, and records its name if it looks like Kafka's data. The run
// reports those names as errors. They are kept in memory, so their total length (missingNames) is limited.
func (u *unpacker) leaveOut(m member) {
	u.LeftOut++
	_, partition := logdir.ParsePartitionDir(path.Base(m.name))
	if !partition && !logdir.ParseName(path.Base(m.name)).Canonical {
		return
	}
	u.missingNames += len(m.name)
	if u.missingNames > limits.missingNames {
		return // the whole archive is refused after its last member
	}
	u.Missing = append(u.Missing, strings.Clone(path.Clean(m.name)))
	// A listing can only report the member if its directory exists. Without one, Missing still names it.
	name, _ := u.inside(m.name)
	_ = u.scratch.Mkdir(path.Dir(name))
}

// write writes one file, with holes for its zeros.
func (u *unpacker) write(name string, from io.Reader, modTime time.Time) (err error) {
	f, err := u.scratch.Create(name)
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, f.Close(modTime)) }()
	inSegment, position := isSegmentFile(name), int64(0)
	for {
		n, end := from.Read(u.buffer) // end is io.EOF or a read error
		position += int64(n)
		stored, err := f.Append(u.buffer[:n]) // stored excludes the zeros that became holes
		if err != nil {
			return refusal("can't be unpacked below $TMPDIR: " + err.Error())
		}
		if err = cmp.Or(u.addData(stored), u.addZeros(int64(n)-stored, inSegment, position)); err != nil || errors.Is(end, io.EOF) {
			return err
		}
		if end != nil {
			return end
		}
	}
}
