// Package scrub verifies the logs of a broker in parts, starting with the data that has gone
// unverified the longest. It finds bits that flipped in data that nobody reads, before a failure
// makes this copy the last one. When it reads a closed segment from its start, it also checks that segment's indexes.
//
// Scrub keeps its progress in a state directory. It records each segment there as soon as it was read, so a killed
// scrub continues where it stopped. A segment is identified by its path, size and modification time. Compaction or
// restoring a copy changes the time, so the file then counts as a new segment. A bit that flips on disk doesn't
// change it. In the active segment, only the appended part is read. A segment whose indexes have changed is due again.
//
// The state directory also contains metrics for the Prometheus node exporter, and a digest: a small file with a
// checksum for each range of offsets. Package compare uses digests to compare replicas on different machines.
//
// # Terms
//
// A pass is the series of runs that covers all data once. A log is one .log file, and its record is what the state file
// remembers of its last verification.
package scrub
