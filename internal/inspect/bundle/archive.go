package bundle

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"slices"
	"time"

	"github.com/klauspost/compress/gzip"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// This file writes the .tar.gz of a support bundle. Its first member is a manifest with the size and
// checksum of every other member, so those are collected in a temporary file first.

// spool is the temporary file that holds the members (the files of the archive) until all are known.
// Each member is a separate gzip stream, whose position and compressed size are its fields at and len.
type spool struct {
	file    *place.File
	zip     *gzip.Writer
	members []Member
	err     error // the first write error, which all later writes return too
}

func newSpool(file *place.File) (*spool, error) {
	zip, err := gzip.NewWriterLevel(nil, gzip.BestSpeed)
	return &spool{file: file, zip: zip}, err
}

// memberWriter writes one member; there is only one at a time. The spool keeps the
// first error.
type memberWriter struct {
	spool  *spool
	member Member
	sum    hash.Hash
	// isRead means that kafsck reads the member back, so that it must stay within the reader's limits.
	isRead bool
}

// begin starts a member. what describes it in the manifest.
func (s *spool) begin(name, what string) *memberWriter {
	s.zip.Reset(s.file)
	isRead := slices.Contains([]string{manifestName, findingsName, recoveryName, statusName}, name)
	return &memberWriter{spool: s, sum: sha256.New(), isRead: isRead, member: Member{Name: name, What: what, at: s.file.Size()}}
}

func (w *memberWriter) Write(p []byte) (int, error) {
	w.member.Size += int64(len(p))
	if w.isRead { // no object is split between two writes
		w.spool.err = cmp.Or(w.spool.err, limitOf(w.member.Name).Check(w.member.Size), limit.BundleObject.Check(int64(len(p))))
	}
	if w.spool.err != nil {
		return 0, w.spool.err
	}
	_, _ = w.sum.Write(p)
	var n int
	n, w.spool.err = w.spool.zip.Write(p)
	return n, w.spool.err
}

// end finishes the member.
func (w *memberWriter) end() error {
	s := w.spool
	if s.err == nil {
		s.err = s.zip.Close()
	}
	if s.err != nil {
		return s.err
	}
	w.member.len = s.file.Size() - w.member.at
	w.member.SHA256 = hex.EncodeToString(w.sum.Sum(nil))
	s.members = append(s.members, w.member)
	return nil
}

// assemble writes the archive: the manifest, then the members.
func (s *spool) assemble(ctx context.Context, out io.Writer, manifest *Manifest) error {
	w := s.begin(manifestName, "")
	if err := cmp.Or(manifest.write(w), w.end()); err != nil {
		return err
	}
	zip, err := gzip.NewWriterLevel(out, gzip.DefaultCompression)
	if err != nil {
		return err
	}
	archive := tar.NewWriter(zip)
	unzip, buffer := new(gzip.Reader), make([]byte, 32<<10)
	for i := range s.members {
		m := &w.member // it was spooled last, but comes first
		if i > 0 {
			m = &s.members[i-1]
		}
		if err := archive.WriteHeader(header(m)); err != nil {
			return err
		}
		if err := unzip.Reset(io.NewSectionReader(s.file, m.at, m.len)); err != nil {
			return err
		}
		if _, err := io.CopyBuffer(archive, contextReader{ctx, unzip}, buffer); err != nil {
			return err
		}
	}
	return errors.Join(archive.Close(), zip.Close())
}

// header returns a tar header without the user and group of the machine that writes it.
func header(m *Member) *tar.Header {
	return &tar.Header{Typeflag: tar.TypeReg, Name: topDir + m.Name, Size: m.Size, Mode: 0o644, ModTime: time.Unix(m.modTime, 0)}
}

// contextReader returns an error once its context has ended.
type contextReader struct {
	ctx context.Context
	r   io.Reader
}

func (c contextReader) Read(p []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
	return c.r.Read(p)
}
