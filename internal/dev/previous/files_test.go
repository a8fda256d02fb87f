//go:build linux

package previous

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// identity is the same for a file until somebody writes to it, also if it is moved.
type identity struct {
	device, inode  uint64
	size, modified int64
}

func identityOf(info fs.FileInfo) identity {
	stat := info.Sys().(*syscall.Stat_t)
	return identity{stat.Dev, stat.Ino, info.Size(), info.ModTime().UnixNano()}
}

// laid has the name that each file had before the first call. Both programs get the same files,
// so nobody needs to read one that is still the same.
type laid map[identity]string

func listLaid(t *testing.T, dir string) laid {
	all := laid{}
	walk(t, dir, func(name string, info fs.FileInfo) { all[identityOf(info)] = name })
	return all
}

func walk(t *testing.T, dir string, visit func(name string, info fs.FileInfo)) {
	t.Helper()
	check(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			visit(strings.TrimPrefix(path, dir), info)
		}
		return err
	}))
}

// describeFiles returns the mode, the owner and the content of each file, by its masked name.
func (s *session) describeFiles() map[string]string {
	files := map[string]string{}
	walk(s.T, s.dir, func(name string, info fs.FileInfo) {
		stat := info.Sys().(*syscall.Stat_t)
		access := fmt.Sprintf("%v %d:%d ", info.Mode(), stat.Uid, stat.Gid)
		former, isLaid := s.laid[identityOf(info)]
		switch {
		case isLaid && former == name && info.Mode().IsRegular(): // nearly all, and their names need no mask
			files[name] = access + "as it was laid"
		case !info.Mode().IsRegular():
			files[mask(name)] = access
		case isLaid:
			files[mask(name)] = access + "as " + former + " was laid"
		case strings.HasSuffix(name, ".tar.gz"):
			s.describeBundle(name, files)
		default:
			data, err := os.ReadFile(s.dir + name)
			check(s.T, err)
			files[mask(name)] = access + describeContent(name, data)
		}
	})
	return files
}

func (s *session) describeBundle(name string, files map[string]string) {
	f, err := os.Open(s.dir + name)
	check(s.T, err)
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	check(s.T, err)
	archive := tar.NewReader(unzipped)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		check(s.T, err)
		data, err := io.ReadAll(archive)
		check(s.T, err)
		files[name+"/"+mask(header.Name)] = "member: " + describeContent(header.Name, data)
	}
}

func describeContent(name string, data []byte) string {
	if differsEachTime.MatchString(name) {
		return "written"
	}
	if isText(name) {
		return comparedPart(mask(string(data)))
	}
	return fmt.Sprintf("%d bytes, %.8x", len(data), sha256.Sum256(data))
}
