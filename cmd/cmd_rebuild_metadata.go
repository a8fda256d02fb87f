package cmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/segments/salvage/metadata"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/rebuildmetadataview"
)

func newRebuildMetadataCommand(global *globalOptions) *cobra.Command {
	var outDir string
	var version kafkaversion.Version
	return command{
		use:   "rebuild-metadata [flags] PATH...",
		short: "Restore the cluster's metadata when the controllers are lost",
		long: `Rebuild the cluster metadata from the log dirs of the brokers, after the
controllers have lost their disks. Stop the brokers first, and pass the log dirs
of all brokers that you can find. For a broker on another machine, pass the file
that "kafsck scrub --digest" writes there. If you can't reach that machine, a
saved digest.kfd from its daily scrub works too, but may be out of date.

Every broker keeps a copy of the controllers' metadata log. kafsck takes the
newest intact copy, and adds the topics that it lacks. If there is no copy,
kafsck rebuilds the metadata from the topic ids, leader epochs and logs in the
log dirs. Configs, ACLs, quotas and SCRAM credentials are then lost, and no data
expires until you set the configs again.

Without --out-dir, this is a dry run that prints what can be restored, and which
replica will lead each partition. With --out-dir, kafsck writes
DIR/__cluster_metadata-0, and prints the commands that install it. Every
controller needs this directory, and the brokers fetch the metadata from them.
The source log dirs aren't changed.

If only some nodes have a damaged copy, use "kafsck repair" instead.`,
		examples: `
  kafsck rebuild-metadata /mnt/broker1/data /mnt/broker2/data
  kafsck rebuild-metadata /mnt/broker*/data --out-dir /mnt/spare/metadata`,
		// Run only if every PATH can be opened (needAll). The extension, a digest's, is for shell completion.
		paths:  pathRules{archives: true, needAll: true, extensions: []string{"kfd"}},
		shared: withConfig | withAllowNewer,
		flags: func(f *flagSet) {
			f.outputDir(&outDir, "out-dir", "write the metadata into this new or empty `DIR`")
			f.release(&version, "kafka-version", "the Kafka `VERSION` of the controllers; if no copy of the metadata log exists, 3.9 and older also get a bootstrap.checkpoint").
				shows(kafkaversion.Latest.String())
		},
		check: func(r *request) error {
			r.Version = version
			r.IgnoresRetention = true // omits a note about --config that only concerns advice on deleting records
			return nil
		},
		run: func(ctx context.Context, s *store.Store, p *ui.Printer) error {
			plan, err := metadata.Rebuild(ctx, s, outDir)
			if err == nil {
				rebuildmetadataview.RebuildMetadata(p, plan)
			}
			return err
		},
	}.build(global)
}
