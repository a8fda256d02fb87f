// Package text formats numbers, sizes, times and names for people. Exact values
// belong in JSON.
//
// Begin with text.go.
package text
