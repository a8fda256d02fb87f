package cmd

import (
	"errors"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/segments/dump"
	"github.com/kafsck/kafsck/internal/ui"
)

// globalOptions are the flags that all commands have.
type globalOptions struct {
	streams  Streams
	printing ui.Options
	workers  int64
	commands []command
}

// maxWorkers limits the memory reserved for workers before they start.
const maxWorkers = 1024

func (g *globalOptions) declare(f *flagSet) {
	o := &g.printing
	o.Format, o.Color, o.Progress, g.workers = ui.Text, ui.Auto, ui.Auto, int64(min(runtime.GOMAXPROCS(0), maxWorkers))
	const pflagType = "choice"
	f.one(&o.Format, "format,f", "output `FORMAT`: text, table or json; some commands have more, and json is one object per line", pflagType,
		withoutNote(parseFormat)).
		shows(string(o.Format)).completes(g.completeFormat)
	f.choice(&o.Color, "color", "use colours `WHEN`: auto, always or never (auto follows NO_COLOR)", ui.Auto, ui.Always, ui.Never)
	f.choice(&o.Progress, "progress", "show a progress bar on stderr `WHEN`: auto, always or never", ui.Auto, ui.Always, ui.Never)
	// The default is shown as "all cores", because help and man pages must not depend on the machine that prints them.
	f.number(&g.workers, "workers", "use `N` cores").between(1, maxWorkers).shows("all cores")
	f.bool(&o.Quiet, "quiet,q", "print no notes and no progress, only data and errors")
	f.declareCommonGuesses() // other spellings that users are likely to try, such as --json and --no-color
}

// parseFormat accepts any value, because each command checks it. Case only matters in a format
// string of dump.
func parseFormat(s string) (ui.Format, error) {
	if dump.IsTemplate(s) {
		return ui.Format(s), nil
	}
	return ui.Format(strings.ToLower(s)), nil
}

// declarationOf returns the command from which built was made. Cobra's own commands have only the common formats.
func (g *globalOptions) declarationOf(built *cobra.Command) command {
	if i := slices.IndexFunc(g.commands, func(c command) bool { return c.use == built.Use }); i >= 0 {
		return g.commands[i]
	}
	return command{formats: commonFormats}
}

func (g *globalOptions) completeFormat(of *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	return words(namesOf(g.declarationOf(of).formats))(of, args, typed)
}

// describeFormats lists the values of a command's --format for its help.
func (g *globalOptions) describeFormats(of *cobra.Command) []string {
	c := g.declarationOf(of)
	names := namesOf(c.formats)
	if c.otherFormat != nil {
		names = append(names, "a format string")
	}
	return names
}

// NewRootCommand builds the whole command tree for the given streams.
func NewRootCommand(streams Streams) *cobra.Command {
	root := newRoot(streams)
	registerCompletions(root)
	return root
}

// newRoot is NewRootCommand without the completions of flags. An ordinary run leaves them out, because cobra stores
// them in a global map, which keeps the whole command tree in memory.
func newRoot(streams Streams) *cobra.Command {
	global := &globalOptions{streams: streams}
	root := &cobra.Command{
		Use:   "kafsck COMMAND [flags] PATH...",
		Short: "fsck for Kafka: read, check and repair a broker's files, offline",
		Long: `kafsck reads, checks and repairs the files that an Apache Kafka broker keeps on
disk. It needs only the files, and never connects to a broker. The commands that
check or show files never change them.

A PATH is a file of a partition, a partition directory, or a log dir (one of the
broker's log.dirs). Commands that read also accept an archive of these, or - for
standard input.

Examples:
  kafsck dump --tail 10 -f table orders-3    # print the last ten records
  kafsck sanity-check /var/lib/kafka/data    # find all damage in a log dir
  kafsck rebuild-index orders-3              # a dry run; --in-place writes
  kafsck status /var/lib/kafka/data          # is it safe to start the broker?
  kafsck repair /var/lib/kafka/data          # print a plan to repair it
  kafsck index orders-3                      # list and check each index entry
  kafsck lookup --offset 700 orders-3        # find an offset as a broker does
  kafsck salvage orders-3 --records 0-99 --redact \
        --out-dir fixtures                   # make a fixture for tests
` + exitStatusHelp("kafsck"),
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          noCommand,
		RunE: func(cmd *cobra.Command, _ []string) error {
			writeHelp(global, cmd, true)
			return nil
		},
	}
	root.SetIn(streams.In)
	root.SetOut(streams.Out)
	root.SetErr(streams.Err)
	root.SetFlagErrorFunc(flagError)
	root.Version, _, _ = versionInfo()
	root.SetVersionTemplate("kafsck {{.Version}}\n")
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) { writeHelp(global, cmd, asksForSummary(args)) })
	root.SuggestionsMinimumDistance = 2
	global.declare(&flagSet{command: root, set: root.PersistentFlags()})

	root.AddCommand(
		newStatusCommand(global),
		newRecoveryCommand(global),
		newSanityCheckCommand(global),
		newScrubCommand(global),
		newExplainCommand(global),
		newDumpCommand(global),
		newIndexCommand(global),
		newLookupCommand(global),
		newTransactionsCommand(global),
		newGroupsCommand(global),
		newClusterCommand(global),
		newCompareCommand(global),
		newUsageCommand(global),
		newRepairCommand(global),
		newRebuildIndexCommand(global),
		newSalvageCommand(global),
		newRebuildMetadataCommand(global),
		newReportCommand(global),
		newVersionCommand(global),
	)
	strictHelp(root) // makes cobra's own commands, such as help, refuse unknown arguments
	markArgErrorsAsUsage(root)
	return root
}

// markArgErrorsAsUsage makes cobra's own errors about arguments and commands exit with 2,
// for every command.
func markArgErrorsAsUsage(cmd *cobra.Command) {
	if check := cmd.Args; check != nil {
		cmd.Args = func(cmd *cobra.Command, args []string) error {
			err := check(cmd, args)
			var coded *exitError
			if err == nil || errors.As(err, &coded) {
				return err
			}
			return &exitError{outcome: outcome.Misuse, err: err}
		}
	}
	for _, sub := range cmd.Commands() {
		markArgErrorsAsUsage(sub)
	}
}
