package groups

import (
	"slices"
	"strconv"

	"github.com/kafsck/kafsck/internal/base/text"
)

// Stranded is what status and repair report about a group that can't continue in a partition.
type Stranded struct {
	// Group is "" in a bundle, which has nothing from the keys of records.
	Group      string   `json:"group"`
	Partition  string   `json:"partition"`
	Reason     Obstacle `json:"reason"`
	Offset     int64    `json:"offset"`
	ContinueAt int64    `json:"continueAt"`
}

// Summaries returns what to report about each of the continuations.
func Summaries(all []Continuation) (list []Stranded) {
	for i := range all {
		c := &all[i]
		list = append(list, Stranded{Group: c.Group, Partition: c.Topic + "-" + text.Int(c.Partition), Reason: c.Obstacle, Offset: c.Offset, ContinueAt: c.At})
	}
	return list
}

// byUrgency has BeforeStart last, because such a group may just be unused.
var byUrgency = []Obstacle{Unloadable, PastEnd, Overwritten, BeforeStart}

// Urgency returns a lower number for an obstacle that should be dealt with earlier.
func (o Obstacle) Urgency() int { return slices.Index(byUrgency, o) }

// Describe returns a sentence about the most urgent entry of a list that isn't empty, and counts the other groups.
func Describe(list []Stranded) string {
	first := slices.MinFunc(list, func(a, b Stranded) int { return a.Reason.Urgency() - b.Reason.Urgency() })
	group := "a group"
	if first.Group != "" {
		group = "group " + strconv.Quote(first.Group)
	}
	var sentence string
	switch first.Reason {
	case Unloadable:
		sentence = "the coordinator can't load " + group
	case BeforeStart:
		sentence = group + " has committed an offset before the start of " + first.Partition + ", so it may skip all remaining records"
	case Overwritten:
		sentence = group + " committed its offset before " + first.Partition + " was truncated, so it may skip the newer records"
	default:
		sentence = group + " has committed an offset past the end of " + first.Partition + ", so it may skip or repeat records"
	}
	names := map[string]bool{}
	for _, s := range list {
		names[s.Group] = true
	}
	if others := len(names) - 1; others > 0 {
		sentence += " (" + text.Count(others, "more group") + " can't continue either)"
	}
	return sentence
}
