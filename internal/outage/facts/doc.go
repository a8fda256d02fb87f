// Package facts finds what is wrong with each log dir and replica, and what broker startup would do to them.
//
// Begin with report.go.
//
// [Read] checks the files and returns a [Report]. It has a [LogDir] for each log dir, a [Replica] for each
// partition directory, and the [Problem] list, worst first. The package doesn't say how to fix a problem, which
// is the job of package repair, or whether the broker may start, which package status decides.
package facts
