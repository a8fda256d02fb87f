// Package brokerlock decides whether a broker runs on a log directory, for readers and writers alike. A
// broker holds the directory's .lock file exclusively from startup to shutdown (LogManager.lockLogDirs, FileLock.java).
// Asking takes no lock and changes nothing, except on Windows, where the only way to find out is to
// try.
//
// Begin with brokerlock.go, where [Of] looks for the holder of a lock.
//
// A lock is "displaced" if somebody has deleted, renamed or moved its file while the broker runs. A new .lock is then
// another file, so nothing keeps a second broker out. Only Linux shows a displaced lock, and only to those who may look into
// the broker's process. That takes the broker's user and group, or the capability CAP_SYS_PTRACE.
//
// Readers ask a [Search], which must be cheap. Writers call [Of], which looks further, because they must never miss a broker.
package brokerlock
