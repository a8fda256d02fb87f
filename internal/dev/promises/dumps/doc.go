// Package dumps tests that dump prints what Kafka's tool and kcat print, with any number of workers, and that output
// which is meant for sharing hides the records.
package dumps
