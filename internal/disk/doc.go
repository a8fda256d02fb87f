// Package disk knows which files a broker has, and how they are opened and written.
//
// Package logdir lists and opens them, statefile parses the small ones, and situation says how the broker was left. Package
// logcheck follows the batches of one log, and place is the only package that writes. Begin with logdir/fs.go, through which
// every file is opened.
package disk
