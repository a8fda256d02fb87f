// Package rebuildmetadataview prints the result of kafsck rebuild-metadata, and how to install the new log.
package rebuildmetadataview
