// Package dumpview prints the overview and the closing notes of kafsck dump. Package dump encodes the batches and
// records itself, for speed.
//
// Begin with dump.go.
package dumpview
