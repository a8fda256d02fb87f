package inventory

import (
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/offsets"
)

// An inventory arrives in a file, so this file checks it before it is used.

// Valid reports whether an inventory that was read from a file is safe to plan a repair from: its
// offsets are sorted and in range, and its topic names can't be mistaken for paths.
func (b *Broker) Valid() bool {
	if b.Metadata != nil {
		for _, t := range b.Metadata.Topics {
			if !isName(t.Name) {
				return false
			}
		}
	}
	// MetadataFiles lists the files of the broker's metadata log, and Metadata summarises that log. The list must
	// not come without the summary.
	filesLackSummary := b.MetadataFiles != nil && b.Metadata == nil
	invalid := func(r *Replica) bool { return r == nil || !r.valid() }
	return b.Node >= 0 && !filesLackSummary && !slices.ContainsFunc(b.Replicas, invalid)
}

func (r *Replica) valid() bool {
	inOrder := rising(r.Missing) && rising(r.Spare) && rising(r.AcceptedAsLost) && slices.IsSorted(r.Survivors)
	if !isName(r.Topic) || r.Partition < 0 || !inOrder {
		return false
	}
	for i, s := range r.Segments {
		var runs []offsets.Span
		for _, run := range s.Runs {
			runs = append(runs, run.Span)
		}
		// The second call checks 0 ≤ Base ≤ End.
		wellFormed := rising(runs) && rising([]offsets.Span{{First: s.Base, Last: s.End}}) && s.Size >= 0
		outOfOrder := i > 0 && s.Base < r.Segments[i-1].Base
		if !wellFormed || outOfOrder {
			return false
		}
	}
	return true
}

// rising reports whether the spans are sorted, don't overlap, and are too small to overflow.
func rising(spans []offsets.Span) bool {
	last := int64(-1)
	for _, s := range spans {
		if s.First <= last || s.Last < s.First || s.Last >= 1<<62 {
			return false
		}
		last = s.Last
	}
	return true
}

func isName(topic string) bool { return topic != "" && !strings.ContainsAny(topic, "/\\\x00") }
