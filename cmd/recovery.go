package cmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/broker/kafkaversion"
	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/ui/page"
)

// Kafka's defaults of index.interval.bytes and segment.index.bytes.
const (
	defaultIndexInterval = 4096
	defaultMaxIndexSize  = 10 << 20
)

// recoveryOptions are the flags of recovery.
type recoveryOptions struct {
	unclean         bool
	noRecoveryPoint bool
	interval        int64
	maxIndexSize    int64
	version         string
	all             bool
	metadata        metadataFlag
	selection
}

func newRecoveryCommand(global *globalOptions) *cobra.Command {
	var o recoveryOptions
	command := &cobra.Command{
		Use:   "recovery [flags] PATH...",
		Short: "Predict what the broker's next start does with these files",
		Long: `Predict what a broker does with a partition directory or a whole log dir at its
next start, and which data it loses. The report lists the segments that the broker
scans, truncates, empties, deletes or splits, with position and reason, the files
that it removes or renames, and the offsets of the log after the start. If the
broker can't start, the report has the exception.

It also lists records that are lost already, and what happens after the start: the
broker deletes or renames directories, and followers truncate their logs. This
command writes nothing.

For a log dir, the clean-shutdown marker and the checkpoints are taken into
account. For a single partition directory, kafsck assumes an unclean stop and no
recovery point.

Examples:
  kafsck recovery /var/lib/kafka/data
  kafsck recovery --unclean --topic 'orders*' /var/lib/kafka/data
  kafsck recovery --format json orders-0
  kafsck recovery --format html /var/lib/kafka/data > incident.html
  kafsck recovery --kafka-version 2.8 orders-0
` + exitStatusHelp,
		Args: somePaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			targets, clusters, err := openTargets(cmd.Context(), args, &o.metadata)
			if err != nil {
				return err
			}
			options := status.Options{Clusters: clusters}
			options.DirOptions, err = o.build(global, args)
			if err != nil {
				return err
			}
			format := global.format
			if format != formatHTML {
				if format, err = global.textTableJSON(); err != nil {
					return usageErrorf("--format %q: text, table, json or html", global.format)
				}
			}
			bar, err := global.startProgress(func() int64 { return 0 }) // how much a broker reads is only known later
			if err != nil {
				return err
			}
			defer bar.finish()
			if options.Reading, err = o.reading(cmd.Context()); err != nil {
				return err
			}
			r := recoveryRun{emitter: newEmitter(global, format), paths: args, bar: bar, all: o.all, report: status.New()}
			defer r.flush()
			return r.run(cmd.Context(), targets, options)
		},
	}
	f := command.Flags()
	f.BoolVar(&o.unclean, "unclean", false, "ignore the clean-shutdown marker")
	f.BoolVar(&o.noRecoveryPoint, "no-recovery-point", false, "ignore the recovery points: the broker scans every segment")
	f.Int64Var(&o.interval, "interval", defaultIndexInterval, "the topic's index.interval.bytes, in `BYTES`")
	f.Int64Var(&o.maxIndexSize, "max-index-size", defaultMaxIndexSize, "the topic's segment.index.bytes, in `BYTES`")
	f.StringVar(&o.version, "kafka-version", kafkaversion.Latest.String(), "the version of the broker that starts, `X.Y[.Z]`")
	f.BoolVar(&o.all, "all", false, "also list partitions that the start doesn't change")
	o.metadata.addFlag(f)
	o.addPartitionFlags(f)
	o.addRateFlag(f)
	return command
}

func (o *recoveryOptions) build(global *globalOptions, paths []string) (startup.DirOptions, error) {
	d := startup.DirOptions{Unclean: o.unclean, NoRecoveryPoint: o.noRecoveryPoint, Workers: global.workers}
	var err error
	if d.Version, err = kafkaversion.Parse(o.version); err != nil {
		return d, usageErrorf("--kafka-version: %v", err)
	}
	if err := checkIndexSettings(o.interval, o.maxIndexSize); err != nil {
		return d, err
	}
	d.Interval, d.MaxIndexSize = o.interval, int(o.maxIndexSize)
	d.Filter, err = o.filter(paths)
	return d, err
}

// recoveryRun is one call of the command.
type recoveryRun struct {
	*emitter
	paths  []string
	bar    *progress
	all    bool
	report *status.Report

	total   startup.Loss // lost by the start
	pastEnd startup.Loss // stays in files past the ends of logs
	missing int64        // offsets that are already lost
	after   map[string]int64
	plans   int
	fails   int
	unsaid  int // partitions whose outcome can't be predicted
	toRead  int64

	rows     [][]string
	sections []section
	incident page.Incident // of format html
}

func (r *recoveryRun) run(ctx context.Context, targets []*logdir.Target, o status.Options) error {
	r.total = startup.Loss{FirstOffset: -1, LastOffset: -1, FirstTime: -1, LastTime: -1}
	r.pastEnd, r.after = r.total, make(map[string]int64)
	var dirs []*status.LogDir
	for _, t := range targets {
		switch {
		case t.Partition != nil:
			r.warnOfBroker(logdir.Parent(t.Path))
			replica, err := status.Alone(ctx, t.Partition, o)
			if err != nil {
				return err
			}
			replica.Err = logdir.Named(replica.Err)
			r.report.Add(replica)
			r.replica(ctx, replica)
		case t.Dir != nil:
			r.warnOfBroker(t.Path)
			d, err := status.OpenLogDir(t.Dir, o)
			if err != nil {
				return err
			}
			r.report.AddDir(d)
			dirs = append(dirs, d)
		default:
			return fmt.Errorf("%s: recovery is about a partition directory or a log dir, not a single file", t.Path)
		}
	}
	if err := r.logDirs(ctx, dirs); err != nil {
		return err
	}
	if err := r.report.Check(ctx, targets, o, false); err != nil {
		return err
	}
	r.bar.finish()
	if r.report.Decide(); r.report.Start == status.No {
		r.code = worseExit(r.code, exitDamage)
	}
	r.finish()
	return r.end()
}

// logDirs shows the partitions of log dirs. What a follower truncates depends on
// its leader, so all brokers are read before the first is shown.
func (r *recoveryRun) logDirs(ctx context.Context, dirs []*status.LogDir) error {
	several := slices.ContainsFunc(dirs, func(d *status.LogDir) bool { return d.Says.Node() != dirs[0].Says.Node() })
	read := make([][]*status.Replica, len(dirs))
	if several {
		for i, d := range dirs {
			for replica := range d.Replicas(ctx) {
				r.report.Add(replica)
				read[i] = append(read[i], replica)
			}
		}
	}
	for i, d := range dirs {
		r.start(d.Start)
		replicas := slices.Values(read[i])
		if !several {
			replicas = d.Replicas(ctx)
		}
		for replica := range replicas {
			if !several {
				r.report.Add(replica)
			}
			if r.replica(ctx, replica); ctx.Err() != nil {
				return ctx.Err()
			}
		}
	}
	return ctx.Err()
}

// warnOfBroker warns if a broker is using the files.
func (r *recoveryRun) warnOfBroker(dir string) {
	holder, err := brokerlock.Of(dir)
	if err == nil && holder.Held {
		r.note("%s: a broker is running on it; this is about a start after a crash right now", quoted(dir))
	}
}

// fateOf is everything that happens to a partition.
type fateOf struct {
	*startup.Plan
	*status.Replica
	after []status.AfterStart
	// missing counts the offsets that are already lost, from first to last.
	missing, first, last int64
}

// harmless reports whether no records are lost, now or by the start.
func (f *fateOf) harmless() bool {
	return f.Loads && !f.Lost.Any() && !f.Forgotten.Any() && !f.PastEnd.Any() && f.missing == 0 && len(f.after) == 0
}

// replica shows what happens to one partition.
func (r *recoveryRun) replica(ctx context.Context, replica *status.Replica) {
	if replica.Err != nil {
		if _, gone := errors.AsType[*logdir.GoneError](replica.Err); gone {
			r.failed(replica.Err)
		} else if ctx.Err() == nil {
			r.unsaid++
			r.incident.Add(page.Part{Path: replica.Path, State: page.Unknown, Verdict: "can't be predicted: " + replica.Err.Error()})
			r.failed(fmt.Errorf("%s: can't be predicted: %w", replica.Path, replica.Err))
		}
		return
	}
	f := &fateOf{Plan: replica.Plan, Replica: replica}
	f.missing, f.first, f.last = replica.Account.Gone()
	var err error
	if f.after, err = replica.After(ctx, r.report.Leader(replica)); err != nil && ctx.Err() == nil {
		r.failed(err)
	}
	r.count(f)
	switch r.format {
	case formatJSON:
		for i := range f.Decisions {
			r.object(decisionObject(&f.Decisions[i]))
		}
		r.object(summaryObject(f))
		if f.Metadata {
			r.note("%s: %s", quoted(f.Plan.Path), metadataNote)
		}
	case formatHTML:
		r.part(f)
	case formatTable:
		r.rows = append(r.rows, recoveryRow(f))
	default:
		r.text(f)
	}
}

// count adds a partition to the totals.
func (r *recoveryRun) count(f *fateOf) {
	r.plans++
	r.total.Add(f.Lost)
	r.pastEnd.Add(f.PastEnd)
	r.missing += f.missing
	r.toRead += f.ToRead()
	for _, a := range f.after {
		r.after[a.Action] += a.Records
	}
	if !f.Loads {
		r.fails++
	}
	r.code = worseExit(r.code, recoveryExit(f))
}
