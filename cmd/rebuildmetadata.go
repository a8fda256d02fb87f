package cmd

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/advice/shell"
	"github.com/kafsck/kafsck/internal/broker/kafkaversion"
	"github.com/kafsck/kafsck/internal/metadata"
	"github.com/kafsck/kafsck/internal/place"
)

func newRebuildMetadataCommand(global *globalOptions) *cobra.Command {
	var outDir, version string
	command := &cobra.Command{
		Use:   "rebuild-metadata [flags] PATH...",
		Short: "Restore the cluster's metadata when the controllers are lost",
		Long: `Rebuild the cluster metadata from the log dirs of the brokers, if the controllers
lost their disks. Stop the brokers first. PATHs are the log dirs of all brokers
that you can find. If you can't reach a broker, give the digest.kfd of its scrub.

Every broker has a copy of the controllers' log. kafsck takes the newest intact
copy, and adds topics that are missing in it. Without a copy, it rebuilds the
metadata from the topic ids, leader epochs and logs in the log dirs. Configs, ACLs,
quotas and SCRAM credentials are then lost; no data expires until you set the
configs again.

Without --out-dir, this is a dry run: it prints what it can restore, and which
replica will lead each partition. With --out-dir, it writes
DIR/__cluster_metadata-0. Copy this directory to every controller, and remove it
from all other nodes. kafsck doesn't change the sources.

Examples:
  kafsck rebuild-metadata /mnt/broker1/data /mnt/broker2/data
  kafsck rebuild-metadata /mnt/broker*/data --out-dir /mnt/spare/metadata
` + exitStatusHelp,
		Args: somePaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			format, err := global.textTableJSON()
			if err != nil {
				return err
			}
			r := metadataRun{emitter: newEmitter(global, format), paths: args, outDir: outDir}
			defer r.flush()
			if r.options.Version, err = kafkaversion.Parse(version); err != nil {
				return usageErrorf("--kafka-version: %v", err)
			}
			return r.run(cmd.Context())
		},
	}
	f := command.Flags()
	f.StringVar(&outDir, "out-dir", "", "write the metadata into this new or empty `DIR`")
	f.StringVar(&version, "kafka-version", kafkaversion.Latest.String(), "the version of the controllers, `X.Y[.Z]`: without a copy, 3.9 and older get a bootstrap.checkpoint")
	return command
}

// metadataRun is one run of rebuild-metadata.
type metadataRun struct {
	*emitter
	paths   []string
	outDir  string
	options metadata.Options
}

func (r *metadataRun) run(ctx context.Context) error {
	var dirs []*metadata.LogDir
	for _, path := range r.paths {
		noteBroker(r.emitter, path)
		dir, err := metadata.ReadLogDir(ctx, path, r.global.workers)
		if err != nil {
			return err
		}
		if dir.ReadAt > 0 {
			r.note("%s: broker %d as of %s; to include what it has written since, give its log dirs", quoted(path), dir.Node, clockText(dir.ReadAt))
		}
		dirs = append(dirs, dir)
	}
	plan, err := metadata.New(dirs, r.options)
	if err != nil {
		return err
	}
	if r.outDir != "" {
		if err := r.write(ctx, plan); err != nil {
			return err
		}
	}
	r.show(plan)
	return r.end()
}

func (r *metadataRun) show(plan *metadata.Plan) {
	switch r.format {
	case formatJSON:
		metadataJSON(r.emitter, plan, r.outDir)
	case formatTable:
		r.table([]string{"partition", "leader", "leaderEpoch", "replicas", "inSync", "logEnds"}, metadataRows(plan))
	default:
		metadataText(r.emitter, plan)
		if r.outDir != "" {
			metadataNext(r.emitter, plan, r.outDir)
		} else {
			words := []string{"kafsck", "rebuild-metadata"}
			for _, path := range r.global.named {
				words = append(words, shell.Path(path))
			}
			r.line("\nnext: write it: %s", strings.Join(append(words, "--out-dir OUT"), " "))
		}
	}
}

func (r *metadataRun) write(ctx context.Context, plan *metadata.Plan) error {
	out, err := place.Open(r.outDir, place.Options{Sources: r.paths})
	if err != nil {
		return err
	}
	defer func() { _ = out.Close() }()
	set, err := out.Begin(r.paths...)
	if err != nil {
		return err
	}
	err = plan.Write(ctx, func(name string) (io.WriteCloser, error) { return set.Create(name) })
	if err == nil {
		err = set.Commit(nil)
	}
	if err != nil {
		return errors.Join(err, set.Discard())
	}
	return nil
}
