//go:build unix && !linux

package brokerlock

import "syscall"

const setLock = syscall.F_SETLK
