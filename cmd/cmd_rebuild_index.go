package cmd

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/rebuildindexview"
	"github.com/kafsck/kafsck/rebuild"
)

func newRebuildIndexCommand(global *globalOptions) *cobra.Command {
	o := rebuildIndexFlags{rule: "recover", damaged: "refuse"}
	return command{
		use:        "rebuild-index [flags] PATH...",
		suggestFor: []string{"reindex"},
		short:      "Rebuild the indexes from the .log, as a broker does",
		long: `Rebuild the indexes of a .log, a partition directory or a whole log dir. The
result is the same as after a broker's log recovery with the same settings.
kafsck takes each topic's settings from the metadata log, then from --config,
then from the spacing of the intact indexes, and then from Kafka's defaults. If
all PATHs are index files, only indexes of those kinds are rebuilt. The .log
files are never changed.

By default this is a dry run. --out-dir writes the new indexes to another
directory. --in-place replaces the files, and keeps each old one as
NAME.bak-<UTC time>. It refuses to run while a broker is using the log dir, and
no broker can load it until it is done.

A valid index may differ from a rebuilt one. To leave valid indexes alone, use
--only-damaged. If you add --quick, kafsck looks for damaged indexes the way
"kafsck status --quick" does, which takes minutes instead of hours. That misses
a wrong entry if the entries are still in ascending order.

--kinds snapshot rebuilds the producer snapshots of a partition by replaying its
log. After a clean shutdown, the broker trusts these files: a wrong snapshot can
block consumers, and without any snapshot the broker forgets open transactions.`,
		examples: `
  kafsck rebuild-index orders-0    # a dry run, which changes nothing
  kafsck rebuild-index --only-damaged --in-place orders-0
  kafsck rebuild-index --only-damaged --quick --in-place /var/lib/kafka/data
  kafsck rebuild-index --out-dir /tmp/rebuilt orders-0/00000000000000000000.log
  kafsck rebuild-index --in-place --verify --interval 1024 orders-0
  kafsck rebuild-index --in-place --topic 'orders*' /var/lib/kafka/data
  kafsck rebuild-index --in-place --kinds snapshot orders-0
  kafsck rebuild-index --format json /var/lib/kafka/data > incident.ndjson`,
		paths: pathRules{
			archives:     true, // a PATH may be an archive
			skipsForeign: true, // files such as a README are left out
			replays:      true, // the metadata log is replayed anyway, for the topics' settings
			extensions:   logExtensions,
		},
		shared: withSelection | withSettings | withPolicy | withRelease | withIndexSettings | withAllowNewer,
		total:  o.bytesToRead,
		needs:  checksAll,
		flags:  o.declare,
		check:  o.check,
		run:    func(ctx context.Context, s *store.Store, p *ui.Printer) error { return runRebuildIndex(ctx, &o, s, p) },
	}.build(global)
}

// runRebuildIndex rebuilds the indexes of everything that was opened, and prints the results.
func runRebuildIndex(ctx context.Context, o *rebuildIndexFlags, s *store.Store, p *ui.Printer) error {
	if o.InPlace && p.FromArchive { // the input is an archive
		return errors.New("--in-place can't change an archive: unpack it, or use --out-dir")
	}
	if err := o.checkWholeLogDirs(s, p.FromArchive); err != nil {
		return err
	}
	if i := slices.IndexFunc(s.GivenPaths(), s.FS().LockedNear); i >= 0 && o.isDryRun() {
		p.Note("note: %s: a broker is running on this log dir (.lock), so --in-place would refuse to run", s.GivenPaths()[i])
	}
	for _, d := range s.Dirs() {
		if starts := d.Checkpoint(logdir.KindLogStarts); starts.Damaged() {
			p.Note("note: %v; the indexes are built as if no record was deleted. kafsck repair can fix that file", starts.Err)
		}
	}
	spacesEntries := o.kinds == nil || slices.Contains(o.kinds, "offset") || slices.Contains(o.kinds, "time")
	noteUnused(p, o.isGiven, []flagUse{
		{[]string{"interval", "max-index-size", "rule"}, spacesEntries, noEffect + "it only applies to an .index or a .timeindex"},
	})
	rebuildindexview.RebuildIndex(p, rebuild.In(s, o.Options).All(ctx), &o.Options, o.repeated, s)
	return nil
}
