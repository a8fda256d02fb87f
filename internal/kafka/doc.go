// Package kafka models what Apache Kafka does with its files.
//
// Package broker has the models of a broker's classes, and topics decodes and replays the internal topics. Begin with
// broker/logsegment/segment.go, which models the recovery of one segment.
package kafka
