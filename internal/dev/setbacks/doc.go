// Package setbacks tests kafsck status on a stopped broker of a tiered cluster that has two disks.
//
// A *setback* removes one thing from that broker, or replaces it by a copy from an earlier shutdown: a segment, a
// partition, a checkpoint or a disk. The reference in reference_test.go then works out which records startup would lose.
// It reads the files of all brokers and of the remote store with its own code, whereas kafsck only gets the disks of the
// one broker, and the output of kafka-topics.sh.
//
// Real brokers wrote the files. To record them again, run:
//
//	go test -tags kafka ./internal/dev/setbacks -run TestRecord -update
//	go run ./internal/dev/fixture/pack
//
// The tests in accidents_test.go damage a single tiered node at random instead, and follow the advice until status says yes.
package setbacks
