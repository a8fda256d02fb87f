package cmd

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/inspect/scrub"
	"github.com/kafsck/kafsck/internal/outage/facts/remote"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/scrubview"
)

func newScrubCommand(global *globalOptions) *cobra.Command {
	o := scrub.Options{Every: 28 * 24 * time.Hour}
	var digest string
	return command{
		use:   "scrub [flags] --state DIR LOGDIR...",
		short: "Verify some logs and indexes each day, while the broker runs",
		long: `Verify what a broker has written since the last run, and a share of its older
logs, so that each segment is verified once in the period --every. Run this
every day, to find damage while other replicas still have an intact copy. The
broker can keep running. scrub also checks the .index, .timeindex and .txnindex
of each closed segment, as sanity-check does. "kafsck rebuild-index" fixes an
error in one of them.

The first run only reads a day's share, and a run after a long pause doesn't
catch up at once. With --bytes or --for, a run reads all that is due until it
reaches that limit, and prefers the data that the broker will keep longest. If a
run is killed, the next one continues where it stopped.
Each run first checks the damaged segments again, and keeps reporting them until
they are intact or deleted. To make progress, a run may exceed --bytes and --for
by one damaged segment, one segment that has grown, and one that is due.

DIR must not be inside a log dir. It holds the scrub's progress, metrics for the
Prometheus node exporter (kafsck.prom), and a digest (digest.kfd), which is a
small file that describes the logs. Pass the digests of all brokers to "kafsck
compare" to find replicas that differ.

--digest is for an outage, and needs no --state. It reads all log dirs of a
stopped broker, and writes a digest that also lists the intact offsets of each
segment. On other machines, "kafsck status" and "kafsck repair" accept that file
in place of these log dirs.`,
		examples: `
  kafsck scrub --state /tmp/kafsck /var/lib/kafka/data
  kafsck scrub --state /tmp/kafsck --for 30m --rate-limit 50MB/s \
        /var/lib/kafka/data
  kafsck scrub --digest broker-1.kfd /var/lib/kafka/data`,
		paths:  pathRules{archives: true, noTextLog: true},
		shared: withRate | withSettings | withPolicy,
		flags: func(f *flagSet) {
			f.path(&o.State, "state", "keep the scrub's state in `DIR`, outside of the log dirs")
			f.period(&o.Every, "every", "verify each segment again within `PERIOD`")
			f.size(&o.Bytes, "bytes", "read at most `BYTES`, as in 200GB, but at least one segment").between(1, math.MaxInt64)
			f.period(&o.For, "for", "start no new segment after `PERIOD`, as in 30m")
			f.path(&digest, "digest", "write a digest of a stopped broker to `FILE` instead of scrubbing, for use by status and repair on other machines", "kfd")
		},
		check: func(r *request) error {
			// A digest must cover the whole broker, so also open the other log dirs in its server.properties.
			r.ConfigDirs = digest != ""
			switch {
			case digest != "" && slices.ContainsFunc([]string{"state", "every", "bytes", "for"}, r.changed):
				return errors.New("--digest always reads all logs and saves no progress, so leave out --state, --every, --bytes and --for")
			case digest == "" && o.State == "":
				return errors.New("scrub needs --state DIR, a directory outside the log dirs in which it saves its progress between runs")
			}
			return nil
		},
		total: func(s *store.Store) int64 { // the bytes to read, for the progress bar
			if digest != "" {
				return 2 * allBytes(s) // once for the checksums, and once for the check that repair needs
			}
			return o.Bytes
		},
		run: func(ctx context.Context, s *store.Store, p *ui.Printer) error {
			if digest != "" {
				written, err := remote.Write(ctx, s, digest, p.ReportIfError)
				if err == nil {
					scrubview.Digest(p, written)
				}
				return err
			}
			o.ReportIfError = p.ReportIfError
			o.Verified = func(v *scrub.Verified) error { return scrubview.Scrubbed(p, v) }
			o.Findings = func(found []finding.Finding) error {
				p.Findings(found...)
				return p.Err()
			}
			summary, err := scrub.Run(ctx, s, o)
			interrupted := ctx.Err() != nil
			// An interrupted run still shows what it has verified.
			if err != nil && (summary == nil || !interrupted) {
				return err
			}
			scrubview.Scrub(p, s, summary)
			return nil
		},
	}.build(global)
}
