// Package zoo has small inputs for each finding code that a check of files can report.
//
// Begin with exhibit.go.
//
// An exhibit is one input with the finding that it must cause. The damage tables of package batchtest supply the other
// inputs. TestZoo in package sanity requires three inputs for each code, and the tests in package promises give them all to the
// commands.
package zoo
