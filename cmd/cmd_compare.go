package cmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/inspect/compare"
	"github.com/kafsck/kafsck/internal/outage/facts/remote"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/compareview"
)

func newCompareCommand(global *globalOptions) *cobra.Command {
	var misplaced bool
	return command{
		use:        "compare [flags] PATH PATH...",
		short:      "Compare replicas, using their files or digests",
		suggestFor: []string{"diff", "cmp", "replicas"},
		long: `Compare the replicas of each partition, and report which replica differs from
the majority, and at which offsets. A PATH is a log dir, a partition directory,
or a digest from "kafsck scrub". With digests, you can compare a whole cluster
without copying its data. kafsck matches partitions by topic id and number. If
replicas of stopped brokers only end at different offsets, they are listed, but
that doesn't count as damage.

If you pass two partition directories or two .log files, kafsck lists each range
of offsets. A range has identical bytes, the same records in different batches
(for example, after compaction), different records, or records that only one
side has. If the leader epochs diverge, kafsck prints the offset to which a
follower would truncate its log.

--misplaced lists batches that appear in two topics. Java producers from 2.8.0
to 4.1.1 could deliver records to the wrong topic (CVE-2026-35554).`,
		examples: `
  kafsck compare node1/orders-3 node2/orders-3
  kafsck compare a b c
  kafsck compare -f json a/orders-3 b/orders-3 \
        | jq 'select(.kind == "different")'
  kafsck compare --misplaced /var/lib/kafka/data`,
		// A PATH that is given twice is read twice (repeats), and the command runs even if no PATH could be opened.
		paths:  pathRules{archives: true, repeats: true, runsIfNoneOpened: true, extensions: []string{"log", "kfd"}},
		shared: withRate | withPolicy, // the flags that it shares with other commands
		total:  logBytes,              // for the progress bar
		needs:  func() assess.Needs { return assess.Needs{AnyReplica: true} },
		flags: func(f *flagSet) {
			f.bool(&misplaced, "misplaced", "list batches that appear in two topics, instead of comparing replicas")
		},
		run: func(ctx context.Context, s *store.Store, p *ui.Printer) error {
			for _, t := range s.Targets() {
				if s.FS().LockedNear(t.Path) {
					p.NoteRunning(t.Path)
				}
			}
			if !misplaced {
				return runCompare(ctx, s, p)
			}
			list, err := compare.Misplaced(ctx, s, p.ReportIfError, p.Finding)
			if list != nil && err == nil {
				compareview.Misplaced(p, list)
			}
			return err
		},
	}.build(global)
}

// runCompare compares the replicas.
func runCompare(ctx context.Context, s *store.Store, p *ui.Printer) error {
	targets := s.Targets()
	switch {
	case len(targets)+len(s.PathErrors()) < 2:
		return usageErrorf("compare needs at least two replicas, but you gave only the path %q", s.GivenPaths()[0])
	case len(targets) < 2:
		return nil // the paths that couldn't be opened have already been reported
	case len(targets) == 2 && len(s.PathErrors()) == 0 && compare.IsReplica(targets[0]) && compare.IsReplica(targets[1]):
		// Exactly two replicas are compared in detail, range by range.
		view := compareview.RangesView{Printer: p, PathA: targets[0].Path, PathB: targets[1].Path}
		summary, err := compare.Replicas(ctx, s, targets[0], targets[1], compare.Options{Tell: view.Range})
		if err != nil {
			return err
		}
		p.Findings(summary.Lacks...)
		view.End(summary)
		concludeIfFaulty(s, p)
		return nil
	}
	// Log dirs, digests, or more than two replicas get one verdict per partition.
	nonDigests, _ := remote.Split(s.GivenPaths())
	view := compareview.SetsView{Printer: p, OnlyDigests: len(nonDigests) == 0}
	totals, err := compare.Sets(ctx, s, compare.SetOptions{Tell: view.Partition, ReportIfError: p.ReportIfError})
	if totals != nil && err == nil {
		view.End(totals)
		if !totals.Alarm() {
			concludeIfFaulty(s, p)
		}
	}
	return err
}

// concludeIfFaulty gives the advice of sanity-check about replicas that agree, but have faults.
func concludeIfFaulty(s *store.Store, p *ui.Printer) {
	if len(p.Faults()) > 0 {
		p.Conclude(s)
	}
}
