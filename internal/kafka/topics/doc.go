// Package topics decodes the records of Kafka's internal topics, and renders them
// as Kafka's dump tool does and as JSON.
//
// Begin with topic.go, which lists the topics, and then read decode.go.
package topics
