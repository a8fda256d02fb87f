package cmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/inspect/bundle"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/recoveryview"
	"github.com/kafsck/kafsck/internal/ui/statusview"
)

func newRecoveryCommand(global *globalOptions) *cobra.Command {
	// It reads as much as status does, so that both find the same losses. Forecast simulates the startup of every
	// partition, including the intact ones.
	o := facts.Options{Depth: facts.Auto, Forecast: true}
	var all bool
	var plan repair.Options // nothing is repaired, but the advice comes from a repair plan
	return command{
		use:        "recovery [flags] PATH...",
		short:      "Predict what the broker's next startup does with these files",
		suggestFor: []string{"recover", "start"},
		long: `Predict what a broker will do with a partition directory or a log dir at its
next startup, and which data it will lose. This command writes nothing. A table
has the damaged partitions, and the place at which startup would cut each log.
If the broker can't start, the report shows the exception.

--all lists the segments that the broker scans, truncates, empties, deletes or
splits, with the position and the reason. It also lists the files that the
broker removes or renames, and the offsets of each log after startup.

The report also covers records that are already lost, and what happens soon
after startup: the broker deletes or renames directories, followers truncate
their logs, and retention empties old partitions.

For a log dir, kafsck takes the clean-shutdown marker and the checkpoints into
account. For a single partition directory, it assumes an unclean shutdown and no
recovery point, but still takes the log start offset and the settings from the
enclosing log dir.`,
		examples: `
  kafsck recovery /var/lib/kafka/data
  kafsck recovery --unclean --topic 'orders*' /var/lib/kafka/data
  kafsck recovery --format json orders-0
  kafsck recovery --format html /var/lib/kafka/data > incident.html
  kafsck recovery --kafka-version 2.8 orders-0`,
		onlyPrints: true,                 // it may stop once nobody reads its output
		formats:    []ui.Format{ui.HTML}, // besides text, table and json
		// A PATH may be an archive, and all PATHs must open (needAll). The command replays the metadata log itself, so
		// the store needn't read it.
		paths:  pathRules{archives: true, noTextLog: true, replays: true, needAll: true},
		shared: withPartitions | withRate | withSettings | withRelease | withUser | withIndexSettings,
		flags: func(f *flagSet) {
			f.bool(&o.Unclean, "unclean", "ignore the clean-shutdown marker")
			f.bool(&o.NoRecoveryPoint, "no-recovery-point", "ignore the recovery points: the broker scans every segment")
			f.leaders(&plan)
			f.bool(&all, "all", "list all partitions, all changed files, and the broker's exceptions")
		},
		check: func(r *request) error {
			r.forPlan(&plan)                 // suggested commands repeat the user's flags
			r.ConfigDirs = len(r.paths) == 0 // read the log dirs that --config lists
			r.NoLooseFolders = true          // no broker starts on a folder of copied segments
			return nil
		},
		total: func(s *store.Store) int64 { return o.Estimate(s) }, // bytes to read, for the progress bar
		run: func(ctx context.Context, s *store.Store, p *ui.Printer) error {
			// Read what is known about other brokers: their summaries (digests) among the PATHs, and --leaders.
			if err := loadDigests(ctx, s, p, &plan); err != nil {
				return err
			}
			report, err := status.Read(ctx, s, plan, o)
			if err == nil {
				recoveryview.Recovery(p, report.Forecast(ctx), all)
			}
			return statusview.SoFar(p, err, statusview.Options{All: all}) // prints the partial results if the check was interrupted
		},
		// This replaces run if the PATH is a support bundle from kafsck report.
		bundle: func(_ context.Context, b *bundle.Opened, p *ui.Printer) error {
			if p.Format == ui.HTML || p.Format == ui.Table {
				return usageErrorf("for a bundle, recovery has only the formats text and json")
			}
			return recoveryview.RecoveryOfBundle(p, b, all)
		},
	}.build(global)
}
