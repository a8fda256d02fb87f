// Package promises tests what kafsck promises across its commands, by running whole command lines through cmd.Run.
//
// Each file is named for its promise. Begin with one_verdict_test.go, which requires that every reader exits as sanity-check
// does. The tests of one command's screens are the scripts in testdata/script, and those of flags, help and signals are in cmd.
package promises
