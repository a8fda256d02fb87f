package cmd

import (
	"context"
	"errors"
	"strconv"

	"github.com/kafsck/kafsck/internal/replicas/compare"
)

// misplacedSummary is the last object of the list in JSON.
type misplacedSummary struct {
	Type    string `json:"type"`  // misplaced-summary
	Pairs   int    `json:"pairs"` // of partitions
	Batches int64  `json:"batches"`
	Exit    int    `json:"exit"`
}

// compareTopics lists batches that are in two topics.
func compareTopics(ctx context.Context, e *emitter, bar *progress, paths []string, options compare.SetOptions) error {
	sets, done := openSets(ctx, e, paths)
	defer done()
	if len(sets) == 0 {
		return errors.Join(ctx.Err(), e.end())
	}
	options.Failed = e.failed
	list, err := compare.Misplaced(ctx, sets, options)
	if err != nil {
		return err
	}
	bar.finish()
	summary := misplacedSummary{Type: "misplaced-summary", Pairs: len(list)}
	var rows [][]string
	for _, s := range list {
		summary.Batches += s.Batches
		a, b := &s.Sides[0], &s.Sides[1]
		switch e.format {
		case formatJSON:
			e.object(s)
		case formatTable:
			rows = append(rows, []string{strconv.FormatInt(s.Batches, 10), a.Partition, strconv.FormatInt(a.First, 10), strconv.FormatInt(a.Batches, 10), b.Partition, strconv.FormatInt(b.First, 10), strconv.FormatInt(b.Batches, 10)})
		default:
			e.line("%s in both %s (offset %d, of %s) and %s (offset %d, of %s)", counted(s.Batches, "batch"),
				quoted(a.Partition), a.First, counted(a.Batches, "batch"), quoted(b.Partition), b.First, counted(b.Batches, "batch"))
		}
	}
	summary.Exit = worseExit(e.code, exitFor(false, len(list) > 0))
	switch e.format {
	case formatJSON:
		e.object(summary)
	case formatTable:
		e.table([]string{"batches", "partition", "firstOffset", "ofBatches", "otherPartition", "firstOffset", "ofBatches"}, rows)
	default:
		if len(list) == 0 {
			e.line("no batch is in two topics")
		}
	}
	e.code = summary.Exit
	return e.end()
}
