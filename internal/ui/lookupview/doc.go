// Package lookupview prints the result of kafsck lookup: the steps of a search, and its answer.
//
// Begin with view.go.
package lookupview
