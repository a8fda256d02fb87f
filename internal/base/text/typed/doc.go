// Package typed parses values as people type and paste them: from kafsck's own output,
// Kafka's tools and logs, df and Kubernetes.
//
// Each kind of value has its own file. Begin with number.go, which is typical.
//
// A parser that has to assume something returns a note that says what. Errors and notes
// don't repeat the value; the caller puts it in front.
package typed
