package cmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/replicas/compare"
	"github.com/kafsck/kafsck/internal/replicas/digest"
)

// compareSets compares all partitions of log dirs, partition directories and digests.
func compareSets(ctx context.Context, e *emitter, bar *progress, paths []string, options compare.SetOptions) error {
	sets, done := openSets(ctx, e, paths)
	defer done()
	if len(sets) < 2 {
		return errors.Join(ctx.Err(), e.end())
	}
	render := &setsRenderer{emitter: e}
	options.Tell, options.Failed = render.partition, e.failed
	totals, err := compare.Sets(ctx, sets, options)
	if err != nil {
		return err
	}
	bar.finish()
	totals.Exit = worseExit(e.code, exitFor(false, totals.Alarm()))
	render.end(totals)
	e.code = totals.Exit
	return e.end()
}

// openSets opens all paths, and reports those that can't be read: the digest of one
// broker may be missing, and the others must still be compared. done closes them.
func openSets(ctx context.Context, e *emitter, paths []string) (sets []*compare.Set, done func()) {
	for _, path := range paths {
		s, err := openSet(ctx, path)
		_ = e.failedParts(ctx, err) // the end of ctx is noticed later
		if s != nil {
			sets = append(sets, s)
		}
	}
	return sets, func() {
		for _, s := range sets {
			_ = s.Close()
		}
	}
}

func openSet(ctx context.Context, path string) (*compare.Set, error) {
	target, err := logdir.Open(path)
	if err != nil {
		return nil, err
	}
	switch {
	case target.Dir != nil:
		return compare.OpenDir(ctx, target.Dir)
	case target.Partition != nil:
		return compare.OpenPartition(target.Partition)
	}
	s, err := compare.OpenDigest(path)
	if errors.Is(err, digest.ErrNotDigest) {
		return nil, fmt.Errorf("%s: compare takes log dirs, partition directories and digests", path)
	}
	return s, err
}

// setsRenderer shows how the copies of each partition relate.
type setsRenderer struct {
	*emitter
	rows [][]string
}

func (r *setsRenderer) partition(p *compare.Partition) error {
	switch r.format {
	case formatJSON:
		r.object(p)
	case formatTable:
		if len(r.rows) < compareRows {
			r.rows = append(r.rows, []string{p.Partition, string(p.Verdict), offsetOrDash(int64(p.FirstOffset)), offsetOrDash(int64(p.LastOffset)), strconv.Itoa(len(p.Sides)), strings.Join(p.Odd, " ")})
		}
	default:
		if p.Verdict.Alarm() {
			r.alarm(p)
		}
	}
	return r.err
}

// alarm prints a warning about a partition whose copies contradict each other.
func (r *setsRenderer) alarm(p *compare.Partition) {
	where := ""
	switch {
	case p.Verdict == compare.Diverged:
		where = fmt.Sprintf(" from offset %d on", p.FirstOffset)
	case p.FirstOffset >= 0 && p.FirstOffset == p.LastOffset:
		where = fmt.Sprintf(" at offset %d", p.FirstOffset)
	case p.FirstOffset >= 0:
		where = fmt.Sprintf(" at offsets %d to %d", p.FirstOffset, p.LastOffset)
	}
	who := "; it is unknown which copy is right"
	if len(p.Odd) > 0 {
		who = ": " + quoted(strings.Join(p.Odd, ", "))
	}
	r.line("%s: %s%s%s", quoted(p.Partition), verdictText[p.Verdict], where, who)
	for _, s := range p.Sides {
		offsets := "no records"
		if s.LogEndOffset > s.LogStartOffset {
			offsets = fmt.Sprintf("offsets %d to %d", s.LogStartOffset, s.LogEndOffset-1)
		}
		stake := ""
		if p.Verdict == compare.Diverged && slices.Contains(p.Odd, s.Path) && s.HighWatermark > p.FirstOffset {
			stake = fmt.Sprintf("; acknowledged up to offset %d", s.HighWatermark-1)
		}
		read := "not read yet"
		if s.ReadAt > 0 {
			read = "read " + clockText(s.ReadAt)
		}
		r.line("  %s: %s, leader epoch %d, %s%s", quoted(s.Path), offsets, s.LeaderEpoch, read, stake)
	}
	if p.FirstDifference >= 0 {
		r.line("  the first record that differs: offset %d", p.FirstDifference)
	}
}

// verdictText explains each alarm.
var verdictText = map[compare.Verdict]string{
	compare.Differs:  "the records differ",
	compare.Lacks:    "records are missing",
	compare.Diverged: "the histories diverge",
}

func (r *setsRenderer) end(t *compare.Totals) {
	switch r.format {
	case formatJSON:
		r.object(t)
	case formatTable:
		r.table([]string{"partition", "verdict", "firstOffset", "lastOffset", "copies", "odd"}, r.rows)
	default:
		parts := []string{}
		for _, c := range []struct {
			n    int
			what string
		}{{t.Diverged, "diverged"}, {t.Differs, "different"}, {t.Missing, "with missing records"}, {t.Equal, "equal"}, {t.Compacted, "cleaned at different times"}, {t.Single, "with a single copy"}} {
			if c.n > 0 {
				parts = append(parts, fmt.Sprintf("%d %s", c.n, c.what))
			}
		}
		r.line("%s: %s", counted(int64(t.Partitions), "partition"), strings.Join(parts, ", "))
		if t.Incomplete > 0 {
			r.line("%s compared only in part: scrub has not verified all segments yet", counted(int64(t.Incomplete), "partition"))
		}
	}
}
