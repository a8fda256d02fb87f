package cmd

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/finding"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/broker/kafkaversion"
	"github.com/kafsck/kafsck/internal/finding/triage"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/sanity"
)

const sanityCheckLong = `Check a broker's files. The check continues after each fault.

A PATH is a file of a partition, a partition directory, or a whole log dir. kafsck
reads each log once, and compares its indexes, producer snapshots and checkpoints
with it. This command writes nothing.

Besides text, table and json, the formats are junit (one test suite for each
partition), sarif (for code scanning), github (annotations of a workflow) and html
(a report on one page, to share).

--kafka-version also reports what that release can't read, and describes how it
handles the rest. If you interrupt the check, it still prints a summary of what it
has checked.`

const sanityCheckExamples = `  kafsck sanity-check /var/lib/kafka/data
  kafsck sanity-check --format json orders-0 | jq 'select(.severity == "error")'
  kafsck sanity-check --topic 'orders*' --newest 2 --rate-limit 100MB/s /var/lib/kafka/data
  kafsck sanity-check --kafka-version 2.8 /var/lib/kafka/data
  kafsck sanity-check --format json testdata > known.ndjson
  kafsck sanity-check --baseline known.ndjson --format junit testdata > kafsck.xml`

// sanityFlags are the flags of sanity-check as they were given.
type sanityFlags struct {
	depth, failOn, policy, version string
	only, ignore                   []string
	baseline                       string
	notes                          bool
	metadata                       metadataFlag
	selection
}

var sanityDefaults = sanityFlags{depth: "records", failOn: "error", policy: "auto"}

func newSanityCheckCommand(global *globalOptions) *cobra.Command {
	flags := sanityDefaults
	cmd := &cobra.Command{
		Use:        "sanity-check [flags] PATH...",
		SuggestFor: []string{"check", "fsck", "verify", "scan"},
		Short:      "Find all damage in logs, indexes, snapshots and checkpoints",
		Long:       sanityCheckLong + "\n\nExamples:\n" + sanityCheckExamples + "\n" + exitStatusHelp,
		Args:       somePaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			return runSanityCheck(cmd.Context(), global, &flags, args)
		},
	}
	f := cmd.Flags()
	f.StringVar(&flags.depth, "depth", flags.depth, "check down to this `DEPTH`: headers, checksums or records")
	f.StringVar(&flags.failOn, "fail-on", flags.failOn, "exit 3 if a finding has at least this `SEVERITY`: error, warning or info")
	f.StringSliceVar(&flags.only, "only", nil, "report only these `CODE,...`")
	f.StringSliceVar(&flags.ignore, "ignore", nil, "don't report these `CODE,...`")
	f.StringVar(&flags.baseline, "baseline", "", "ignore findings for the exit code if they are in `FILE`, the JSON output of an earlier run")
	f.StringVar(&flags.policy, "cleanup-policy", flags.policy, "the topics' cleanup `POLICY`: auto, delete or compact")
	f.BoolVar(&flags.notes, "notes", false, "list all notes, not only their number for each code")
	f.StringVar(&flags.version, "kafka-version", "", "the `VERSION` of the broker that will read the files: also report what it can't read")
	flags.metadata.addFlag(f)
	flags.selection.addFlags(f)
	return cmd
}

// runSanityCheck checks the paths, renders the findings, and turns the verdict into
// an exit code.
func runSanityCheck(ctx context.Context, global *globalOptions, flags *sanityFlags, args []string) error {
	rules, err := flags.rules()
	if err != nil {
		return err
	}
	options, err := flags.options(ctx, global, args)
	if err != nil {
		return err
	}
	if err := checkSanityFormat(global.format); err != nil {
		return err
	}
	if options.Clusters, err = flags.metadata.load(ctx); err != nil {
		return err
	}
	global.noteEmpty(args, &options.Filter)
	bar, err := global.startProgress(func() int64 { return totalBytes(args, options.Filter) })
	if err != nil {
		return err
	}
	defer bar.finish()
	run := &sanityRun{rules: rules, bar: bar}
	run.render = newSanityRenderer(global, &rules, &run.tally, args, flags.notes)
	var targets []*logdir.Target
	for _, path := range args {
		t, err := logdir.Open(path)
		if err == nil {
			targets = append(targets, t)
			continue
		}
		complain(global.streams.Err, err)
		if err := run.unopened(path, err); err != nil {
			return err
		}
	}
	options.Done = run.unit
	check := func() (sanity.Summary, error) { return sanity.Check(ctx, targets, options, run.finding) }
	if global.bundle != nil {
		check = func() (sanity.Summary, error) { return findingsOfBundle(global.bundle, run) }
	}
	summary, err := check()
	if err != nil && ctx.Err() == nil {
		return err
	}
	exit := exitFor(run.tally.Unchecked > 0, run.tally.Failing > 0)
	if ctx.Err() != nil {
		exit = exitInterrupted
	}
	bar.finish()
	shown := &run.shown
	summary.Errors, summary.Warnings, summary.Infos, summary.Unchecked = shown.Errors, shown.Warnings, shown.Infos, run.tally.Unchecked
	if err := run.render.end(ctx, &summary, exit); err != nil {
		return err
	}
	return exitWith(exit)
}

// sanityRun receives the results of a check.
type sanityRun struct {
	rules  triage.Rules
	tally  triage.Tally
	shown  sanity.Summary
	render sanityRenderer
	bar    *progress
}

func (r *sanityRun) finding(f *finding.Finding) error {
	v := r.rules.Judge(f)
	r.tally.Add(v)
	if !v.Shown {
		return nil
	}
	if f.Severity > finding.Info {
		r.bar.found()
	}
	r.shown.Count(f)
	return r.render.finding(f)
}

func (r *sanityRun) unit(u sanity.Unit) error { return r.render.unit(&u) }

// unopened turns a path that could not be opened into a finding, for readers who
// don't see stderr.
func (r *sanityRun) unopened(path string, cause error) error {
	code := finding.IOError
	if errors.Is(cause, logdir.ErrNotKafka) {
		code = finding.Unsupported
	}
	f := finding.At(code, path)
	f.Message = cause.Error()
	if err := r.finding(&f); err != nil {
		return err
	}
	return r.unit(sanity.Unit{Path: path, FirstOffset: -1, LastOffset: -1})
}

// rules returns which findings matter, according to the flags.
func (s *sanityFlags) rules() (rules triage.Rules, err error) {
	if rules.Only, err = parseCodes("only", s.only); err != nil {
		return rules, err
	}
	if rules.Ignore, err = parseCodes("ignore", s.ignore); err != nil {
		return rules, err
	}
	if rules.FailOn, err = finding.ParseSeverity(s.failOn); err != nil {
		return rules, usageErrorf("--fail-on: %v", err)
	}
	if s.baseline == "" {
		return rules, nil
	}
	f, err := os.Open(s.baseline)
	if err != nil {
		return rules, fmt.Errorf("baseline: %w", err)
	}
	defer f.Close()
	if rules.Baseline, err = triage.ReadBaseline(f); err != nil {
		return rules, fmt.Errorf("baseline %s: %w", s.baseline, err)
	}
	return rules, nil
}

// options returns the options of the check itself.
func (s *sanityFlags) options(ctx context.Context, global *globalOptions, paths []string) (o sanity.Options, err error) {
	if o.Depth, err = sanity.ParseDepth(s.depth); err != nil {
		return o, usageErrorf("--depth: %v", err)
	}
	if o.CleanupPolicy, err = evidence.ParsePolicy(s.policy); err != nil {
		return o, usageErrorf("--cleanup-policy: %v", err)
	}
	if s.version != "" {
		if o.KafkaVersion, err = kafkaversion.Parse(s.version); err != nil {
			return o, usageErrorf("--kafka-version: %v", err)
		}
	}
	if o.Reading, err = s.selection.reading(ctx); err != nil {
		return o, err
	}
	o.Workers, o.Apart = global.workers, global.found
	o.Filter, err = s.selection.filter(paths)
	return o, err
}
