package cmd

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/segments/dump"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/dumpview"
)

func newDumpCommand(global *globalOptions) *cobra.Command {
	o := dumpFlags{Options: dump.DefaultOptions()}
	return command{
		use:        "dump [flags] PATH...",
		short:      "Print segments, indexes, snapshots and checkpoints",
		suggestFor: []string{"cat", "print", "show", "inspect", "read", "tail", "head", "grep", "consume", "dump-log", "kafka-dump-log", "kafka-dump-log.sh"},
		long: `Print the contents of the files of a partition or a log dir. This command
replaces kafka-dump-log.sh: it takes the same flags and prints the same text. It
also reads every other kind of file, continues after damage, and never writes.
Existing scripts can run it through a link to kafsck that is named
kafka-dump-log.sh, or as "kafsck kafka.tools.DumpLogSegments".

--format table gives an overview, with one row for each segment: "span" is the
time that it covers, "/batch" its records per batch, "largest" its largest
batch, and "ratio" the compression ratio. A narrow terminal gets fewer columns.
With a flag that selects or prints records, the table has one row for each
record instead.

--format also takes a format string for each record, with the tokens of kcat:

  %o  offset       %k  key          %s  value         %t  topic
  %T  timestamp    %K  key size     %S  value size    %p  partition
  %h  headers      %%  a % sign     %R  value size as 4 bytes, big-endian

The format string may contain \n, \r, \t and \xXX. Keys and values are written
as raw bytes, unless the output is a terminal.

-J prints only the records, each as a JSON object, as kcat -J does. Bytes
that aren't UTF-8 are in base64, and a decoded key or value is a JSON value.

-J and format strings leave out the records of aborted and open transactions,
unless you add --committed=false. Other formats include those records. If you
select records, a mark or a note points them out.

The records of a damaged batch are printed too, followed by a warning that they
may be wrong. To leave them out, add --skip-damaged.

--offset N is short for --from-offset N --to-offset N --print-data-log. It looks
in every given partition, and exits with 4 if it finds neither the record nor
any damage. It exits with 1 if the record may be remote or in an absent segment.

To search the logs, use --key, --value, --header or --only-undecodable, or use
--grep to search keys, values and headers at once. Only the records that match
all of these flags are printed, with their batches and files. A pattern may
match either the raw bytes or the decoded text, and -i makes it ignore case. A
search always decodes Kafka's internal topics, but -J and format strings only
print them decoded with --decode auto. When you search a directory or select a
range in it, .deleted files are skipped. If no record matches, the exit code is
still 0. It is 1 if a search or an export couldn't completely decode a record
that should have a schema.

To decode Avro, Protobuf or JSON records, tell --schemas where the schemas of
your Schema Registry are: in the partition directory of the registry's topic, in
a log dir that contains _schemas-0, or in a file with the registry's response to
GET /schemas?deleted=true. --decode auto and --only-undecodable look for
_schemas-0 next to the partition. Without a registry, give --value-schema or
--key-schema an .avsc or .proto file, a directory of such files, or a descriptor
set. Repeat the flag for each version of the schema, newest first. If the bytes
don't show whether records are in a registry's frame, a warning asks for
--value-framing or --key-framing.`,
		examples: `
  kafsck dump --print-data-log 00000000000000000000.log
  kafsck dump --tail 10 -f table orders-0             # the last ten records
  kafsck dump --offset 1000 -f '%o %k %s\n' orders-0  # one record
  kafsck dump -J orders-0                             # records as JSON
  kafsck dump --from-offset 1000 --to-offset 1010 orders-0
  kafsck dump --format table orders-0                 # one row for each segment
  kafsck dump --files a/00000000000000000000.log,b/00000000000000000000.log
  kafsck dump --offsets-decoder __consumer_offsets-12
  kafsck dump --decode auto --grep '\b4711\b' /var/lib/kafka/data
  kafsck dump --topic 'orders*' --newest 1 /var/lib/kafka/data
  kafsck dump -f json --print-data-log --value-format redacted orders-0
  kafsck dump --hex --limit 1 00000000000000000000.log
  alias kafka-dump-log.sh='kafsck dump'`,
		// shared adds flags that other commands have too, such as --topic and --config, and total gives the size for
		// the progress bar.
		onlyPrints: true, shared: withSelection | withSettings | withPolicy, total: allBytes,
		// A PATH may be an archive, files such as a README are skipped, and a PATH that is given twice is dumped twice.
		paths: pathRules{archives: true, neverWaits: true, skipsForeign: true, repeats: true, extensions: allExtensions},
		// otherFormat handles a --format that isn't the name of a format, by parsing it as a format string.
		needs: o.Needs,
		flags: o.declare, check: o.check, otherFormat: o.parseTemplate,
		run: func(ctx context.Context, s *store.Store, p *ui.Printer) error {
			o.Workers, o.Terminal = s.Workers(), p.Terminal()
			if o.Terminal && o.Format != dump.Overview && p.Progress != ui.Always {
				p.StopProgress() // the data goes to the same screen
			}
			table := dumpview.NewRecordTable(p, s)
			o.Rows = table
			files, err := dump.Run(ctx, s, p, &o.Options)
			if err != nil {
				dumpview.WarnUnchecked(p, o.Format, files)
				return err
			}
			table.NoteShortened()
			if o.Format == dump.Overview {
				dumpview.Overview(p, dump.Groups(files))
			}
			isKafkasCommandLine := len(o.files) > 0
			if !p.HasFailed() { // a flag may have been meant for a file that couldn't be read
				noteUnused(p, o.isGiven, o.uses(s, files, isKafkasCommandLine && !p.NotesOnTerminal()))
			}
			dumpview.NoteWithheldValues(p, &o.Options, files)
			dumpview.SuggestDecoding(p, files)
			if !isKafkasCommandLine {
				dumpview.SuggestRecordTable(p, s, &o.Options)
			}
			if !isKafkasCommandLine || o.Format != dump.Text || o.AsksForRecords() { // Kafka's tool has neither formats nor filters
				dumpview.NoteDeleted(p, files)
			}
			dumpview.NoteTransactions(p, &o.Options, dump.TransactionsIn(files))
			if o.SkipDamaged {
				dumpview.NoteSkipped(p, "--skip-damaged", files)
			} else if o.IsRedacted() {
				dumpview.NoteSkipped(p, "--value-format redacted", files)
			}
			if o.IndexSanityCheck {
				// If an index has no .log, explain why it can pass and still count as not checked.
				dumpview.NoteSanityCheckWithoutLog(p, s.Coverage())
			}
			dumpview.WarnUndecoded(p, &o.Options, files)
			dumpview.WarnUnchecked(p, o.Format, files)
			var ifUndamaged advice.Step
			if absence := o.AbsenceIn(s, files); absence != dump.NotAbsent {
				p.Record(absence.Outcome())
				dumpview.NoteAbsent(p, absence, o.offset)
				ifUndamaged = absence.Next(s, o.offset)
			}
			// Report the files that weren't checked, and suggest a next step.
			p.ConcludeDump(s, ifUndamaged)
			checksWithoutVerdict := o.IndexSanityCheck && o.Format == dump.Overview // only text has "passed sanity check"
			// Kafka's tool is silent about a valid index, and a script may take any further line for damage. So
			// --verify-index-only confirms success only on a terminal.
			verifiesForPerson := o.VerifyIndexOnly && !o.IndexSanityCheck && p.NotesOnTerminal()
			if o.OnlyDamaged || checksWithoutVerdict || verifiesForPerson {
				dumpview.NoteUndamaged(p) // prints nothing if the dump failed or found damage
			}
			p.Record(o.DecodingOutcome(files)) // comes last, because the steps above take a bad outcome for a fault of the files
			return nil
		},
	}.build(global)
}

// kafkasClasses are the names under which kafka-run-class.sh starts Kafka's dump tool.
var kafkasClasses = []string{"kafka.tools.DumpLogSegments", "org.apache.kafka.tools.DumpLogSegments"}

// asKafkasClass turns a command line of kafka-run-class.sh for the dump tool into a dump command line.
func asKafkasClass(args []string) []string {
	if len(args) == 0 || !slices.Contains(kafkasClasses, args[0]) {
		return args
	}
	return append([]string{"dump"}, args[1:]...)
}

// asKafkasTool rewrites the forms in a dump command line that only the parser of kafka-dump-log.sh
// accepts: flags with one dash, a decoder class without a value, a boolean flag with a value, and
// --version.
func asKafkasTool(root *cobra.Command, args []string) []string {
	at := slices.Index(args, "dump")
	c, _, err := root.Find(args[:at+1])
	if err != nil || c.Name() != "dump" {
		return args
	}
	c.InitDefaultHelpFlag()
	out := slices.Clone(args[:at+1])
	rest := args[at+1:]
	for ; len(rest) > 0 && rest[0] != "--"; rest = rest[1:] {
		word := strings.TrimLeft(rest[0], "-")
		dashed := word != rest[0]
		hasNext := len(rest) > 1
		next := ""
		if hasNext {
			next = rest[1]
		}
		name, _, joined := strings.Cut(word, "=")
		mayHaveValue := hasNext && !strings.HasPrefix(next, "-")
		f := c.Flag(name)
		needsValue := f != nil && f.NoOptDefVal == ""
		switch {
		case word == "version" && dashed:
			return []string{"--version"}
		case f == nil || !dashed: // not a flag of dump, or no flag at all
			out = append(out, rest[0])
		case joined: // -flag=value
			out = append(out, "--"+word)
		case strings.HasSuffix(name, "-decoder-class") && !mayHaveValue:
			out = append(out, "--"+name+"=string") // without a value, Kafka's tool uses its StringDecoder
		case needsValue && hasNext, next == "true": // the next word is the value of this flag
			out = append(out, "--"+name+"="+next)
			rest = rest[1:]
		default:
			out = append(out, "--"+name)
		}
	}
	return append(out, rest...)
}
