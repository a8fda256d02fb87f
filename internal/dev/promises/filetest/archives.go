package filetest

import (
	"archive/tar"
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// PackedAt is an even second, at which the times of a zip advance.
var PackedAt = time.Date(2026, 12, 25, 1, 0, 0, 0, time.UTC)

// EachMember calls add for a file or directory in root, and for everything below it. A directory has no content.
func EachMember(t *testing.T, root, top string, add func(name string, info fs.FileInfo, content []byte)) {
	files := os.DirFS(root)
	Must(t, fs.WalkDir(files, top, func(name string, entry fs.DirEntry, err error) error {
		Must(t, err)
		info, err := entry.Info()
		Must(t, err)
		var content []byte
		if !entry.IsDir() {
			content, err = fs.ReadFile(files, name)
		}
		add(name, info, content)
		return err
	}))
}

// TarOf returns what tar -C ROOT -c TOP writes, with times in whole seconds.
func TarOf(t *testing.T, root, top string) []byte {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	EachMember(t, root, top, func(name string, info fs.FileInfo, content []byte) {
		header, err := tar.FileInfoHeader(info, "")
		Must(t, err)
		header.Name = name
		header.ModTime = info.ModTime().Truncate(time.Second)
		Must(t, w.WriteHeader(header))
		_, err = w.Write(content)
		Must(t, err)
	})
	Must(t, w.Close())
	return archive.Bytes()
}

// WriteArchive saves an archive in a new directory, and returns its path.
func WriteArchive(t *testing.T, name string, content []byte) string {
	path := filepath.Join(t.TempDir(), name)
	Must(t, os.WriteFile(path, content, 0o644))
	return path
}

// PackLogDir packs a log dir without the preallocated indexes of its metadata log.
func PackLogDir(t *testing.T, archive, dir string) {
	t.Helper()
	indexes, _ := filepath.Glob(filepath.Join(dir, "__cluster_metadata-0", "*index"))
	for _, index := range indexes {
		if err := os.Truncate(index, 0); err != nil {
			t.Fatal(err)
		}
	}
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	if err := errors.Join(w.AddFS(os.DirFS(dir)), w.Close(), os.WriteFile(archive, packed.Bytes(), 0o644)); err != nil {
		t.Fatal(err)
	}
}
