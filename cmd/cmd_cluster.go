package cmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/clusterview"
)

func newClusterCommand(global *globalOptions) *cobra.Command {
	var at typed.Moment
	return command{
		use:        "cluster [flags] PATH",
		short:      "Show the KRaft metadata: brokers, topics and configs",
		suggestFor: []string{"metadata", "topics", "brokers", "describe", "quorum", "list", "ls", "config", "configs", "acls", "leaders"},
		long: `Replay a controller's metadata log from its newest intact checkpoint, and print
the metadata at the end of the log or at an offset: features, brokers, topics
with their ids, partitions with leader and replicas, configs, ACLs and quotas.
The values of passwords, and of configs that Kafka doesn't define, are hidden.

PATH is a log dir, the directory __cluster_metadata-0, or one .log or
.checkpoint file in it. kafsck also checks that no offsets are missing between
the checkpoints and the log. The files don't show which records the quorum has
committed, so other nodes may lack the last records.`,
		examples: `
  kafsck cluster /var/lib/kafka/metadata
  kafsck cluster --at 4711 --format json /var/lib/kafka/metadata`,
		onlyPrints: true,
		paths:      pathRules{one: true, archives: true, neverWaits: true, extensions: []string{"log", "checkpoint"}}, shared: withRate,
		needs: replays(topics.ClusterMetadata),
		flags: func(f *flagSet) {
			f.moment(&at, "at", "show the metadata at this `MOMENT`: after an offset, or at a time")
		},
		run: func(ctx context.Context, s *store.Store, p *ui.Printer) error {
			result, err := cluster.ReadAt(ctx, s.Targets()[0], at, assess.In(s), p.Finding)
			// err isn't returned, because p.Cluster reports it, sets the exit code, and prints what could be read.
			if ctx.Err() == nil {
				clusterview.Cluster(p, result, err)
			}
			return nil
		},
	}.build(global)
}
