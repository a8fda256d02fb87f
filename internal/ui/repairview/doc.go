// Package repairview prints the result of kafsck repair: a plan and its questions, or what was applied or undone.
//
// Begin with repair.go.
package repairview
