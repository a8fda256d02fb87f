// Package replicas compares the copies of one partition.
//
// Package align compares their batches, and verdict decides for each offset whether a copy has lost it. That decision reads
// only summaries (package inventory), which come from local files or from another machine (package digest). Begin with
// verdict/verdict.go.
package replicas
