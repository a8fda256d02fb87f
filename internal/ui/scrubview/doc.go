// Package scrubview prints the result of kafsck scrub: what was verified, or which digest was written.
package scrubview
