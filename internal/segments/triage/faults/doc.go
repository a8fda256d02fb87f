// Package faults groups the findings of a check by their cause, and orders them by their harm.
//
// A finding is one observation about one file. A fault is the set of findings that one piece of damage explains:
//
//   - all warnings and errors about one index, because one rebuild fixes them;
//   - damaged bytes and missing records of one log that have no intact batch between them, such as a torn batch, the
//     zeros after it, and the records that were there;
//   - with missing records, the indexes that have lost their log or point past its end;
//   - the indexes of one segment that has no log.
//
// Every other finding is a fault by itself. A finding that a baseline has never shares a fault with a new one.
package faults
