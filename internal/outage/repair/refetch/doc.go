// Package refetch decides whether Kafka can repair a replica itself. Either startup truncates the damaged end and the
// broker fetches the rest from the leader, or the repair moves the directory away and the broker fetches everything.
//
// Begin with elections.go, which says when a fetch is safe.
//
// That is only safe if the replica can't be elected before it has caught up, because the others would then truncate
// their intact logs to its end. Usually the broker is neither in sync nor eligible, which is proof enough. But after a
// clean shutdown, it stays among the eligible leader replicas (ELR) of each partition that fell below
// min.insync.replicas. Here broker 1 is stopped, but can be elected:
//
//	Leader: 2  Isr: 2  Elr: 1
//
// A broker leaves the ELR if it registers without the broker epoch in its .kafka_cleanshutdown, which is called the
// marker here. So the plan empties that file. The file stays, and the broker loads its logs as after any clean
// shutdown. But the broker then leaves the ELR of all its partitions, so none of them may depend on it.
package refetch
