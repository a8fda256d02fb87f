// Package readonly opens files for reading only. It spares a broker on the same
// machine: it skips holes of sparse files, and drops pages from the page cache that
// were not cached before.
//
// Begin with file.go.
package readonly
