//go:build kafka || recipes

package oracle

import (
	"fmt"
	"math"
	"strconv"
)

// Answers loads a copy of a partition directory as after a clean shutdown, and returns what
// clients get, as texts by the kind of question:
//
//	offsets  the log start offset, the log end offset and the last stable offset
//	fetches  the first batch of a fetch from each offset
//	aborted  the batches that a read_committed consumer drops
//	lookups  the result of a lookup of each timestamp
//	ages     the largest timestamp of each segment, by which retention deletes it
//
// If the partition doesn't load, the only kind is offsets, with the class of the exception.
func (c *Client) Answers(dir string, offsets, timestamps []int64) map[string][]string {
	c.tb.Helper()
	var result struct {
		Loaded
		Answers map[string][]string `json:"answers"`
	}
	opts := LoadOpts{Clean: true, MaxIndexSize: 1 << 20}
	c.must("load", map[string]any{"dir": dir, "offsets": offsets, "timestamps": timestamps}, opts, &result)
	if result.Failure != nil {
		return map[string][]string{"offsets": {result.Failure.Class}}
	}
	result.Answers["offsets"] = []string{fmt.Sprint(result.LogStartOffset, result.LogEndOffset, result.LastStableOffset)}
	return result.Answers
}

// Visited is what clients experience with a partition that was loaded after a clean shutdown.
type Visited struct {
	Loaded
	// Answers has the fetches, lookups and ages, as in Client.Answers.
	Answers map[string][]string `json:"answers"`
	// ReadCommitted has the base offsets of the transactional batches that some fetch of a read_committed consumer
	// delivers, and of those that some fetch drops.
	ReadCommitted struct{ Delivered, Dropped []int64 } `json:"readCommitted"`
	// Refusal is the exception of an append, or "".
	Refusal string `json:"refusal"`
}

// Questions say what Visit asks a partition.
type Questions struct {
	LogStartOffset int64   `json:"logStartOffset"`
	Offsets        []int64 `json:"offsets"`
	Timestamps     []int64 `json:"timestamps"`
	// AppendAt is the timestamp of the records that are appended at the end.
	AppendAt int64 `json:"appendAt"`
}

// Visit loads a copy of a partition directory as after a clean shutdown, reads from it, and then appends to it.
func (c *Client) Visit(dir string, q Questions) *Visited {
	c.tb.Helper()
	var result Visited
	neverRolls := map[string]string{"segment.ms": strconv.FormatInt(math.MaxInt64, 10)}
	c.must("load", map[string]any{"dir": dir, "clean": true, "config": neverRolls, "maxIndexSize": 1 << 16}, q, &result)
	return &result
}
