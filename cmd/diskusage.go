package cmd

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/advice/shell"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/usage"
)

// usageFlags are the flags of usage as they were given.
type usageFlags struct{ config, retention, free string }

func newUsageCommand(global *globalOptions) *cobra.Command {
	var flags usageFlags
	command := &cobra.Command{
		Use:        "usage [flags] PATH...",
		SuggestFor: []string{"du", "df", "size", "space"},
		Short:      "Report what fills the disk, why, and what you can delete",
		Long: `Report how much disk space each topic uses, largest first, and why the data is
still there: its retention isn't over, a record has a timestamp in the future, the
log cleaner hasn't run yet, and so on. PATH is a log dir or a partition directory.
This command reads little, so it takes only seconds on terabytes.

Topics without their own retention use the broker's, which isn't in the log dir:
give it with --config or --retention.

--free proposes commands that free disk space without breaking a partition. kafsck
itself deletes nothing. It lists files that nobody needs first, then segments that
retention is about to delete. Commands that lose records come last, as comments
with a warning. kafsck never proposes to delete the only copy.

Examples:
  kafsck usage /var/lib/kafka/data
  kafsck usage --retention 7d -f json /var/lib/kafka/data | jq 'select(.type == "usage-topic")'
  kafsck usage --free 1kB --retention 7d /var/lib/kafka/data
` + exitStatusHelp,
		Args: somePaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			return runUsage(cmd.Context(), global, &flags, args)
		},
	}
	f := command.Flags()
	f.StringVar(&flags.config, "config", "", "read the broker's settings from `FILE`, its server.properties")
	f.StringVar(&flags.retention, "retention", "", "the retention `PERIOD` of topics without their own, as in 7d")
	f.StringVar(&flags.free, "free", "", "propose how to free `BYTES`, as in 50GB")
	return command
}

func runUsage(ctx context.Context, global *globalOptions, flags *usageFlags, paths []string) error {
	format, err := global.textTableJSON()
	if err != nil {
		return err
	}
	need, err := parseSizeFlag("free", flags.free)
	if err != nil {
		return err
	}
	options := usage.Options{Now: time.Now(), Propose: need > 0}
	if options.Retention, err = parsePeriodFlag("retention", flags.retention); err != nil {
		return err
	}
	if options.Settings, err = readConfig(flags.config); err != nil {
		return err
	}
	e := newEmitter(global, format)
	defer e.flush()
	var targets []*logdir.Target
	for _, path := range paths {
		t, err := logdir.Open(path)
		if err == nil && t.File != nil {
			err = fmt.Errorf("%s: is a file: usage takes log dirs and partition directories", path)
		}
		if err != nil {
			e.failed(err)
			continue
		}
		targets = append(targets, t)
	}
	if len(targets) == 0 {
		return e.end()
	}
	report, err := usage.Scan(ctx, targets, options)
	if err := e.failedParts(ctx, err); err != nil {
		return err
	}
	summary := usageSummary{Type: "usage-summary", Bytes: report.Bytes, Partitions: len(report.Partitions)}
	show := usageRenderer{e}
	if need == 0 || format == formatJSON { // the commands alone are a script
		show.report(report)
	}
	show.hint(report, flags.config != "")
	if need > 0 {
		list, freed, err := report.Free(need)
		if err != nil {
			return err
		}
		for i := range list {
			if list[i].Command, err = freeCommand(&list[i]); err != nil {
				return err
			}
		}
		if summary.Freed = &freed; freed < need {
			e.code = worseExit(e.code, exitNotFound)
		}
		show.free(list, freed, need)
	}
	summary.Exit = e.code
	if format == formatJSON {
		e.object(&summary)
	}
	return e.end()
}

// usageSummary is the last object of the report in JSON.
type usageSummary struct {
	Type       string `json:"type"`
	Bytes      int64  `json:"bytes"`
	Partitions int    `json:"partitions"`
	Freed      *int64 `json:"freed"`
	Exit       int    `json:"exit"`
}

// readConfig reads the settings in a server.properties file; without a path it
// returns none. Values that come from another file or a variable count as unknown.
func readConfig(path string) (map[string]string, error) {
	if path == "" {
		return nil, nil
	}
	properties, err := statefile.ReadFile(path, statefile.ReadServerProperties)
	if err != nil && statefile.Damage(err) == nil {
		return nil, err
	}
	return properties.Settings, nil
}

// freeCommand returns the command that carries out a proposal, from any directory.
// Files that a running broker uses must be deleted by the broker itself.
func freeCommand(p *usage.Proposal) (string, error) {
	if p.Running {
		offsets := fmt.Sprintf(`{"version":1,"partitions":[{"topic":%q,"partition":%d,"offset":%d}]}`, p.Topic, p.Number, p.Before)
		return "echo " + shell.Word(offsets) + " | kafka-delete-records.sh --bootstrap-server localhost:9092 --offset-json-file /dev/stdin", nil
	}
	if p.Dir != "" {
		path, err := filepath.Abs(p.Dir)
		return "rm -r -- " + shell.Path(path), err
	}
	words := []string{"rm --"}
	for _, file := range p.Files {
		path, err := filepath.Abs(file)
		if err != nil {
			return "", err
		}
		word := shell.Path(path)
		if p.Reason != usage.Deleting {
			// All files of a segment are named after its base offset.
			base, _, _ := strings.Cut(filepath.Base(path), ".")
			word = shell.Path(filepath.Join(filepath.Dir(path), base)) + ".*"
		}
		words = append(words, word)
	}
	return strings.Join(slices.Compact(words), " "), nil
}
