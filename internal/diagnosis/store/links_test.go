//go:build unix

package store

import (
	"archive/tar"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// partitionInTar lists d/t-0 in an archive whose members are all empty.
func partitionInTar(t *testing.T, members []tar.Header) *logdir.Partition {
	t.Helper()
	var data bytes.Buffer
	w := tar.NewWriter(&data)
	for i := range members {
		if err := w.WriteHeader(&members[i]); err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(t.TempDir(), "a.tar")
	if err := errors.Join(w.Close(), os.WriteFile(path, data.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	s, err := Open(t.Context(), []string{path}, Options{Archives: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	p, err := s.FS().Partition(filepath.Join(path, "d/t-0"))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// A segment in an archive is listed either as a file or as unreadable, because an absent one would count as lost.
func TestEverySegmentOfAnArchiveIsListed(t *testing.T) {
	outside := filepath.Join(t.TempDir(), "x")
	if err := os.WriteFile(outside, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		kind     byte
		target   string
		readable bool
	}{
		{tar.TypeSymlink, "../x", true},
		{tar.TypeSymlink, "/d/x", true},
		{tar.TypeSymlink, "absent", false},
		{tar.TypeSymlink, outside, false},
		{tar.TypeSymlink, "../../../x", false},
		{tar.TypeSymlink, logdir.FileName(0, logdir.KindLog), false}, // a cycle
		{tar.TypeLink, "absent", false},
		{tar.TypeFifo, "", false},
	} {
		for _, dir := range []string{"d/t-0/", "/d/t-0/", "d/linked/"} {
			for _, count := range []int{1, 20, 21} {
				members := []tar.Header{{Name: "d/x"}, {Name: "d/meta.properties"}}
				for i := range int64(count) {
					members = append(members, tar.Header{Typeflag: c.kind, Name: dir + logdir.FileName(i, logdir.KindLog), Linkname: c.target})
				}
				if dir == "d/linked/" {
					members = append(members, tar.Header{Typeflag: tar.TypeSymlink, Name: "d/t-0", Linkname: "linked"})
				}
				p := partitionInTar(t, members)
				want := [2]int{0, count}
				if c.readable {
					want = [2]int{count, 0}
				}
				if got := [2]int{len(p.Logs()), len(p.UnreadIssues())}; got != want {
					t.Errorf("%+v in %s: readable and unreadable logs are %v, want %v", c, dir, got, want)
				}
				for _, log := range p.Logs() {
					if log.Link != "../x" {
						t.Errorf("%+v in %s: the link is shown as %s", c, dir, log.Link)
					}
				}
			}
		}
	}
}
