// Package survey compares the copies of each partition, and adds what only that shows to the
// report of package facts. It finds facts; what to do about them is for package repair.
//
// Each partition goes through these stages:
//
//	gather   its replicas in the log dirs, in digests and in backups
//	elect    who may lead, according to the newest metadata or the --leaders file
//	read     which offsets each copy holds intact; only segments with findings, at first
//	compare  whether each offset is held, lost or unknown (packages align and verdict)
//	report   replica-incomplete, replica-diverged, replica-behind
//
// What wasn't read counts as held, and a gap in it as the cleaner's work. So a quick check may
// miss a loss, but it invents none.
package survey
