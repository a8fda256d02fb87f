// Package message reads the messages that Kafka keeps in its own topics and in
// control records: offsets, groups, transactions, share groups, cluster metadata,
// tiered storage and quorum control.
//
// Begin with schema.go.
//
// Kafka generates a class for each from a schema file. Here the schemas are tables
// (tables_*.go, written by go generate from the schema files in Kafka's jars) and
// one interpreter reads them all.
package message
