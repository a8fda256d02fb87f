package cmd

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/inspect/bundle"
	"github.com/kafsck/kafsck/internal/segments/triage"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/sanityview"
	"github.com/kafsck/kafsck/sanity"
)

type sanityFlags struct {
	rules     triage.Rules // which findings are shown, and which make the check fail
	depth     sanity.Depth
	baselines []string
	stdin     io.Reader // for the baseline "-"
	notes     bool
	notesFlag string   // the running command's flag that sets notes
	premises  []string // what the flags tell the check to assume
}

func sanityDefaults() *sanityFlags {
	return &sanityFlags{rules: triage.Rules{FailOn: finding.Error}, notesFlag: "--notes"}
}

func newSanityCheckCommand(global *globalOptions) *cobra.Command {
	o := sanityDefaults()
	return command{
		use:        "sanity-check [flags] PATH...",
		suggestFor: []string{"check", "fsck", "verify", "scan"},
		short:      "Find all damage in logs, indexes, snapshots and checkpoints",
		long: `Check a broker's files, and report all damage, not only the first problem. This
command writes nothing.

A PATH is a file of a partition, a partition directory, a log dir, or an archive
of these. kafsck reads each log once, and compares the indexes, producer
snapshots and checkpoints with it. If you interrupt the check, it still prints a
summary of what it has checked so far.

Besides text, table and json, --format takes junit (one test suite for each
partition), sarif (for code scanning), github (annotations in a GitHub Actions
workflow) and html (a one-page report to share).

Before an upgrade or a downgrade, name the Kafka release with --kafka-version.
kafsck then also reports what that release can't read, and describes how that
release reacts to each problem.`,
		examples: `
  kafsck sanity-check /var/lib/kafka/data
  kafsck sanity-check --topic 'orders*' --newest 2 /var/lib/kafka/data
  kafsck sanity-check --format junit testdata > kafsck.xml
  kafsck sanity-check --kafka-version 2.8 /var/lib/kafka/data
  kafsck sanity-check -f json orders-0 | jq 'select(.severity == "error")'
  kafsck sanity-check --format json testdata > known.ndjson
  kafsck sanity-check --baseline known.ndjson testdata`,
		formats: []ui.Format{ui.JUnit, ui.SARIF, ui.GitHub, ui.HTML},
		paths: pathRules{
			archives:         true,
			noTextLog:        true,
			skipsForeign:     true, // leave out files that aren't Kafka's, such as a README
			replays:          true, // the check always needs the cluster's metadata
			small:            true, // also take the small files of a log dir, such as checkpoints
			runsIfNoneOpened: true, // run even if no PATH could be opened
			extensions:       allExtensions,
		},
		shared: withSelection | withSettings | withPolicy | withRelease | withUser,
		flags: func(f *flagSet) {
			f.parsedChoice(&o.depth, "depth", "check the logs to this `DEPTH`: headers (fastest), checksums, or records (decodes every record)", sanity.ParseDepth, "headers", "checksums", "records").shows("records")
			f.parsedChoice(&o.rules.FailOn, "fail-on", "exit with 3 if a finding has at least this `SEVERITY`: error, warning or note (info in JSON)", parseSeverity, "error", "warning", "note").shows("error")
			f.codes(&o.rules.Only, "only", "report only the findings with these `CODE,...`")
			f.codes(&o.rules.Ignore, "ignore", "don't report the findings with these `CODE,...`")
			f.paths(&o.baselines, "baseline", "don't fail because of findings that are already in `FILE`, the JSON output of an earlier run", "ndjson", "json")
			f.bool(&o.notes, "notes", "show all details, even notes and known findings")
		},
		check: func(r *request) error {
			r.Scope = (&sanity.Options{Depth: o.depth}).Scope() // the kinds of files that the check must read
			o.stdin = r.Stdin
			o.premises = premisesOf(r)
			return nil
		},
		total: allBytes, // for the progress bar
		run:   func(ctx context.Context, s *store.Store, p *ui.Printer) error { return runSanityCheck(ctx, s, p, o) },
		// If the PATH is a bundle from kafsck report, show the findings that it contains instead of checking files.
		bundle: func(ctx context.Context, b *bundle.Opened, p *ui.Printer) error {
			return o.show(ctx, nil, p, func(view *sanityview.View) (triage.Result, error) {
				return o.rules.Apply(ctx, func(emit triage.Emit) (sanity.Summary, error) { return b.Findings(emit) }, view.Finding)
			})
		},
	}.build(global)
}

func runSanityCheck(ctx context.Context, s *store.Store, p *ui.Printer, o *sanityFlags) error {
	return o.show(ctx, s, p, func(view *sanityview.View) (triage.Result, error) {
		return o.rules.Check(ctx, s, sanity.Options{Depth: o.depth, Done: view.Unit}, view.Finding)
	})
}

// show loads the baselines, runs check, and prints its findings and its verdict. s is nil for a bundle.
func (o *sanityFlags) show(ctx context.Context, s *store.Store, p *ui.Printer, check func(*sanityview.View) (triage.Result, error)) (err error) {
	if o.rules.Baseline, err = triage.OpenBaseline(ctx, o.baselines, o.stdin); err != nil {
		return err
	}
	view := sanityview.New(p, s, &o.rules, o.notes)
	view.NotesFlag = o.notesFlag
	if s != nil { // the findings of a bundle were made under other flags
		view.Premises = o.premises
	}
	result, err := check(view)
	if err == nil {
		view.End(result)
	}
	return err
}

// premisesOf names the values of the flags that would leave no trace in the output for healthy files.
func premisesOf(r *request) (premises []string) {
	if r.changed("kafka-version") {
		premises = append(premises, "Kafka "+r.Version.Name())
	}
	switch r.TopicFlags.Policy {
	case evidence.PolicyDelete:
		premises = append(premises, "cleanup.policy=delete")
	case evidence.PolicyCompact:
		premises = append(premises, "cleanup.policy=compact")
	}
	if r.User != nil {
		premises = append(premises, "a broker that runs as user "+text.Int(int64(r.User.UID)))
	}
	return premises
}

// parseSeverity accepts the word that the text output prints for a severity, and the one in JSON.
func parseSeverity(word string) (finding.Severity, error) {
	if word == "note" {
		return finding.Info, nil
	}
	severity, _, err := oneOf([]finding.Severity{finding.Error, finding.Warning, finding.Info})(word)
	return severity, err
}

// codes declares a list of finding codes.
func (f *flagSet) codes(to *[]finding.Code, name, usage string) {
	f.list(to, name, usage, "choices", atCommas, withoutNote(parseCode)).completes(completeCode)
}
