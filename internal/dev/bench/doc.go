// Command bench builds log dirs of the shapes that brokers have, runs kafsck on them, and
// prints the tables of docs/dev/performance.md:
//
//	go run ./internal/dev/bench [-against EARLIER-KAFSCK] [-kafka kafka-dump-log.sh]
//
// Begin with main.go, which lists the tables.
//
// It needs 10 GB in the temporary directory. With -dir the log dirs are kept.
package main
