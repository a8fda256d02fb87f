// Package index implements the index command. It lists the entries of index files, checks each
// against the log, and simulates the indexes that other settings would give.
//
// Begin with report.go, which checks and lists the entries.
package index
