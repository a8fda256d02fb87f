package suggest

import (
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// Typed is what the operator gave on the command line, beside the paths and settings of the store.
type Typed struct {
	Digests, From           []string
	LeadersFile, QuorumFile string
	Quick                   bool
	// SelectionFlags select partitions, ReadingFlags are the others that kafsck status accepts too, and only kafsck
	// repair accepts DecisionFlags.
	SelectionFlags, ReadingFlags, DecisionFlags advice.Command
}

// Commands builds the commands for one run.
type Commands struct {
	Store  *store.Store
	Report *facts.Report
	Typed  Typed
	// Unwritable means that --apply would fail, because log dirs are read-only.
	Unwritable bool

	hasSteps, movesWholePath bool
}

// After returns the commands for a plan that has these steps too.
func (c Commands) After(steps []*planned.Step) Commands {
	c.hasSteps = c.hasSteps || len(steps) > 0
	c.movesWholePath = c.movesWholePath || slices.ContainsFunc(steps, (*planned.Step).MovesWholePath)
	return c
}

// HasSteps reports whether the plan has anything to apply.
func (c Commands) HasSteps() bool { return c.hasSteps }

// Apply returns advice for the operator: reason as its text, and the command that applies the plan, with flags
// added. For read-only log dirs it has only the text, because the command would fail.
func (c Commands) Apply(reason string, flags ...advice.Word) advice.Step {
	if c.Unwritable {
		return advice.Change(reason)
	}
	step := advice.Repair(c.stoppedPaths(), c.typedFlags().WithFlags(flags)...).WithInstruction(reason)
	step.SeveralBrokers = c.stoppedBrokers() > 1
	return step
}

// ApplyWhole is like Apply, but repairs the whole of each stopped log dir. It is the advice for a run in which the
// operator has selected only some partitions.
func (c Commands) ApplyWhole() advice.Step {
	flags := c.Typed.depthFlag().With(c.Store.SettingFlags()...).With(c.Typed.ReadingFlags...)
	return advice.Repair(slices.Concat(c.stoppedLogDirs(), c.Typed.Digests), flags...).WithInstruction("repair the whole log dir, because this fault is outside the selected partitions (for a preview, leave out --apply --keep-in OUT)")
}

// ApplyAlone returns the repair of one partition with the given answers. It omits the backups and the digests, so that
// they can't contradict the result. The other partitions may need those, and are therefore left out.
func (c Commands) ApplyAlone(partition string, answers advice.Command) advice.Step {
	only := advice.Run().Flag("--partition", partition)
	flags := slices.Concat(advice.Command(c.Store.SettingFlags()), only, c.Typed.ReadingFlags, answers)
	return advice.Repair(c.stoppedLogDirs(), flags...)
}

// SeePlan returns the step that prints the plan, with more flags.
func (c Commands) SeePlan(more ...advice.Word) advice.Step {
	return advice.Do("to see how to do that, and what other choices you have, run this (it changes nothing)",
		advice.Kafsck("repair").With(c.typedFlags().WithFlags(more)...).Paths(c.stoppedPaths()...))
}

// Status returns the command that says whether the brokers may start, with more flags.
func (c Commands) Status(more ...advice.Word) advice.Step {
	o := &c.Typed
	selection := o.SelectionFlags
	// If the plan moves a whole directory away, the flags that select partitions are dropped. They might match
	// nothing afterwards, which is an error.
	if c.movesWholePath {
		selection = nil
	}
	flags := slices.Concat(advice.Command(c.Store.SettingFlags()), selection, o.ReadingFlags)
	// Some replicas can only be shown to be complete by a comparison, so status needs the --from copies too.
	if len(c.Report.Unproven) > 0 {
		for _, dir := range o.From {
			flags = flags.Args("--from").Paths(dir)
		}
	}
	flags = flags.WithFlags(more)
	return advice.Do("check whether it is safe to start the broker", advice.Kafsck("status").With(flags...).Paths(c.Store.GivenPaths()...).Paths(o.Digests...))
}

// AcceptDeletion returns the step with which the operator says that some partitions were deleted on purpose.
func (c Commands) AcceptDeletion(partitions []string) advice.Step {
	return c.Status(ForPartitions("--accept-deletion", partitions)...).WithInstruction("if the partitions were deleted or reassigned on purpose, say so")
}

// ForPartitions repeats a flag for each partition, or gives it "*" if there are too many to name.
func ForPartitions(flag string, partitions []string) (flags advice.Command) {
	if len(partitions) > triage.MostNamed {
		partitions = []string{"*"}
	}
	return ForEach(flag, partitions)
}

// ForEach repeats a flag for each partition.
func ForEach(flag string, partitions []string) (flags advice.Command) {
	for _, name := range partitions {
		flags = append(flags, advice.Run().Flag(flag, name)...)
	}
	return flags
}

// StatusWithConfig returns the step that runs status again with --config. If the user has already given a
// configuration, it is for other log dirs. The step then says so and has no command, which would only repeat this run.
func (c Commands) StatusWithConfig(reason string) advice.Step {
	if c.Store.ConfigPath() != "" {
		return advice.Do(reason + "; the log.dirs of the one that you gave don't include this log dir")
	}
	return c.Status(advice.Run("--config", "server.properties")...).WithInstruction(reason)
}

// WithAllLogDirs returns the step that checks the disks of a broker that weren't given.
func (c Commands) WithAllLogDirs() advice.Step {
	if c.Store.ConfigPath() != "" { // the paths that the operator gave stand in for those in it
		return advice.Do("check again with all log dirs of the broker. If a disk is gone for good, first take it out of log.dirs in " + c.Store.ConfigPath())
	}
	return advice.Do("check again with the broker's configuration, which lists all its log dirs",
		c.WithTypedFlags(advice.Kafsck("status", "--config", "server.properties")))
}

// WithOtherLogDirs returns the step that checks again with the log dirs of stopped nodes, or with their digests.
// beginning is the start of the instruction, such as its condition.
func (c Commands) WithOtherLogDirs(beginning string) advice.Step {
	fetch, digest := advice.FetchDigestOfMachine()
	// Stopped nodes have no quorum and no leaders, so the files that describe those don't apply.
	status := c.Status().Commands[0].WithoutFlag("--quorum").WithoutFlag("--leaders").With(digest)
	return advice.Do(beginning+" add their log dirs to kafsck status. If they are on other machines, fetch a summary file (a digest) from each",
		append(fetch, status)...)
}

// WithTypedFlags adds the flags that the user gave to this run about settings and about how to read the paths.
// The suggested status, repair or recovery command then sees the same as this run.
func (c Commands) WithTypedFlags(command advice.Command) advice.Command {
	return command.WithDefaults(slices.Concat(c.Store.SettingFlags(), c.Typed.ReadingFlags))
}

// typedFlags returns the flags with which another run makes the same plan. They include --quick and the flags that
// supply the broker's settings (--config, --metadata and --kafka-version), if the operator gave them.
func (c Commands) typedFlags() advice.Command {
	o := &c.Typed
	return slices.Concat(o.depthFlag(), advice.Command(c.Store.SettingFlags()), o.SelectionFlags, o.ReadingFlags, o.DecisionFlags)
}

// depthFlag returns --quick if this run has that flag, for use in a suggested command.
func (t *Typed) depthFlag() advice.Command {
	if t.Quick {
		return advice.Run("--quick")
	}
	return nil
}

// stoppedBrokers counts the known node ids of the log dirs on which no broker is running.
func (c Commands) stoppedBrokers() int {
	var nodes []int32
	for _, d := range c.Store.Dirs() {
		// The locks are only queried again if the check found a running broker, because this function is called for
		// every suggested command.
		running := c.Report.BrokerRunning && d.Locked()
		if node := d.Node(); node >= 0 && !running && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	return len(nodes)
}

// stoppedPaths returns the paths that the operator gave, including the digests, except those on which a broker is
// running. A path may be a log dir, a partition or a file.
func (c Commands) stoppedPaths() []string {
	paths := c.Store.GivenPaths()
	if c.Report.BrokerRunning { // leave out its log dirs, because a repair locks all that it gets
		paths = nil
		for _, t := range c.Store.AllTargets() {
			if !t.EnclosingLogDir().Locked() {
				paths = append(paths, t.Path)
			}
		}
	}
	return slices.Concat(paths, c.Typed.Digests)
}

// stoppedLogDirs returns the log dirs on which no broker is running, even if the operator gave only a path inside them.
func (c Commands) stoppedLogDirs() (paths []string) {
	for _, d := range c.Store.Dirs() {
		if !d.Locked() {
			paths = append(paths, d.Path)
		}
	}
	return paths
}
