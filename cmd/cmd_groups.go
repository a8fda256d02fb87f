package cmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/groupsview"
)

func newGroupsCommand(global *globalOptions) *cobra.Command {
	var o groups.Options
	return command{
		use:        "groups [flags] PATH...",
		short:      "Show consumer groups, their members and committed offsets",
		suggestFor: []string{"offsets", "lag", "consumers", "consumer-groups"},
		long: `Print consumer groups with their members and committed offsets, as they were at
the end of the logs. kafsck replays __consumer_offsets and __share_group_state.
A PATH is a log dir, a partition directory of one of these topics, or a .log in
it.

Each group is stored in one partition, and a broker has only some of the
partitions, so pass the log dirs of several brokers. If kafsck finds two
replicas of a partition, it reads the one that is further ahead, or else the
one with less damage. If a partition that a group consumes is in these log dirs
too, kafsck shows its start and end offsets, the lag, and whether the committed
offset is out of range.

If somebody reset a group by mistake, you can undo it. Find the last good moment
with --history. Then export the offsets of that moment with --at TIME --format
csv, and pass the file to kafka-consumer-groups.sh with --reset-offsets
--from-file. Compaction removes old commits, so do this soon, or copy the log
dir first.`,
		examples: `
  kafsck groups /var/lib/kafka/data
  kafsck groups --group 'readers*' --format json __consumer_offsets-12
  kafsck groups --history readers /var/lib/kafka/data
  kafsck groups --group readers --at 2026-12-17T09:30:00Z --format csv \
        /var/lib/kafka/data
  kafsck groups --at 100200 __consumer_offsets-12`,
		formats: []ui.Format{ui.CSV}, onlyPrints: true,
		paths: pathRules{archives: true, extensions: logExtensions}, shared: withRate | withSettings,
		needs: replays(topics.ConsumerOffsets, topics.ShareGroupState),
		flags: func(f *flagSet) {
			f.moment(&o.At, "at", "show the groups at this `MOMENT`: a time or, if PATH is one partition, the last offset to replay")
			f.names(&o.Groups, "group", "only the group with this `NAME`; if there is none, NAME is used as a pattern; may be repeated")
			f.name(&o.History, "history", "list all commits of `GROUP` that are still in the log, by time")
		},
		check: func(r *request) error {
			if o.History != "" && (o.Groups != nil || r.format == ui.CSV) {
				return errors.New("--history lists the commits of one group over time, so it can't be combined with --group or --format csv")
			}
			r.ConfigDirs = r.Config != "" // a group and its topic may be on different disks of the broker
			return nil
		},
		run: func(ctx context.Context, s *store.Store, p *ui.Printer) error {
			result, err := groups.Load(ctx, s, o, topiclog.Assessed(assess.In(s), p.Finding))
			p.ReportIfError(err) // the groups that were read are still printed
			if ctx.Err() == nil {
				groupsview.Groups(p, result, &o)
			}
			return nil
		},
	}.build(global)
}
