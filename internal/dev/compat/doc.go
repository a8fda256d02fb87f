// Package compat tests that programs and files made for a release keep working.
//
// testdata has a directory for each release:
//
//	facts.txtar     its commands and flags, and what it answered to the calls in calls.txt
//	stored.tar.zst  files that it stored
//	api.tar.gz      its exported Go API, which .ci/run compat compares
//
// Every fact must still hold, unless corrected.txt gives a reason. To record a
// release, or to record it again after a change to the calls:
//
//	internal/dev/compat/record COMMIT
package compat
