// Package filetest reads, changes and packs the files of a test, and ends the test if that fails.
package filetest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Must ends the test if any of the errors isn't nil.
func Must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// Put writes a file into an existing directory.
func Put(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := os.WriteFile(path, content, 0o644); err != nil {
		t.Fatal(err)
	}
}

// Saved writes a file with its directories, and returns its path.
func Saved(t *testing.T, path string, data []byte) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	Put(t, path, data)
	return path
}

// Content returns the bytes of a file.
func Content(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// Overwrite replaces the content of a file below root.
func Overwrite(t *testing.T, root, name string, data []byte) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(root, name), data, 0o644); err != nil {
		t.Fatal(err)
	}
}

// Nth returns the name of one of the files below root that match a pattern. The first has the number 0.
func Nth(t *testing.T, root, pattern string, n int) string {
	t.Helper()
	names, err := fs.Glob(os.DirFS(root), pattern)
	if err != nil || len(names) <= n {
		t.Fatalf("%s: %v, %v", pattern, names, err)
	}
	return names[n]
}

// RemoveMatching removes the files in dir that match the patterns, each of which must match at least one.
func RemoveMatching(t *testing.T, dir string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		files, _ := filepath.Glob(filepath.Join(dir, pattern))
		if len(files) == 0 {
			t.Fatalf("no file matches %s", pattern)
		}
		for _, file := range files {
			if err := os.Remove(file); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// SetTimes sets the modification times of everything below root.
func SetTimes(t *testing.T, root string, ofDirs, ofFiles time.Time) {
	Must(t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			return os.Chtimes(path, time.Time{}, ofDirs)
		}
		return os.Chtimes(path, time.Time{}, ofFiles)
	}))
}
