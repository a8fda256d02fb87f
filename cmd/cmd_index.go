package cmd

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/index"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/indexview"
	"github.com/kafsck/kafsck/internal/ui/page"
)

func newIndexCommand(global *globalOptions) *cobra.Command {
	var intervals []int64
	var html page.File
	var all bool
	// segmentBytes stays −1 without --segment-bytes. shows("") below keeps that default out of the help.
	segmentBytes := int64(-1)
	return command{
		use:   "index [flags] PATH...",
		short: "List the entries of an index, and check them against the log",
		long: `Show the entries of .index, .timeindex and .txnindex files. If the segment's
.log is there, kafsck also verifies its checksums, and compares every index
entry with the batch that it points to. A PATH is an index file, or a .log whose
indexes you want to see. For a partition directory, the text has one row for
each index instead of its entries. For a log dir, it lists the damaged files,
and only counts the healthy indexes unless you add --all.

A summary of each index gives the bytes in use, the distances between entries,
and the warm section: the last entries, which a broker searches first because
they are usually in the page cache.

To choose a value for index.interval.bytes, use --simulate. For each value that
you give, it shows the index that a broker would build from the .log, and what
lookups would cost. It doesn't read the existing indexes. With --segment-bytes,
it also splits the partition into segments of that size, or earlier if an index
reaches the topic's segment.index.bytes.

--html writes a web page instead of listing the entries. The page draws one
segment and its index, with a slider for the interval. For a partition, it shows
the largest segment that has a problem, or else the largest segment. --html
doesn't change the findings or the exit code.`,
		examples: `
  kafsck index 00000000000000000000.index
  kafsck index --format table orders-0
  kafsck index --format json orders-0 | jq 'select(.ok == false)'
  kafsck index --simulate 1024,4096,104857600 orders-0
  kafsck index --simulate 4096 --segment-bytes 104857600 orders-0
  kafsck index --html index.html orders-0`,
		// Among several PATHs, files that aren't Kafka's are skipped. The extensions are for shell completion.
		paths:      pathRules{archives: true, neverWaits: true, skipsForeign: true, extensions: indexExtensions},
		shared:     withSelection | withSettings | withPolicy | withIndexSize,
		onlyPrints: true,     // so the command may stop once nobody reads its output
		total:      allBytes, // for the progress bar
		needs:      listsAll,
		flags: func(f *flagSet) {
			f.bool(&all, "all", "for a log dir or several partitions, list the healthy indexes too")
			f.sizes(&intervals, "simulate", "show what lookups would cost with these `INTERVALS` (values of index.interval.bytes, separated by commas)").between(0, math.MaxInt32)
			f.size(&segmentBytes, "segment-bytes", "with --simulate: roll segments of `N` bytes").between(1, math.MaxInt32).shows("")
			f.page(&html, "draw the log and its index")
		},
		check: func(r *request) error {
			switch {
			case segmentBytes > 0 && intervals == nil:
				return errors.New("--segment-bytes only works with --simulate")
			case html.Path != "" && intervals != nil:
				return errors.New("--html and --simulate can't be combined; the page has its own slider for the interval")
			}
			if intervals != nil {
				index.ConfigureSimulation(&r.Options)
			} else {
				index.ConfigureReports(&r.Options)
			}
			return checkPage(html)
		},
		run: func(ctx context.Context, s *store.Store, p *ui.Printer) error {
			switch {
			case html.Path != "":
				return drawIndex(ctx, s, p, html)
			case intervals != nil:
				indexview.Simulations(p, index.Simulate(ctx, s, intervals, segmentBytes, p.Findings), s.ConfigPath())
			default:
				indexview.Indexes(ctx, p, index.Reports(ctx, s), s, all)
			}
			return nil
		},
	}.build(global)
}

// drawIndex checks the indexes of the PATH, and writes the --html page for one of its segments.
func drawIndex(ctx context.Context, s *store.Store, p *ui.Printer, html page.File) error {
	// One PATH can give several targets, because the named directory is searched for further files.
	isNamed := func(t *logdir.Target) bool { return !t.FoundBySearch }
	if len(s.GivenPaths()) != 1 || len(s.Targets()) == 0 || slices.ContainsFunc(s.Targets()[1:], isNamed) {
		return usageErrorf("--html writes a single page, so it takes only one PATH")
	}
	t := s.Targets()[0]
	if t.LogDir != nil {
		_, _, err := index.Drawn(s, t, nil) // says why a log dir can't be drawn
		return err
	}
	for now, err := range logdir.Views(ctx, []*logdir.Target{t}, logdir.WholePartition) {
		if err == nil {
			err = drawViewed(ctx, s, p, html, now.Target)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// drawViewed is drawIndex during a view of the PATH, so that the findings and the page show the same files.
func drawViewed(ctx context.Context, s *store.Store, p *ui.Printer, html page.File, t *logdir.Target) error {
	// index.Drawn chooses the segment for the page. This first call only rejects a PATH without a log, and shows
	// whether there are indexes to check. The second call knows the faults, and prefers a segment that has one.
	var faults []finding.Finding
	segment, _, err := index.Drawn(s, t, faults)
	if err != nil {
		return err
	}
	partitionHasIndexes := t.File == nil && index.HasIndex(t.Partition)
	if partitionHasIndexes || len(segment.Indexes()) > 0 {
		targets := append([]*logdir.Target{t}, s.Targets()[1:]...)
		faults = indexview.Findings(p, index.ReportsIn(ctx, s, targets)) // also prints them
	}
	segment, candidates, err := index.Drawn(s, t, faults)
	if err != nil {
		return err
	}
	faults = index.FaultsOf(segment, faults)
	subject := page.Subject{Source: t.Path, Segment: segment, Interval: index.IntervalOf(s, t), Faults: ui.Problems(faults)}
	damage, err := html.WriteSegment(ctx, subject, p.Version)
	switch {
	case err != nil: // the page is missing or lacks its index, and the error is returned below
	case candidates > 1 && len(faults) > 0:
		p.Note("wrote %s; the page shows %s, the largest of the %d segments that has a problem", html.Path, segment.Log.Name, candidates)
	case candidates > 1:
		p.Note("wrote %s; the page shows the largest of %d segments, %s", html.Path, candidates, segment.Log.Name)
	default:
		p.Note("wrote %s", html.Path)
	}
	if len(segment.Indexes()) == 0 { // otherwise, checking the indexes has already reported the damage in the log
		for _, d := range damage {
			p.Findings(finding.FromCorrupt(d))
		}
	}
	p.Conclude(s)
	return err
}
