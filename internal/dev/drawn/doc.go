// Package drawn makes small clusters for tests, from pictures of their logs in the [notation].
//
// Begin with change.go. A row of a table test describes its situation with a picture and some changes, which [Changed]
// applies:
//
//	{"somebody has deleted a segment", "ab|cd|ef", With{KRaft(0), Remove("2.*")}, "lost 2-3"}
//
// The changes to single files are in files.go, and those to the cluster's metadata in kraft.go. Import the package with a
// dot to keep such rows short.
package drawn
