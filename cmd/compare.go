package cmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/replicas/compare"
)

func newCompareCommand(global *globalOptions) *cobra.Command {
	var s selection
	var misplaced bool
	command := &cobra.Command{
		Use:   "compare [flags] PATH PATH...",
		Short: "Compare the replicas of partitions, with or without their files",
		Long: `Compare the copies of each partition. A PATH is a log dir, a partition directory,
or a digest that "kafsck scrub" made: with digests, you can compare a whole cluster
without moving its data. kafsck matches partitions by topic id and number. It
reports the replica that differs from the majority, and the offsets.

Two partition directories, or two .log files, are compared range by range. A range
of offsets has the same bytes, the same records in different batches (as after a
compaction), different records, or records that only one side has. If the leader
epochs diverge, kafsck prints the offset to which a follower would truncate.

--misplaced lists batches that are in two topics: Java producers from 2.8.0 to
4.1.1 could deliver records to another topic (CVE-2026-35554).

Examples:
  kafsck compare node1/orders-3 node2/orders-3
  kafsck compare a b c
  kafsck compare -f json a/orders-3 b/orders-3 | jq 'select(.kind == "different")'
  kafsck compare --misplaced /var/lib/kafka/data
` + exitStatusHelp,
		Args: somePaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			return runCompare(cmd.Context(), global, &s, misplaced, args)
		},
	}
	s.addRateFlag(command.Flags())
	command.Flags().BoolVar(&misplaced, "misplaced", false, "list batches that are in two topics instead")
	return command
}

func runCompare(ctx context.Context, global *globalOptions, s *selection, misplaced bool, paths []string) error {
	format, err := global.textTableJSON()
	if err != nil {
		return err
	}
	if len(paths) < 2 && !misplaced {
		return usageErrorf("compare needs at least two replicas, and got %s", strings.Join(paths, ""))
	}
	bar, err := global.startProgress(func() int64 { return totalBytes(paths, logdir.Filter{}) })
	if err != nil {
		return err
	}
	defer bar.finish()
	reading, err := s.reading(ctx)
	if err != nil {
		return err
	}
	e := newEmitter(global, format)
	defer e.flush()
	for _, path := range paths {
		noteBroker(e, path)
	}
	sets := compare.SetOptions{Workers: global.workers, Reading: reading}
	if misplaced {
		return compareTopics(ctx, e, bar, paths, sets)
	}
	if len(paths) == 2 {
		a, errA := compareSource(paths[0])
		b, errB := compareSource(paths[1])
		defer a.Close()
		defer b.Close()
		if err := errors.Join(errA, errB); err != nil {
			return err
		}
		if a != nil && b != nil {
			return compareRanges(ctx, e, bar, a, b, compare.Options{Reading: reading})
		}
	}
	return compareSets(ctx, e, bar, paths, sets)
}

// compareRanges compares two replicas of one partition.
func compareRanges(ctx context.Context, e *emitter, bar *progress, a, b *compare.Source, options compare.Options) error {
	render := &compareRenderer{emitter: e}
	options.Tell = render.object
	summary, err := compare.Replicas(ctx, a, b, options)
	if err != nil {
		return errors.Join(ctx.Err(), err)
	}
	bar.finish()
	summary.Exit = exitFor(false, !summary.Equal)
	render.end(summary)
	e.code = worseExit(e.code, summary.Exit)
	return e.end()
}

// compareSource opens a partition directory or a .log, and returns nil for anything
// else.
func compareSource(path string) (*compare.Source, error) {
	target, err := logdir.Open(path)
	if err != nil {
		return nil, err
	}
	switch {
	case target.Partition != nil:
		return compare.Of(target.Partition)
	case target.File != nil && target.File.File.Kind == logdir.KindLog:
		return &compare.Source{Path: path, Logs: []logdir.Entry{*target.File}}, nil
	}
	return nil, nil
}

// compareRenderer shows ranges and the summary.
type compareRenderer struct {
	*emitter
	rows [][]string
}

// compareRows bounds a table; the lines of text and JSON have no bound.
const compareRows = 1000

func (r *compareRenderer) object(x *compare.Range) error {
	switch r.format {
	case formatJSON:
		r.emitter.object(x)
	case formatTable:
		if len(r.rows) < compareRows {
			r.rows = append(r.rows, compareRow(x))
		}
	default:
		r.line("%s: offsets %d to %d%s", x.Kind, x.FirstOffset, x.LastOffset, rangeText(x))
	}
	return r.err
}

// rangeText describes a range, apart from its offsets.
func rangeText(x *compare.Range) string {
	text := ""
	switch x.Kind {
	case compare.Identical:
		return fmt.Sprintf(": %s, %s", counted(x.A.Batches, "batch"), sizeText(x.A.Bytes))
	case compare.OnlyA:
		text = fmt.Sprintf(": %s at %s, position %d; in b %s", counted(x.A.Records, "record"), quoted(x.A.File), x.A.Position, reasonText(x.Reason))
	case compare.OnlyB:
		text = fmt.Sprintf(": %s at %s, position %d; in a %s", counted(x.B.Records, "record"), quoted(x.B.File), x.B.Position, reasonText(x.Reason))
	case compare.Different:
		text = fmt.Sprintf(": %d differ, %d are in a alone, %d in b alone; leader epochs %d and %d; %s, position %d; %s, position %d",
			x.Differing, x.AloneInA, x.AloneInB, x.A.Epoch, x.B.Epoch, quoted(x.A.File), x.A.Position, quoted(x.B.File), x.B.Position)
	}
	if x.Message != "" {
		text += ": " + x.Message
	}
	return text
}

func reasonText(reason string) string {
	switch reason {
	case compare.BelowLogStart:
		return "they are deleted: its log begins later"
	case compare.PastLogEnd:
		return "they are missing: its log ends earlier"
	case compare.Damaged:
		return "they are damaged"
	}
	return "they are missing"
}

func compareRow(x *compare.Range) []string {
	batches := func(p *compare.Part) string {
		if p == nil {
			return "-"
		}
		return strconv.FormatInt(p.Batches, 10)
	}
	why := x.Reason
	if why == "" {
		why = x.Message
	}
	return []string{string(x.Kind), strconv.FormatInt(int64(x.FirstOffset), 10), strconv.FormatInt(int64(x.LastOffset), 10), batches(x.A), batches(x.B), why}
}

func (r *compareRenderer) end(s *compare.Summary) {
	switch r.format {
	case formatJSON:
		r.emitter.object(s)
		return
	case formatTable:
		r.table([]string{"kind", "firstOffset", "lastOffset", "batchesA", "batchesB", "reason"}, r.rows)
		return
	}
	for i, side := range []*compare.Replica{&s.A, &s.B} {
		start := "no records"
		if side.LogStartOffset >= 0 {
			start = fmt.Sprintf("offsets %d to %d", side.LogStartOffset, side.LogEndOffset-1)
		}
		r.line("%c: %s: %s, %s, leader epoch %d%s", 'a'+i, quoted(side.Path), start, counted(side.Batches, "batch"), side.LeaderEpoch, damagedText(side.Damaged))
	}
	if a, b := s.A.TopicID, s.B.TopicID; a != nil && b != nil && *a != *b {
		r.line("these are different topics: a has topic id %s, b %s", a, b)
	}
	switch d := s.Divergence; {
	case d != nil:
		r.line("the histories diverge at offset %d (leader epoch %d in a, %d in b): with %s as the leader, the other one truncates %s", d.Offset, d.EpochA, d.EpochB, d.Leader, counted(d.Truncated, "offset"))
	case s.Equal:
		r.line("the replicas hold the same records")
	}
}

func damagedText(n int64) string {
	if n == 0 {
		return ""
	}
	return ", damaged at " + counted(n, "place")
}
