// Package situation works out what is known about the circumstances of a partition's files. The same bytes can be
// normal or damaged depending on these: a log that ends inside a batch is being written if a broker is running, is
// truncated by recovery after a crash, and is incomplete for good in a copy.
//
// Begin with facts.go, which lists the circumstances, and then read derive.go, which works them out.
//
// A check calls [Of] or [OfFile] once, and passes the [Facts] to its rules. Each [Fact] has a [Source], and stays
// unknown if no file shows it. The facts only depend on the files, and never on which directory the user has named,
// or on today's date.
//
// A "copy" is a partition or a file that no broker is going to load from where it is, such as a test fixture. A copy
// of a whole log dir is not a copy in this sense, because its files show how its broker was stopped.
package situation
