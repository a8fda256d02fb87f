// Package promises tests what kafsck promises across its commands, by running whole command lines through cmd.Run.
//
// Each subpackage has one subject, and each of its files is named for a promise:
//
//   - verdicts: all commands give the same verdict.
//   - damage: they find real damage, and nothing else.
//   - indexes: a wrong index is explained and rebuilt.
//   - dumps: dump prints what Kafka's tools print.
//   - paths: the way in which files are named or packed changes nothing.
//   - running: reading beside a running broker is safe.
//   - advice: the printed steps work.
//   - screens: the answer is in view.
//   - interrupts: a command that is cut short says so.
//
// Begin with verdicts/one_verdict_test.go, which requires that every reader exits as sanity-check does. The packages cmdtest
// and filetest have the helpers that several subjects need. The tests of one command's screens are the scripts in
// testdata/script, and the tests of flags, help and signals are in cmd.
package promises
