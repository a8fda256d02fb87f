// Package usageview prints the result of kafsck usage: what fills a disk, and the script that frees space.
//
// Begin with usage.go.
package usageview
