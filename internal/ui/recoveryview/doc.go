// Package recoveryview prints the result of kafsck recovery: what the next broker startup would do.
//
// Begin with recovery.go.
package recoveryview
