//go:build kafka

package oracle

import "fmt"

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
	opts := LoadOpts{Clean: true, LogOpts: LogOpts{MaxIndexSize: 1 << 20}}
	c.must("load", map[string]any{"dir": dir, "offsets": offsets, "timestamps": timestamps}, opts, &result)
	if result.Failure != nil {
		return map[string][]string{"offsets": {result.Failure.Class}}
	}
	result.Answers["offsets"] = []string{fmt.Sprint(result.LogStartOffset, result.LogEndOffset, result.LastStableOffset)}
	return result.Answers
}
