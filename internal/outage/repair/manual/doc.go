// Package manual makes the decisions about findings that no step fixes. The choices begin as the general advice of
// kafsck explain, and are replaced by exact commands where the situation allows.
//
// Begin with findings.go, which defines the [Adviser].
//
// A directory is set aside if it is named -delete or -stray. A broker drops its records, as it does those of a stray
// partition, which is one that the cluster's metadata doesn't list. A new disk is a log dir on which no broker has run.
// It may replace a failed disk, and no file shows which partitions belong in it.
package manual
