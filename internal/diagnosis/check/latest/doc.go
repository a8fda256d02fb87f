// Package latest finds the latest record of a key in a log, which tells a record that compaction has removed from one that was
// lost. Compaction only removes a value after a later record of the same key.
//
// A Tracker follows chosen records through a log, to find out whether such a later record exists.
package latest
