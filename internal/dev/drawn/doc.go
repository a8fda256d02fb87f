// Package drawn makes small clusters for tests, from pictures of their logs in the [notation].
//
// Begin with change.go. A row of a table test describes its situation with a picture and some changes, which [Changed]
// applies:
//
//	{"somebody has deleted a segment", "ab|cd|ef", With{KRaft(0), Remove("2.*")}, "lost 2-3"}
//
// Without changes, the cluster is one broker that has crashed, with the log dir "0" and the partition t-0. In a change, "2.log" is the log
// of its segment with the base offset 2. KRaft(0) adds the metadata of a cluster that assigns t-0 to broker 0.
//
// The changes to single files are in files.go, and those to the cluster's metadata in kraft.go. Import the package with a
// dot to keep such rows short.
package drawn
