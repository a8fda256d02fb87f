// Package clusterview prints the result of kafsck cluster: the brokers, topics and partitions in a metadata log.
package clusterview
