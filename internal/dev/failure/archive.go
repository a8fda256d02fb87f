package failure

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

func copyFile(to io.Writer, path string) error {
	from, err := os.Open(path)
	if err != nil {
		return err
	}
	defer from.Close()
	_, err = io.Copy(to, from)
	return err
}

// archive writes a directory as a tar.gz. It goes on after a file that it can't open, because tests take
// permissions away on purpose.
func archive(to io.Writer, dir string) error {
	resolved, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return err
	}
	// Most of a killed broker's bytes are the zeros of preallocated indexes, for which the fastest level is enough.
	compressed, err := gzip.NewWriterLevel(to, gzip.BestSpeed)
	if err != nil {
		return err
	}
	entries := tar.NewWriter(compressed)
	var errs []error
	err = fs.WalkDir(os.DirFS(resolved), ".", func(name string, _ fs.DirEntry, err error) error {
		if err == nil {
			err = addEntry(entries, filepath.Join(resolved, name), filepath.Join(filepath.Base(dir), name))
		}
		errs = append(errs, err)
		return nil
	})
	return errors.Join(errors.Join(errs...), err, entries.Close(), compressed.Close())
}

func addEntry(entries *tar.Writer, path, name string) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	target, _ := os.Readlink(path) // empty unless it is a link
	header, err := tar.FileInfoHeader(info, target)
	if err != nil {
		return err
	}
	header.Name = filepath.ToSlash(name)
	header.Format = tar.FormatPAX // the others round the times to seconds
	if !info.Mode().IsRegular() {
		return entries.WriteHeader(header)
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := entries.WriteHeader(header); err != nil {
		return err
	}
	_, err = io.CopyN(entries, file, header.Size)
	return err
}
