package cmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/inspect/bundle"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/remote"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/statusview"
	"github.com/kafsck/kafsck/sanity"
)

// newStatusCommand returns kafsck status. check validates the flags before any file is opened, total estimates how
// many bytes will be read, and run does the work. bundle is called instead of run if the PATH is a support bundle.
func newStatusCommand(global *globalOptions) *cobra.Command {
	var reading facts.Options
	var all, full, quick bool
	var planOptions repair.Options
	return command{
		use:        "status [flags] PATH...",
		short:      "Show whether it is safe to start the broker, and what to do",
		suggestFor: []string{"info", "health", "doctor", "diagnose"},
		long: `Answer three questions: Is my data safe? What happens if I start this broker?
What do I do now? "kafsck PATH..." does the same.

A PATH is a log dir, a partition directory, or any directory that contains log
dirs. Pass the log dirs of all brokers that you can reach, because a damaged
replica may be able to fetch its records from the others, or may spread its
damage to them. A single file gets the same checks as in sanity-check.

If the logs total at most 256 MiB, kafsck reads everything. Otherwise it reads
what the broker will read at its next startup, all small files, all indexes, and
the end of each log, and it prints how much that is. If you interrupt it, it
prints what it has found so far.

A broker can fail to start even if its files are intact. With --config, kafsck
also checks the broker's node id, mode (KRaft or ZooKeeper), disks and
retention. --kafka-version checks an upgrade or a downgrade, and --user checks
that the broker's user can open the files.` + digestsHelp,
		examples: `
  kafsck status /var/lib/kafka/data
  kafsck /var/lib/kafka/data
  kafsck status --full --all /var/lib/kafka/data
  kafsck status -f json /var/lib/kafka/data | jq -r '.command | values'`,
		onlyPrints: true, // it changes nothing, so it may stop once nobody reads its output
		// status skips unrelated files such as a README (skipsForeign), and replays the metadata log itself (replays).
		// It runs even if no PATH could be opened, so that it can still suggest a next step.
		paths:  pathRules{archives: true, noTextLog: true, skipsForeign: true, replays: true, runsIfNoneOpened: true, extensions: logExtensions},
		shared: withPartitions | withRate | withSettings | withRelease | withUser,
		flags: func(f *flagSet) {
			f.leaders(&planOptions)
			f.paths(&planOptions.From, "from", "also compare the replicas with the partition directories in `DIR`: copies from other brokers, or a backup")
			f.bool(&all, "all", "show all problems, remarks and choices, even if they fill more than one screen")
			f.bool(&full, "full", "read everything, however large the logs are")
			f.bool(&quick, "quick", "read only the indexes and what the broker reads at its next startup, even if the logs are small")
		},
		check: func(r *request) error {
			// status gets its advice from a repair plan, whose suggested commands must repeat the flags of this run.
			r.forPlan(&planOptions)
			r.ConfigDirs = true // one log dir that --config lists brings in the others, even empty or missing ones
			switch {
			case full && quick:
				return errors.New("--full and --quick can't be combined")
			case full:
				reading.Depth = facts.Full
			case quick:
				reading.Depth = facts.Quick
			}
			// A PATH may also be a digest.
			return r.takeDigests(&planOptions)
		},
		total: func(s *store.Store) int64 { return reading.Estimate(s) },
		run: func(ctx context.Context, s *store.Store, p *ui.Printer) error {
			if nothingOpened := len(s.Targets()) == 0; nothingOpened && !p.JSON() { // stderr has already said why
				p.Next(status.AfterFailedPaths(s))
				return nil
			}
			// No broker starts on single files, so they get a sanity-check.
			if facts.OnlyFiles(s) {
				s.Declare(new(sanity.Options).Scope())
				flags := sanityDefaults()
				flags.notes = all
				flags.notesFlag = "--all"
				return runSanityCheck(ctx, s, p, flags)
			}
			if err := loadDigests(ctx, s, p, &planOptions); err != nil {
				return err
			}
			report, err := status.Read(ctx, s, planOptions, reading)
			if err == nil && report.BrokerHasStopped() && canReadAgain(s, &planOptions) {
				return errBrokerStopped
			}
			if err == nil {
				statusview.Status(p, report, statusview.Options{All: all})
			}
			return statusview.SoFar(p, err, statusview.Options{All: all}) // after an interrupt, this prints the partial results
		},
		bundle: func(_ context.Context, b *bundle.Opened, p *ui.Printer) error {
			screen, err := b.Status()
			if err == nil {
				statusview.BundleStatus(p, screen, statusview.Options{All: all})
			}
			return err
		},
	}.build(global)
}

// canReadAgain reports whether a run has no input that may have come through a pipe.
func canReadAgain(s *store.Store, o *repair.Options) bool {
	hasClusterFiles := len(o.Digests) > 0 || o.Quorum != nil || o.Leaders != nil
	hasPipedConfig := s.ConfigPath() != "" && !remote.IsFile(s.ConfigPath())
	return len(s.Archives()) == 0 && !hasClusterFiles && !hasPipedConfig
}
