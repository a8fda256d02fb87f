// Package scrub verifies the logs of a broker in parts. Each run reads what the broker has written since the last run,
// and a share of the older data. It finds bits that flipped in data that nobody reads, before a failure makes this
// copy the last one. When it reads a closed segment, it also checks that segment's indexes.
//
// Begin with scrub.go, where [Run] lists the steps.
//
// Scrub keeps its progress in a state directory. It records each segment there as soon as it was read, so a killed
// scrub continues where it stopped. A segment is identified by its path, size and modification time. Compaction or
// restoring a copy changes those, so the file then counts as a new segment. A bit that flips on disk doesn't
// change them. In the active segment, only the appended part is read. A segment whose indexes have changed is due again.
//
// The state directory also contains metrics for the Prometheus node exporter, and a digest: a small file with a
// checksum for each range of offsets. Package compare uses digests to compare replicas on different machines.
//
// # Terms
//
// A log is one .log file, and its record is what the state file remembers of its last verification. A log is verified if
// that has covered all its bytes, and also its indexes if the segment is closed. Otherwise it is waiting.
//
// A waiting log is new if it was written, or closed, while scrub was running regularly. The other waiting logs are the
// backlog, such as all that the first run finds. A run reads all new logs, but only its share of the backlog and of the
// verified logs: with a period of 28 days, the share of a daily run is 1/28 of all data.
//
// A pass is the series of runs that covers all data once.
package scrub
