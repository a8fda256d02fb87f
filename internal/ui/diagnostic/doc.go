// Package diagnostic lays out the findings of a check for people, as a compiler does with its errors. It returns
// lines of text, and neither reads nor writes anything.
//
// Begin with block.go, which lays out one finding.
//
//	error batch-crc-mismatch: a batch's checksum is wrong
//	  place:  orders-0/00000000000000000450.log, position 5880 (offsets 477–481)
//	  found:  …
//	  effect: …
//	  resume: …
//
// A block is such a headline with the lines below it. Findings with the same headline and the same kind of effect share
// a block. A block gives no advice, because the right step depends on all findings together, and package triage chooses it.
// If there are several faults, each gets a shorter entry instead:
//
//	error   orders-0/00000000000000000450.log                     batch-crc-mismatch
//	        a batch's checksum is wrong (offsets 477–481)
//	        effect: …
//
// A picture is one line that shows the segments of a partition to scale, and where they are damaged.
package diagnostic
