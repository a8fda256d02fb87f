// Package diagnosis decides what is damaged or missing.
//
// Package check has the single rules, store holds the inputs of a run, assess applies the rules for every reader of a log,
// and replicas compares the copies of a partition. Begin with store/store.go, because every command gets its input from
// there.
package diagnosis
