package cmd

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/segments/salvage"
	"github.com/kafsck/kafsck/internal/segments/triage"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/salvageview"
)

func newSalvageCommand(global *globalOptions) *cobra.Command {
	var o salvage.Request
	var records typed.Range
	var committed bool
	var segmentBytes *int64
	var again advice.Command // this command without --out-dir, for the advice to repeat it
	return command{
		use:        "salvage [flags] PATH... --out-dir DIR",
		short:      "Copy intact records out of a damaged log, or cut a fixture",
		suggestFor: []string{"recover", "rescue", "restore", "carve", "export"},
		long: `Copy every intact batch of a partition, or of all partitions of a log dir, into
new segments in DIR. The copies have indexes, producer snapshots, leader epochs
and the topic id, so a broker can load them. For each partition, a manifest
lists every byte range of the source files, whether it was kept, and if not,
why.

You can start an unmodified Kafka broker with DIR as its log dir, to read the
records or to copy topics into another cluster. DIR/README.txt has the commands.
If you want to move the copies into an existing log dir instead, name it with
--for. They then get its topic ids, its owner, and matching leader epochs.

kafsck never writes to the sources. DIR must be new or empty, and outside of any
log dir. A partition only appears in DIR once it is complete. After an
interruption, --resume continues with the missing partitions.

--from takes the batches that are damaged here from another replica of the same
partition. If the replicas have different records, the leader epochs decide, as
they do when a follower truncates its log. If they don't help, the majority
wins, and then the replica that you named first. kafsck lists each such
decision. Records that compaction or DeleteRecords removed from one replica stay
removed.

If there is no intact replica, try --heal. It repairs a damaged batch if it can
prove that the repair is right, and marks the batch in the manifest.

A batch whose checksum is right is copied without decoding its records. --decode
also decodes them, and leaves out a batch that consumers would fail to read.

If a transaction's COMMIT or ABORT marker is lost, kafsck looks for the outcome
in the partition's .txnindex files, and writes the marker again. For producers
that use the transaction protocol of Kafka 4, it also reads __transaction_state
in the log dirs of the replicas that you give. If it finds no proof, it stops
and asks for --undecided: abort hides the records from read_committed consumers,
and commit makes them visible.

--carve searches other files, such as disks and disk images, for partitions.
Each partition that it finds gets its own directory, and kafsck prints a sample
of its records.

--records with --out-dir cuts a fixture for tests: a partition with only the
batches of that range. If one of them belongs to a transaction, the range is
extended to its marker. For a fixture, DIR may have other files, but nothing is
overwritten. Without --out-dir, --records prints the records as JSON, and with
--committed only those that a read_committed consumer gets.

--redact replaces every key, value and header value by meaningless bytes of the
same length. Equal keys stay equal, and different keys stay different. Offsets,
sizes, times, producer ids, and the names of topics and headers still show.`,
		examples: `
  kafsck salvage /var/lib/kafka/orders-3 --out-dir /tmp/saved
  kafsck salvage a/orders-3 --from b/orders-3 --from c/orders-3 --out-dir saved
  kafsck salvage orders-3 --records 400-500 --redact --out-dir testdata
  kafsck salvage --carve lost+found --out-dir found
  kafsck salvage found/salvaged-0 --as orders-3 --from b/orders-3 --out-dir both
  kafsck salvage orders-3 --for /var/lib/kafka/data --out-dir /tmp/fits
  kafsck salvage orders-3 --records 100-200 --format ndjson`,
		formats: []ui.Format{"ndjson"},
		// A PATH is optional because --carve can be the only source. Nothing is salvaged unless all PATHs can be opened
		// (needAll). Salvage replays the KRaft metadata log itself, so that log needn't be read separately (replays).
		paths:  pathRules{optional: true, archives: true, replays: true, needAll: true, extensions: logExtensions},
		shared: withSelection | withSettings | withPolicy | withAllowNewer,
		needs:  listsAll,
		flags: func(f *flagSet) {
			f.outputDir(&o.OutDir, "out-dir", "write into this new or empty `DIR`")
			f.path(&o.For, "for", "make partition directories that can be moved into the existing log dir `LOGDIR`")
			f.paths(&o.From, "from", "take missing batches from the replica at `PATH`; may be repeated", logExtensions...)
			f.list(&o.Carve, "carve", "find partitions in any `FILE`, such as a disk or its image, or in all files of a directory; may be repeated", "paths", unsplit, withoutNote(expandHome)).
				completes(cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault))
			f.name(&o.As, "as", "the `NAME` of the resulting partition, such as orders-3")
			f.setting(&segmentBytes, "segment-bytes", "segment.bytes", "roll segments at `N` bytes (default: the topic's)").between(1, math.MaxInt32)
			f.bool(&o.Resume, "resume", "continue an interrupted run in the same DIR")
			f.bool(&o.Heal, "heal", "repair damaged batches if the repair can be proved; from the others keep the records that look intact")
			f.bool(&o.Decode, "decode", "decode every batch, and leave out those that consumers can't read even though the checksum is right")
			f.choice(&o.Undecided, "undecided", "the `OUTCOME` to assume if a transaction's marker may be lost and salvage finds no proof of how it ended: abort or commit", salvage.Abort, salvage.Commit)
			f.offsets(&records, "records", "only the offsets `N-M`, N or N-: cut a fixture into --out-dir, or else print the records")
			f.bool(&o.Redact, "redact", "replace keys, values and header values by meaningless bytes of the same length")
			f.bool(&committed, "committed", "with --records and no --out-dir: only what a read_committed consumer gets")
		},
		check: func(r *request) error {
			// Without --segment-bytes this is nil, and the topic's own value applies.
			r.TopicFlags.SegmentBytes = segmentBytes
			again = advice.Kafsck("salvage").Paths(r.paths...).With(r.retyped(allFlagsBut("out-dir", "resume"))...)
			if r.format == "ndjson" {
				r.format = ui.JSON
			}
			if r.changed("records") {
				r.Scope.Offsets = &offsets.Span{First: records.First, Last: records.Last}
			}
			if o.OutDir != "" {
				o.Range = r.Scope.Offsets
			}
			return checkSalvageFlags(r, &o, committed)
		},
		run: func(ctx context.Context, s *store.Store, p *ui.Printer) (err error) {
			// This also connects o to the view, which then receives salvage's reports during the run. An error in one
			// partition is reported through p, and doesn't stop the others.
			view := salvageview.New(p, &o, again)
			if printsRecords := o.OutDir == ""; printsRecords {
				query := salvage.Query{First: records.First, Last: records.Last, Committed: committed, Visit: view.Records()}
				err = salvage.Records(ctx, s, o, query, p)
			} else {
				var result *salvage.Result
				result, err = salvage.Save(ctx, s, o, p)
				if err == nil {
					p.ReportMissingPartitions()
					view.End(result, triage.BeforeStoppingBroker(s))
				}
			}
			if undecided, ok := errors.AsType[*salvage.UndecidedError](err); ok {
				view.AskForOutcome(undecided)
				return nil
			}
			if errors.Is(err, salvage.ErrNoBatches) || errors.Is(err, salvage.ErrNotInRange) {
				return &exitError{outcome.NotFound, err}
			}
			return err
		},
	}.build(global)
}

// checkSalvageFlags rejects flags that don't fit together. r is the parsed command line.
func checkSalvageFlags(r *request, o *salvage.Request, committed bool) error {
	hasSource := len(r.paths)+len(o.Carve) > 0 || r.Config != "" // a broker's configuration names its log dirs
	switch printsRecords := r.changed("records") && o.OutDir == ""; {
	case !hasSource:
		return fmt.Errorf("salvage needs at least one PATH (or --carve)%s", helpHint(r.command))
	case printsRecords && r.format == ui.Table:
		return fmt.Errorf("--format %q: records are printed as json", r.format)
	case o.Redact && o.OutDir == "":
		return errors.New("--redact needs --out-dir DIR, into which it writes the redacted partition")
	case printsRecords && r.changed("undecided"):
		return errors.New(`--records takes no --undecided: it prints such records with "aborted":null`)
	case printsRecords && o.Decode:
		return errors.New("--records takes no --decode: it decodes every batch that it prints")
	case !printsRecords && committed:
		return errors.New("--committed needs --records without --out-dir, which exports JSON. With --out-dir, salvage writes segments, in which read_committed consumers skip the aborted records")
	case !printsRecords && o.OutDir == "":
		return errors.New("salvage needs --out-dir DIR (or --records)")
	}
	return o.Validate()
}
