// Package survey compares the copies of each partition, and adds the faults that only a comparison shows
// to the report of package facts. Package repair then decides what to do about them.
//
// Each partition goes through these stages:
//
//	gather   its replicas in the log dirs, in backups, and in digests (summaries from other machines)
//	elect    who may lead, according to the newest metadata or the --leaders file
//	read     which offsets each copy holds intact; only segments with findings, at first
//	compare  whether each offset is held, lost or unknown (packages align and verdict)
//	report   replica-incomplete, replica-diverged, replica-behind
//
// A segment that wasn't read counts as intact, and a gap in it as the result of compaction. So a quick
// check may miss a loss, but it never reports a false one.
package survey
