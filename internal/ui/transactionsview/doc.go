// Package transactionsview prints the result of kafsck transactions, for partitions or for their coordinator.
package transactionsview
