// Package place writes files. It is the only package that does.
//
// Begin with open.go, which opens a directory for writing, and then read file.go, which replaces one file.
//
// # What is written
//
//   - [Open] is for a directory of results: new, empty, or left by an earlier run.
//     [Dir.Begin] starts a [Set]: new files, and new directories with files, that
//     get their names in one commit.
//   - [OpenState] is for a directory in which a command keeps small files between
//     its runs: [Dir.WriteFile] replaces one, [Dir.Append] appends to one.
//   - [NewFile] is for one file that the user named, in any directory.
//   - [OpenEditor] is for a repair: it copies and renames whole trees in log
//     directories, and truncates logs. The guarantees below are then the job of
//     its caller, which keeps the old files and a journal.
//   - [OpenLiveLogDir] and [OpenLiveOutput] are for the rescue of deleted logs beside a
//     running broker. A [LiveDir] takes no lock, and a log in it has its name while it
//     grows. In exchange, no file is ever overwritten or shortened.
//
// # Guarantees
//
//   - A name appears only when its content is complete and durable. After a crash
//     at any point, each name refers to the old or the new content. The files of a
//     set get their names one after the other, so after a crash only some may have
//     theirs. A new directory gets its name when all of it is durable, and after
//     the files next to it.
//   - A failed set leaves everything as it was. A killed one leaves at most
//     files named NAME.kafsck-<random>.new and directories named NAME.partial,
//     which the next run in that directory removes.
//   - Files are only replaced by [Set.Replace], which keeps the old file as
//     NAME.bak-<UTC time>, by [Dir.WriteFile], and by [NewFile] if requested.
//     They only replace plain files of the same kind.
//   - All operations use open directories. If a directory or file is exchanged
//     for a symbolic link at any time, nothing is written elsewhere.
//   - A directory is refused if new files would do harm there: inside a log
//     directory, whether a broker is using it or not (a foreign directory keeps a
//     broker from starting), and inside, around or equal to a source. A directory
//     with too little space is refused too.
//   - Copies are no more public than their sources, counting the directories above
//     those, and get their owner and ACL. On a file system that fixes the modes they
//     may be more public, and [Exposes] reports that.
//   - A broker can use a file in its directories if it could use the one that this
//     replaces, or its neighbours. That holds from the moment the file has a name, so
//     also after a kill. If it can't be arranged, nothing is replaced.
//
// [System] has all operations on directories and files, so that tests can fail or
// crash at every single one.
//
// # Terms
//
// Access means the owner, mode and extended attributes of a file, including its ACL.
//
// A source is a path that the command reads.
package place
