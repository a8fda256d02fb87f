package brokerlock

import "golang.org/x/sys/unix"

// setLock takes a lock that belongs to the open file, so that reading .lock
// elsewhere in this process doesn't drop it. It conflicts with a broker's lock.
const setLock = unix.F_OFD_SETLK
