// Package check has the single rules about one log or log dir, with a subpackage for each question.
//
// Begin with batchcheck/checker.go, which is a small example.
//
//   - batchcheck: is the content of a batch valid?
//   - indexcheck: is an index entry right?
//   - evidence: which records, directories or ids are lost?
//   - crash: what does an ordinary power cut leave?
//   - intact: which batches of a damaged log are usable?
//   - heal: can a damaged batch be corrected?
//   - tier: which offsets are in remote storage?
//   - window: which segments must a limited check read?
//   - confirm: does the fault of a running broker last?
//   - txnstart: where did a transaction begin, despite a gap?
//   - latest: which record of a key is the last one?
//   - loose: does a partition need a file that is no part of it?
//   - foreign: which numbers may be pieces of records?
//   - checks: what do the commands exchange with package sanity?
package check
