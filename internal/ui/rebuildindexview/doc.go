// Package rebuildindexview prints the result of kafsck rebuild-index: which indexes are rebuilt, and why.
//
// Begin with rebuildindex.go.
package rebuildindexview
