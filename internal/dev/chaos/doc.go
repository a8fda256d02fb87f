// Package chaos makes bad days for tests: the log dirs of a small cluster from a seed, random
// faults in them, and a judge of what a repair or a salvage has made of that.
//
// The judge knows what the producers wrote. It reads logs with its own decoder, and shares
// no code with what it judges.
package chaos
