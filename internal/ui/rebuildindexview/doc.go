// Package rebuildindexview prints the result of kafsck rebuild-index: which indexes are rebuilt, and why.
package rebuildindexview
