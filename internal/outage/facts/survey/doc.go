// Package survey compares the copies of each partition, and adds the faults that only a comparison shows
// to the report of package facts, which has checked each partition directory by itself. A copy is a replica
// or a backup of one. Package repair then decides what to do about the faults.
//
// Begin with survey.go, where [Read] lists the steps.
//
// Each partition goes through these stages:
//
//	gather   its replicas in the log dirs, in backups, and in digests (summaries from other machines)
//	elect    find the replicas that Kafka may elect as leader, according to the newest metadata
//	         or the --leaders file (the saved output of kafka-topics.sh --describe)
//	read     find the offsets that each copy holds intact; at first, only segments with findings are read
//	compare  decide whether each offset is held, lost or unknown (packages align and verdict)
//	report   add findings with the codes replica-incomplete, replica-diverged and replica-behind
//
// A spare is a copy in a given log dir that no broker uses: a directory such as orders-0.bak, or loose logs such as
// the NAME.log.1 of logrotate.
//
// A segment that wasn't read counts as intact, and a gap in it as the result of compaction. So a quick
// check may miss a loss, but it never reports a false one.
package survey
