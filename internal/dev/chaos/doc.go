// Package chaos generates damaged clusters for tests. From a seed, it writes the log dirs of a
// small cluster (a Day) and injects random faults. Its Judge methods are the test oracle, which
// checks the result of a repair or a salvage.
//
// Begin with day.go, which generates a cluster.
//
// The oracle knows what the producers wrote. It reads logs with its own decoder, and shares no code
// with the code under test.
package chaos
