// Package indexview prints the result of kafsck index: the entries of an index, and how they compare with the log.
//
// Begin with indextext.go.
package indexview
