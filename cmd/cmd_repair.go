package cmd

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/repairview"
	"github.com/kafsck/kafsck/internal/ui/statusview"
)

// repairFlags are the flags of repair.
type repairFlags struct {
	repair.Options
	apply        bool
	keepIn, undo string
	rescue       bool
	pid          int64
	rescuedDirs  []string // the PATHs of a rescue
}

func newRepairCommand(global *globalOptions) *cobra.Command {
	var o repairFlags
	return command{
		use:   "repair [flags] LOGDIR... [DIGEST...]",
		short: "Plan the repair of all problems, apply it, or undo it",
		long: `Read all files, and print one plan that repairs all problems. Nothing is written
without --apply. Stop the brokers first, and pass the log dirs of all brokers
that you can reach, so that a damaged replica can be repaired from the others.
A flipped bit in a batch is corrected even without another copy.

--quick runs a quick check, and then reads all replicas of the partitions in
which that check found a problem. If a crash explains the problem, it reads only
their newest segments, as a broker's recovery does. It can't find damage inside
the closed segments that it skips.

--apply builds the new files, checks them against every replica, and only then
puts them in place. The replaced files and a journal of the changes are kept in
the directory that you name with --keep-in. That is no backup, because it has
only the tail of a log that was truncated. To finish an interrupted repair, run
the same command again. --undo restores the old files, as long as no broker has
written to the log dirs since the repair.

If a change could lose records, you have to decide. The plan lists each such
decision, with the command that makes it.

--rescue is for logs that somebody has deleted while the broker runs, and needs
Linux. Keep that broker running. With --apply, kafsck copies the logs back from
the broker's open files, tells you when to stop the broker, and adds what the
broker writes until it exits. It never overwrites a file: a log that can't go
back into its place goes into the --keep-in directory.` + digestsHelp,
		examples: `  kafsck repair /var/lib/kafka/data
  kafsck repair --apply --keep-in /mnt/spare/old /var/lib/kafka/data
  kafsck repair --quick --apply --keep-in /mnt/spare/old /var/lib/kafka/data
  kafsck repair --undo /mnt/spare/old`,
		suggestFor: []string{"fix", "fsck", "undo"},
		paths: pathRules{
			optional:   true,            // --undo takes no PATH
			needAll:    true,            // don't run unless every PATH can be opened
			archives:   true,            // a PATH may be an archive
			replays:    true,            // the cluster's metadata log is always needed
			extensions: []string{"kfd"}, // shells complete the names of digests, besides directories
		},
		shared: withPartitions | withRate | withSettings | withRelease | withUser | withAllowNewer,
		flags:  o.declare,
		check:  o.check,
		total:  o.total,
		run:    o.run,
	}.build(global)
}

func (o *repairFlags) declare(f *flagSet) {
	f.bool(&o.apply, "apply", "carry out the plan")
	f.bool(&o.Quick, "quick", "check as status --quick does, and read more only where that finds a problem")
	f.outputDir(&o.keepIn, "keep-in", "keep what an undo needs in `DIR`; it must be new, empty, or from an earlier run")
	f.path(&o.undo, "undo", "undo the repair that was given --keep-in `DIR`")
	f.bool(&o.rescue, "rescue", "save the deleted logs that a running broker still has open")
	f.number(&o.pid, "pid", "with --rescue: the `PID` of the broker, if kafsck can't find it by its lock").between(1, math.MaxInt32)
	f.paths(&o.From, "from", "also take batches from the partition directories in `DIR`: fetched segments, or a backup")
	f.names(&o.AcceptLoss, "accept-loss", "accept the loss of the records of `PARTITION` (a name or a pattern) that none of the given replicas has")
	f.names(&o.IgnoreLogStart, "ignore-log-start", "keep the records of `PARTITION` even though its checkpointed or lost log start offset is past them")
	f.names(&o.AcceptLogStart, "accept-log-start", "take the lost log start offset of `PARTITION` (a name, not a pattern) from its leader epochs, which deletes the records before it")
	f.names(&o.CatchUp, "catch-up", "copy the missing records to the lagging replicas of `PARTITION` (a name or a pattern) that could be elected leader")
	f.leaders(&o.Options)
	f.paths(&o.Prefer, "prefer", "where the replicas of a partition differ, keep the records of the one in `DIR`")
	f.paths(&o.Fill, "fill", "fill the empty `LOGDIR` from the other replicas; with --config, a log dir that is in use can also take over the partitions of a lost disk")
	transaction := withoutNote(decision.ParseTransactionID)
	f.list(&o.Abort, "abort", "abort the transaction at `PARTITION:OFFSET`, whose marker is lost", "choice", atCommas, transaction)
	f.list(&o.Commit, "commit", "commit the transaction at `PARTITION:OFFSET`, whose marker is lost", "choice", atCommas, transaction)
}

// check validates the command line r before the log dirs are opened, and sets how they will be opened.
func (o *repairFlags) check(r *request) error {
	if o.rescue {
		return o.checkRescue(r)
	}
	// The commands that the plan suggests must repeat the user's flags, so forPlan saves them in SelectionFlags
	// (--topic, --partition), ReadingFlags (such as --leaders) and DecisionFlags (such as --accept-loss).
	r.forPlan(&o.Options)
	namesLogDirs := len(r.paths) > 0 || r.Config != ""
	shapesPlan := len(o.SelectionFlags)+len(o.ReadingFlags)+len(o.DecisionFlags) > 0 || o.Quick
	applies := o.apply || o.keepIn != ""
	asksForRepair := namesLogDirs || shapesPlan || applies
	switch {
	case o.pid != 0:
		return errors.New("--pid needs --rescue")
	case o.undo != "" && asksForRepair:
		return errors.New("--undo reverts the whole repair, so it takes no LOGDIR and no other flag")
	case o.undo != "":
		return nil
	case o.apply && o.keepIn == "":
		return errors.New("--apply needs --keep-in DIR, a directory for the files that it replaces")
	case !o.apply && o.keepIn != "":
		return errors.New("--keep-in needs --apply")
	case slices.ContainsFunc(o.Abort, func(t decision.TransactionID) bool { return slices.Contains(o.Commit, t) }):
		return errors.New("--abort and --commit name the same transaction")
	case slices.ContainsFunc(o.AcceptLogStart, func(name string) bool { return strings.ContainsAny(name, `*?[\`) }):
		return errors.New("--accept-log-start deletes records for good, so it takes no pattern. Repeat it for each partition, " +
			"as in --accept-log-start orders-0 --accept-log-start orders-1. Run kafsck repair without it to list them")
	case slices.ContainsFunc(o.AcceptLogStart, func(name string) bool { return slices.Contains(o.IgnoreLogStart, name) }):
		return errors.New("--accept-log-start and --ignore-log-start name the same partition")
	}
	r.ConfigDirs = true   // if a PATH is one of the log dirs in --config, the others are read too
	r.BelowLogDirs = true // a partition that was named through a link gets its path in the log dir instead
	// takeDigests removes the digests from the paths. The default rules then require at least one other PATH, or
	// --config.
	var defaultRules pathRules
	return cmp.Or(r.takeDigests(&o.Options), defaultRules.checkCount(r))
}

// total returns how many bytes the command is going to read, for the progress bar.
func (o *repairFlags) total(s *store.Store) int64 {
	if o.Quick {
		return facts.Options{Depth: facts.Quick}.Estimate(s)
	}
	return allBytes(s)
}

func (o *repairFlags) run(ctx context.Context, s *store.Store, p *ui.Printer) error {
	if o.rescue {
		return o.runRescue(ctx, s, p)
	}
	if err := loadDigests(ctx, s, p, &o.Options); err != nil {
		return err
	}
	writing := journal.Options{FS: s.FS(), Progress: p.Wrote}
	switch {
	case o.undo != "":
		restored, err := journal.Undo(ctx, o.undo, writing)
		if err == nil {
			repairview.Undone(p, o.undo, journal.LogDirs(o.undo), restored)
		}
		return err
	case o.apply && p.FromArchive:
		return errors.New("an archive can't be repaired: unpack it first")
	case o.apply:
		applied, err := repair.Apply(ctx, s, o.Options, o.keepIn, writing)
		if err == nil {
			repairview.Applied(p, applied)
		}
		return err
	}
	plan, err := repair.Read(ctx, s, o.Options)
	if err == nil {
		repairview.Plan(p, plan)
	}
	return statusview.SoFar(p, err, statusview.Options{}) // after an interrupt, this prints the partial results
}
