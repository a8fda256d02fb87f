// Package statusview prints the result of kafsck status: whether a broker can start, and what to do first.
//
// Begin with status.go.
package statusview
