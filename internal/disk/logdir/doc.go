// Package logdir knows the files and directories of a broker: their names, the
// purpose of each kind of file, which of them belong together, and what a path
// given on the command line means. An FS opens them, a Dir and a Partition parse their
// small files once, and a View holds a partition as it was at one moment while a
// running broker changes it. The package never writes.
//
// Begin with fs.go, and then read dir.go, partition.go and view.go.
//
// Two rules keep a running broker's changes from looking like faults. A file and its neighbours come from one View, also if
// the user has named the file (targetview.go). And only a path that the user has named must exist: a path that kafsck has
// listed is "gone" if the broker has since deleted or replaced it (gone.go).
//
// Names are parsed as Kafka parses them (LogFileUtils, UnifiedLog, LocalLog,
// Snapshots, RemoteIndexCache). Names that a broker accepts, but never writes, are
// accepted too, and marked as not Canonical.
//
// A broker's lock is "hidden" if the mount keeps locks on each machine, as SMB does with nobrl. A .lock that seems to be
// free may then be left from a crash, or belong to a broker on another machine. Only a "sign of life", which is a change
// of that broker's files, tells the two apart.
//
// Paths are never made absolute: the path of an entry is the argument joined with
// the names below it. That path is used in messages and JSON.
package logdir
