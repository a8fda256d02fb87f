package cmd

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/inspect/usage"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/usageview"
)

func newUsageCommand(global *globalOptions) *cobra.Command {
	var retention time.Duration // 0 without --retention
	var need int64              // bytes to free; 0 without --free
	var all bool
	var typedFlags advice.Command // for the same command with --all
	return command{
		use:        "usage [flags] PATH...",
		suggestFor: []string{"du", "df", "size", "space"},
		short:      "Report what fills the disk, why, and what you can delete",
		long: `Report how much disk space each topic uses, largest first, and why the data is
still there: its retention hasn't expired, a record has a timestamp in the
future, the log cleaner hasn't run yet, and so on. PATH is a log dir or a
partition directory. The report also shows the compression codecs at the start
of each log, the size of the disk and its free space. This command reads very
little, so it takes only seconds on terabytes.

A topic without its own retention uses the broker's setting, which isn't stored
in the log dir, so pass it with --config or --retention. With ZooKeeper, the
retention of a topic stays unknown.

--free prints commands that free disk space without breaking a partition. kafsck
itself deletes nothing. It lists unneeded files first, and then segments that
retention is about to delete. If that isn't enough, --all adds the oldest closed
segments, beginning with those that every group has read. These commands lose
records, so they are commented out, and a warning names the records and groups.`,
		examples: `
  kafsck usage /var/lib/kafka/data
  kafsck usage --retention 7d -f json /var/lib/kafka/data \
        | jq 'select(.type == "usage-topic")'
  kafsck usage --free 1kB --retention 7d /var/lib/kafka/data`,
		// A PATH may be an archive, and unrelated files such as a README are skipped. replays saves a separate
		// read of the metadata log, because this command replays it anyway.
		paths:  pathRules{archives: true, skipsForeign: true, replays: true},
		shared: withSettings | withPartitions | withAllowNewer,
		flags: func(f *flagSet) {
			f.period(&retention, "retention", "the retention `PERIOD` of topics that have no retention setting of their own, as in 7d")
			f.size(&need, "free", "propose how to free `BYTES`, as in 50GB").between(1, math.MaxInt64)
			f.bool(&all, "all", "with --free, also list the commands that may lose records")
		},
		check: func(r *request) error {
			if all && need == 0 {
				return errors.New("--all needs --free")
			}
			r.ConfigDirs = r.Config != "" && need > 0 // the groups and the metadata may be on another disk
			typedFlags = r.retyped(onlyFlags("free", "retention", "topic", "partition"))
			r.NoLooseFolders = true // skip folders of segments that no broker uses as a partition
			if retention == typed.Forever {
				retention = -1 // Kafka's value for no limit
			}
			if retention != 0 {
				r.TopicFlags.BrokerRetention = &retention
			}
			return nil
		},
		run: func(ctx context.Context, s *store.Store, p *ui.Printer) error {
			if need > 0 && p.FromArchive { // a PATH is an archive
				return errors.New("--free proposes to delete files, and these are in an archive: run it on the broker's disk")
			}
			// --free writes nothing itself, but its script deletes files, so refuse a cluster that is newer than kafsck.
			if err := s.MayWrite(); err != nil && need > 0 {
				return err
			}
			report, err := usage.Scan(ctx, s, usage.Options{Now: s.Now(), Propose: need > 0, LastResorts: all})
			nothingRead := err != nil && report.Bytes == 0
			if ctx.Err() != nil || nothingRead {
				return err
			}
			p.ReportIfError(err) // go on with what could be read
			list, freed, err := report.Free(need)
			if err == nil {
				usageview.Print(p, usageview.Usage{
					Report: report, Need: need, All: all, Freed: freed, Proposals: list,
					Configured:    s.Properties() != nil || retention != 0,
					Typed:         advice.Kafsck("usage").With(typedFlags...).With(s.SettingFlags()...).Paths(s.GivenPaths()...),
					WithAll:       advice.Kafsck("usage").With(typedFlags...).Args("--all").With(s.SettingFlags()...).Paths(s.GivenPaths()...),
					ConfigPath:    s.ConfigPath(),
					ForeignConfig: slices.ContainsFunc(s.Dirs(), func(d *logdir.Dir) bool { return s.Misfit(d) != "" }),
				})
			}
			return err
		},
	}.build(global)
}
