package xattr

import (
	"errors"
	"io/fs"
	"strings"

	"golang.org/x/sys/unix"
)

// Read returns the attributes of the file at path that this user may read. It follows
// links. Without an error the result is never nil.
func Read(path string) (Set, error) {
	names, err := fetch(func(into []byte) (int, error) { return unix.Listxattr(path, into) })
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return nil, &fs.PathError{Op: "list the attributes of", Path: path, Err: err}
	}
	all := Set{}
	for name := range strings.FieldsFuncSeq(string(names), func(r rune) bool { return r == 0 }) {
		switch value, err := get(path, name); {
		case err == nil:
			all[name] = value
		case !errors.Is(err, unix.ENODATA) && !errors.Is(err, fs.ErrPermission):
			return nil, &fs.PathError{Op: "read " + name + " of", Path: path, Err: err}
		}
	}
	return all, nil
}

func get(path, name string) ([]byte, error) {
	return fetch(func(into []byte) (int, error) { return unix.Getxattr(path, name, into) })
}

// fetch makes a system call that reports the size of its result if it gets no buffer.
func fetch(call func(into []byte) (int, error)) ([]byte, error) {
	size, err := call(nil)
	if err != nil || size == 0 {
		return nil, err
	}
	value := make([]byte, size)
	if size, err = call(value); err != nil {
		return nil, err
	}
	return value[:size], nil
}
