package cmd

import (
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/advice/shell"
	"github.com/kafsck/kafsck/internal/text/similar"
	"github.com/kafsck/kafsck/internal/topics/groups"
)

// formatCSV is the format from which Kafka's tool resets the offsets of groups.
const formatCSV = "csv"

// groupsOptions are the flags of groups.
type groupsOptions struct {
	at, pattern, history string
}

func newGroupsCommand(global *globalOptions) *cobra.Command {
	var o groupsOptions
	command := &cobra.Command{
		Use:   "groups [flags] PATH",
		Short: "Show consumer groups, their members and committed offsets, now or earlier",
		Long: `Print consumer groups with their members and committed offsets, as they were at the
end of the logs. kafsck replays the logs of __consumer_offsets, and in a log dir
also those of __share_group_state. PATH is a log dir, a partition directory, or one
.log of it.

If somebody reset a group by mistake, you can undo it. Find the last good moment
with --history. Then write the offsets of that moment with --at TIME --format csv,
and give the file to Kafka's own tool with --from-file. Compaction removes old
commits, so do it soon, or copy the log dir.

Offsets that an open transaction committed are marked as pending. If records have
only a topic id, kafsck takes the topic's name from the partition.metadata files of
the log dir.

Examples:
  kafsck groups /var/lib/kafka/data
  kafsck groups --group 'readers*' --format json __consumer_offsets-12
  kafsck groups --history readers /var/lib/kafka/data
  kafsck groups --group readers --at 2026-12-17T09:30:00Z --format csv /var/lib/kafka/data
  kafsck groups --at 100200 __consumer_offsets-12
` + exitStatusHelp,
		Args: onePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			options, err := o.build(global)
			if err != nil {
				return err
			}
			return runReplayed(cmd.Context(), global, args[0], options, groups.Load, func(e *emitter, result *groups.Result) int64 {
				o.show(e, result, args[0])
				return result.Skipped
			})
		},
	}
	f := command.Flags()
	f.StringVar(&o.at, "at", "", "show the groups at this `MOMENT`: a time (RFC 3339 or epoch milliseconds) or, if PATH is one partition, the last offset to replay")
	f.StringVar(&o.pattern, "group", "", "only groups whose name matches `GLOB`")
	f.StringVar(&o.history, "history", "", "list all commits of `GROUP` that are still in the log, by time")
	return command
}

func (o *groupsOptions) build(global *globalOptions) (groups.Options, error) {
	options, err := parseMoment(o.at)
	if err != nil {
		return options, err
	}
	if _, err := path.Match(o.pattern, ""); err != nil {
		return options, usageErrorf("--group %q: %v", o.pattern, err)
	}
	if o.history != "" {
		options.Group = &o.history
		if o.pattern != "" || global.format == formatCSV {
			return options, usageErrorf("--history shows one group through time: --group and --format csv are for one moment")
		}
	}
	if _, err := global.textTableJSON(); err != nil && global.format != formatCSV {
		return options, usageErrorf("--format %q: text, table, json or csv", global.format)
	}
	return options, nil
}

// parseMoment reads the value of --at. A number of 12 digits or more is a time.
func parseMoment(value string) (groups.Options, error) {
	o := groups.All
	if value == "" {
		return o, nil
	}
	offset, err := strconv.ParseInt(value, 10, 64)
	switch {
	case err == nil && offset < 0:
		return o, usageErrorf("--at %d: offsets begin at 0", offset)
	case err == nil && len(value) < 12:
		o.Last = offset
		return o, nil
	}
	o.Until, err = parseTimeFlag("at", value, 0)
	return o, err
}

// show shows the groups whose names match the pattern, or the history of one.
func (o *groupsOptions) show(e *emitter, result *groups.Result, where string) {
	if o.history != "" {
		if len(result.History) == 0 {
			o.none(e, result, o.history)
		}
		historyOf(e, result, o.history)
		return
	}
	chosen := result.Groups // there may be many
	if o.pattern != "" {
		chosen = nil
		for _, g := range result.Groups {
			if ok, _ := path.Match(o.pattern, g.Name); ok {
				chosen = append(chosen, g)
			}
		}
	}
	if len(chosen) == 0 && o.pattern != "" {
		o.none(e, result, o.pattern)
	}
	for _, g := range chosen {
		if g.Later > 0 && o.pattern != "" {
			e.note("%s: %s have only newer commits: compaction removed the older ones, or there were none", quoted(g.Name), counted(int64(g.Later), "partition"))
		}
	}
	switch e.format {
	case formatJSON:
		groupsJSON(e, result, chosen)
	case formatTable:
		e.table(groupColumns, groupRows(chosen))
	case formatCSV:
		groupsCSV(e, chosen, o.pattern != "")
	default:
		groupsText(e, chosen)
		if o.at != "" && len(chosen) == 1 {
			group := shell.Flag("--group", chosen[0].Name)
			e.line("\nnext: stop its consumers, and set the group back to these offsets:")
			e.line("  kafsck groups %s --at %s --format csv %s > offsets.csv", group, o.at, shell.Path(where))
			e.line("  kafka-consumer-groups.sh --bootstrap-server HOST:PORT %s --reset-offsets --from-file offsets.csv --execute", group)
		}
	}
}

// none reports that there is no such group, and suggests a similar name.
func (o *groupsOptions) none(e *emitter, result *groups.Result, name string) {
	names := make([]string, 0, len(result.Groups))
	for _, g := range result.Groups {
		names = append(names, g.Name)
	}
	err := fmt.Errorf("no group %q%s", name, similar.Question(similar.To(name, names), ""))
	for _, newer := range result.Newer {
		if ok, _ := path.Match(name, newer); ok {
			err = fmt.Errorf("group %q: no commit of that time or before is left in the log", newer)
		}
	}
	e.code = worseExit(e.code, exitNotFound)
	e.flush()
	complain(e.global.streams.Err, err)
}

var groupColumns = []string{"group", "type", "state", "protocol", "epoch", "members", "offsets"}

func groupRows(list []groups.Group) [][]string {
	rows := make([][]string, 0, len(list))
	for _, g := range list {
		protocol := g.ProtocolType
		if g.Protocol != nil {
			protocol += "/" + *g.Protocol
		}
		rows = append(rows, []string{
			g.Name, string(g.Type), g.State, protocol, strconv.Itoa(int(g.Epoch)),
			strconv.Itoa(len(g.Members)), strconv.Itoa(len(g.Offsets) + len(g.ShareOffsets)),
		})
	}
	return rows
}

// groupsText prints each group, followed by its members and offsets.
func groupsText(e *emitter, list []groups.Group) {
	w := columns{emitter: e}
	for i, g := range list {
		if i > 0 {
			w.line("")
		}
		w.line("%s: %s, %s, epoch %d", quoted(g.Name), g.Type, g.State, g.Epoch)
		w.header("member", "client", "host", "instance", "epoch", "assigned")
		for _, m := range g.Members {
			w.row(m.ID, m.ClientID, m.ClientHost, orDash(m.InstanceID), strconv.Itoa(int(m.Epoch)), partitionList(m.Assigned))
		}
		w.endBlock()
		w.header("topic", "partition", "offset", "committed", "metadata", "")
		for _, o := range g.Offsets {
			pending := ""
			if o.Pending {
				pending = fmt.Sprintf("pending, producer %d", o.ProducerID)
			}
			w.row(o.Topic, strconv.Itoa(int(o.Partition)), strconv.FormatInt(int64(o.Offset), 10), clockText(o.CommitTimestamp), o.Metadata, pending)
		}
		w.endBlock()
		w.header("topic", "partition", "start offset", "state epoch", "done from there")
		for _, o := range g.ShareOffsets {
			w.row(topicText(o.Topic, &o.TopicID), strconv.Itoa(int(o.Partition)), strconv.FormatInt(o.StartOffset, 10),
				strconv.Itoa(int(o.StateEpoch)), strconv.Itoa(int(o.DeliveryComplete)))
		}
		w.endBlock()
	}
}

// partitionList returns text such as "orders:0,1 other:3".
func partitionList(list []groups.TopicPartitions) string {
	var b strings.Builder
	for i, tp := range list {
		if i > 0 {
			b.WriteByte(' ')
		}
		b.WriteString(topicText(tp.Topic, tp.TopicID))
		for j, p := range tp.Partitions {
			b.WriteByte(":,"[min(j, 1)])
			b.WriteString(strconv.Itoa(int(p)))
		}
	}
	return b.String()
}
