//go:build unix && !linux

package brokerlock

import "syscall"

// setLock is the fcntl command that locks a log dir's .lock file without waiting, so that no broker can start.
const setLock = syscall.F_SETLK
