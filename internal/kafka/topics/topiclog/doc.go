// Package topiclog reads the logs of Kafka's internal topics from disk. It returns
// decoded records and control records in order, and reports damage.
//
// Begin with read.go.
package topiclog
