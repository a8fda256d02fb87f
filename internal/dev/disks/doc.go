// Package disks tests the advice for a broker with several log dirs, between which partitions were moved.
//
// Each generated partition has a *history*, such as a move by hand or by Kafka. An operator gives kafsck status any subset
// of the log dirs, and follows its advice. The operator may also give a backup of a disk, and a log may be renamed.
// With the tag kafka, a real broker writes and loads such files.
//
// Other tests replace the disks of one of three nodes, and give kafsck each subset of the evidence about that node.
package disks
