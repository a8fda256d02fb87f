// Package broker has a model for each part of a broker that kafsck must predict.
//
// Package startup loads a log dir, and uses logsegment, producerstate and leaderepoch for that. Package isolation decides
// which records are committed, retention which segments expire, and election which replicas can lead. Begin with
// logsegment/segment.go.
package broker
