// Package locktest lets tests hold the lock of a log directory as a running broker
// does. POSIX locks never conflict within one process, so another process holds it:
// the test binary, started again by this package.
//
// Begin with locktest.go.
package locktest
