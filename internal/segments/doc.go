// Package segments has the logic of the commands that work on segments and indexes.
//
// The subpackages dump, index, lookup and salvage have the names of their commands. Package triage decides what becomes of
// findings, and which step comes next. The logic of sanity-check and rebuild-index is in the public packages sanity and
// rebuild. Begin with index/report.go, because index is the smallest command.
package segments
