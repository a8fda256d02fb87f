package cmd

import (
	"context"
	"errors"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/inspect/bundle"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/reportview"
)

func newReportCommand(global *globalOptions) *cobra.Command {
	o := bundle.Options{MaxBatches: bundle.DefaultMaxBatches}
	var out string
	return command{
		use:        "report [flags] PATH --out FILE.tar.gz",
		short:      "Make a support bundle to share, without record keys and values",
		suggestFor: []string{"bundle", "support"},
		long: `Make a support bundle of a file, a partition or a log dir. It has the list of
files, the headers of all batches, the findings of sanity-check, a prediction of
the next broker startup, indexes, producer snapshots and checkpoints. It has no
record keys, values, headers or checksums. manifest.json, the first file in it,
describes each file and lists what was left out: read it before you share the
bundle. status, sanity-check and recovery accept the bundle as their PATH.

--records adds the lengths and SHA-256 hashes of each record's key and value.
Somebody who guesses a value can then check whether it is there.

Paths and checkpoints contain topic names. --redact-names replaces them, and the
names of unknown files, by hashes that differ in each bundle.

FILE must not exist, and must not be in a log dir. It appears when it is complete,
even if kafsck found damage (exit 3) or couldn't read a part (exit 1).`,
		examples: `
  kafsck report orders-3 --out report.tar.gz
  kafsck report --topic 'orders*' --newest 2 --redact-names \
        /var/lib/kafka/data --out /tmp/report.tar.gz
  tar -xzOf report.tar.gz kafsck-report/manifest.json
  kafsck sanity-check report.tar.gz`,
		paths:  pathRules{one: true, archives: true, extensions: logExtensions},
		shared: withSelection | withSettings,
		flags: func(f *flagSet) {
			f.path(&out, "out", "write the bundle to this new `FILE`", "gz", "tgz")
			f.bool(&o.Records, "records", "add the lengths and SHA-256 hashes of each record's key and value")
			f.bool(&o.RedactNames, "redact-names", "replace the names of topics and unknown files by hashes")
			f.number(&o.MaxBatches, "max-batches", "include the headers of the first `N` batches of each log, and of damaged batches; 0 means all")
		},
		check: func(*request) error {
			if out == "" {
				return errors.New("report needs --out FILE.tar.gz")
			}
			return nil
		},
		// The progress bar counts each log twice, because it is read for its headers and to check it.
		total: func(s *store.Store) int64 { return 2 * allBytes(s) },
		run: func(ctx context.Context, s *store.Store, p *ui.Printer) error {
			o.Tool = bundle.Tool{Go: runtime.Version(), OS: runtime.GOOS, Arch: runtime.GOARCH}
			o.Tool.Version, o.Tool.Commit, _ = versionInfo()
			result, err := bundle.Write(ctx, s, out, o)
			if err == nil {
				reportview.Report(p, out, result)
			}
			return err
		},
	}.build(global)
}
