package cmd

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/segments/dump"
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
	"github.com/kafsck/kafsck/internal/ui"
)

// dumpFlags are the flags of dump: those of kafka-dump-log.sh ("Kafka's tool"), and kafsck's own. The Options start
// with defaults that select everything: the offset and time ranges are unbounded, and MaxBytes and Limit are −1.
type dumpFlags struct {
	dump.Options
	files       []string
	internal    [len(dumpDecoders)]bool // which of the flags in dumpDecoders were given
	decode      string
	offset      int64
	hex         bool
	summary     bool
	envelope    bool
	ignoresCase bool
	isGiven     func(flag string) bool
}

// dumpDecoders are the decoder flags, in the order of their precedence in Kafka's tool.
var dumpDecoders = [...]struct {
	flag  string
	topic topics.Topic
}{
	{"offsets-decoder", topics.ConsumerOffsets}, {"transaction-log-decoder", topics.TransactionState},
	{"cluster-metadata-decoder", topics.ClusterMetadata}, {"remote-log-metadata-decoder", topics.RemoteLogMetadata},
	{"share-group-state-decoder", topics.ShareGroupState},
}

// schemaExtensions are those of Avro and Protobuf schemas, and the usual ones of descriptor sets.
var schemaExtensions = []string{"avsc", "json", "proto", "binpb", "pb", "desc", "protoset"}

// declare registers the flags. The parser of a value may also return a note for the user, and withoutNote adapts one
// that doesn't. between sets the allowed range, and completes sets what the shell completion offers.
func (o *dumpFlags) declare(f *flagSet) {
	f.list(&o.files, "files", "dump these `FILE,...`, like PATHs", "paths", withoutNote(splitFiles), withoutNote(expandHome)).completes(files(allExtensions))
	f.bool(&o.PrintData, "print-data-log", "print keys and values too")
	f.bool(&o.Deep, "deep-iteration", "print the records of each batch")
	f.bool(&o.SkipRecordMetadata, "skip-record-metadata", "with --print-data-log, print only keys and values")
	f.size(&o.MaxBytes, "max-bytes", "read only the first `N` bytes of each log")
	f.size(new(int64(5<<20)), "max-message-size", "has no effect: kafsck reads messages of any size (`N` is accepted for compatibility)").between(math.MinInt64, math.MaxInt64)
	f.bool(&o.VerifyIndexOnly, "verify-index-only", "check indexes without printing their entries")
	f.bool(&o.IndexSanityCheck, "index-sanity-check", "run Kafka's own short check of an index instead of printing it")
	class, classes := withoutNote(dump.DecoderByName), words(dump.DecoderNames())
	f.one(&o.KeyText, "key-decoder-class", "decoder of keys: string, integer, long, bytearray, or Kafka's `CLASS`", "choice", class).completes(classes)
	f.one(&o.ValueText, "value-decoder-class", "decoder of values: the same names, or Kafka's `CLASS`", "choice", class).completes(classes)
	for i, d := range dumpDecoders {
		f.bool(&o.internal[i], d.flag, "decode records of "+d.topic.String())
	}

	f.choice(&o.decode, "decode", "`WHEN` to decode records: auto prints keys and values, and decodes Kafka's internal topics and topics with schemas; never turns decoding off. Without this flag, searches, tables and -f json decode only the internal topics", "auto", "never")
	f.paths(&o.Schemas, "schemas", "decode records with a registry's schemas at `PATH`; may be repeated", "json")
	f.paths(&o.ValueSchema.Paths, "value-schema", "decode values with the Avro or Protobuf schema at `PATH`; repeat it for each version", schemaExtensions...)
	f.name(&o.ValueSchema.Type, "value-type", "the `NAME` of the values' record or message, if the schema has several")
	f.choice(&o.ValueFraming, "value-framing", "the `FRAME` of all values, if their bytes don't show it: registry or none", schemas.Framed, schemas.Unframed)
	f.paths(&o.KeySchema.Paths, "key-schema", "like --value-schema, for keys: the schema at `PATH`", schemaExtensions...)
	f.name(&o.KeySchema.Type, "key-type", "like --value-type, for keys: the `NAME` of their type")
	f.choice(&o.KeyFraming, "key-framing", "like --value-framing, for keys: their `FRAME`", schemas.Framed, schemas.Unframed)
	f.number(&o.offset, "offset", "print the record at `OFFSET`; exit with 4 if there is none")
	f.number(&o.FromOffset, "from-offset", "start at `OFFSET` (uses the log's index)").between(math.MinInt64, math.MaxInt64)
	f.number(&o.ToOffset, "to-offset", "stop after `OFFSET`")
	f.time(&o.FromTime, "from-time", "start at `TIME` (uses the time index)")
	f.time(&o.ToTime, "to-time", "stop after `TIME`")
	f.number(&o.Limit, "limit", "print at most `N` batches of each file (or records, if these are printed)")
	f.number(&o.Tail, "tail", "only the last `N` records of each partition or named log").between(1, math.MaxInt64)
	f.number(&o.ProducerID, "producer-id", "only the records of producer `ID`").between(-1, math.MaxInt64) // −1: no producer
	f.regexp(&o.Key, "key", "only records whose key matches `REGEXP`")
	f.regexp(&o.Value, "value", "only records whose value matches `REGEXP`")
	f.list(&o.Headers, "header", "only records with a matching header: `NAME=REGEXP`, or just NAME", "regexp", unsplit, withoutNote(dump.ParseHeader))
	f.regexp(&o.Grep, "grep", "search keys, values and header values for `REGEXP`")
	f.bool(&o.ignoresCase, "ignore-case,i", "ignore case in all patterns")
	f.bool(&o.Committed, "committed", "only the records that a read_committed consumer gets; --committed=false makes -J and format strings print aborted and open transactions too")
	f.bool(&o.OnlyUndecodable, "only-undecodable", "only records that a consumer can't decode; a value without a schema counts as undecodable")
	f.bool(&o.OnlyDamaged, "only-damaged", "only damaged batches; decodes all records to find them")
	f.bool(&o.SkipDamaged, "skip-damaged", "leave out the records that may be wrong, because their batch is damaged")
	f.bool(&o.envelope, "kcat-json,J", "print one JSON object for each record, as kcat -J does")
	f.bool(&o.summary, "summary", "print an overview of each segment and partition; with --format json, as objects")
	f.bool(&o.hex, "hex", "explain batch headers byte by byte; with --deep-iteration, also the records")
	f.choice(&o.ValueFormat, "value-format", "print keys and values undecoded, in this `FORMAT`: utf8, hex, base64 or redacted",
		dump.ValueUTF8, dump.ValueHex, dump.ValueBase64, dump.ValueRedacted)
}

// splitFiles splits the value of --files at commas as Kafka's tool does:
// String.split drops empty parts at the end, but nowhere else.
func splitFiles(files string) ([]string, error) {
	if files = strings.TrimRight(files, ","); files == "" {
		return nil, nil
	}
	return strings.Split(files, ","), nil
}

// parseTemplate parses a value of --format as a format string, if it isn't the name of a format.
func (o *dumpFlags) parseTemplate(format ui.Format) (err error) {
	if n, err := strconv.ParseInt(string(format), 10, 64); err == nil && n < 0 { // kcat's -o -10
		return fmt.Errorf("in kafsck, -o sets the output format, not the offset. To print the last records, use --tail %d", -n)
	}
	if !dump.IsTemplate(string(format)) {
		return fmt.Errorf(`--format %q: must be text, table or json, or a format string such as '%%o %%k %%s\n'`, format)
	}
	if o.Template, err = dump.ParseTemplate(string(format)); err != nil {
		return fmt.Errorf("--format: %w", err)
	}
	return nil
}

// check derives the options that the flags imply, and refuses flags that contradict each other. r is the parsed
// command line, which also has the paths and --format. No file has been opened yet.
func (o *dumpFlags) check(r *request) error {
	r.paths = append(withWildcards(o.files), r.paths...) // on Windows, the shell doesn't expand wildcards
	if err := o.expandOffset(r); err != nil {
		return err
	}
	if err := o.checkEnvelope(r); err != nil {
		return err
	}
	if o.ignoresCase {
		if err := o.IgnoreCase(); err != nil {
			return fmt.Errorf("--ignore-case: %w", err)
		}
	}
	o.deriveOptions(r)
	o.isGiven = r.changed
	switch err := o.Validate(); {
	case errors.Is(err, dump.ErrOverviewSelects):
		return fmt.Errorf("--summary %w. To print those records, leave it out", dump.ErrOverviewSelects)
	case err != nil:
		return err
	case o.FromTime > o.ToTime:
		return fmt.Errorf("--from-time %s is after --to-time %s", r.set.Lookup("from-time").Value, r.set.Lookup("to-time").Value)
	case o.DecodesWithSchemas() && o.decode == "never":
		return errors.New("--decode never can't be combined with --schemas, --key-schema, --value-schema or --only-undecodable, which need to decode records")
	}
	return o.checkFormat(r)
}

// expandOffset sets the options that --offset stands for.
func (o *dumpFlags) expandOffset(r *request) error {
	if !r.changed("offset") {
		return nil
	}
	contradicting := []string{"from-offset", "to-offset", "tail", "summary", "verify-index-only", "index-sanity-check"}
	if i := slices.IndexFunc(contradicting, r.changed); i >= 0 {
		return fmt.Errorf("--offset prints a single record, so it can't be combined with --%s", contradicting[i])
	}
	if r.changed("limit") && o.Limit != 1 { // in Kafka's console consumer, --offset is where the output starts
		return errors.New("--offset prints a single record. To print more, use --from-offset with --limit")
	}
	o.FromOffset = o.offset
	o.ToOffset = o.offset
	o.OneRecord = true
	o.Deep = true
	o.PrintData = !o.hex
	return nil
}

// checkEnvelope refuses -J together with another choice of the output format.
func (o *dumpFlags) checkEnvelope(r *request) error {
	if o.envelope && (r.format != ui.Text || o.Template != nil || o.hex || o.summary) {
		return errors.New("-J sets the output format, so it can't be combined with --format, --hex or --summary")
	}
	return nil
}

// deriveOptions sets the options that the flags imply.
func (o *dumpFlags) deriveOptions(r *request) {
	o.HasProducerID = r.changed("producer-id")
	o.HasFromOffset = r.changed("from-offset")
	o.Uncommitted = r.changed("committed") && !o.Committed
	asksForRecords := o.AsksForRecords() || o.decode == "auto" || slices.ContainsFunc(recordFlags(), r.changed)
	switch {
	case o.envelope:
		o.Format = dump.Envelope
	case r.format == ui.Table && asksForRecords && !o.summary:
		o.Format = dump.Table
	case r.format == ui.Table, o.summary:
		o.Format = dump.Overview
	case r.format == ui.JSON:
		o.Format = dump.JSON
	case o.Template != nil:
		o.Format = dump.Formatted
	case o.hex:
		o.Format = dump.Hex
	}
	if i := slices.Index(o.internal[:], true); i >= 0 {
		o.Decode = dumpDecoders[i].topic
	}
	if o.MaxBytes == math.MaxInt32 { // Kafka's default, which means all
		o.MaxBytes = -1
	}
	// Decode treats all records as those of one internal topic, whereas DecodeAuto recognizes internal topics by their
	// directory names. UseSchemas decodes the other topics, with --schemas or the schemas beside the partition.
	o.UseSchemas = o.decode == "auto"
	o.PrintData = o.PrintData || r.changed("key-decoder-class") || r.changed("value-decoder-class")
	o.AddImplied()
	o.DecodeAuto = o.DecodesWithSchemas() || o.decode == "" && o.DecodesByDefault()
	o.SearchDecoded = o.decode != "never" && o.HasPattern()
	o.Configure(&r.Options)
}

// schemaFlags are the flags that name schemas.
var schemaFlags = []string{"schemas", "key-schema", "value-schema"}

// recordFlags are the flags that only change how records are printed.
func recordFlags() []string {
	names := []string{"print-data-log", "skip-record-metadata", "key-decoder-class", "value-decoder-class", "value-format"}
	names = append(names, schemaFlags...)
	for _, d := range dumpDecoders {
		names = append(names, d.flag)
	}
	return names
}

// checkFormat refuses the flags that the chosen output format doesn't support.
func (o *dumpFlags) checkFormat(r *request) error {
	switch {
	case o.hex && r.format != ui.Text:
		return fmt.Errorf("--hex only works with text output, not with --format %s", r.format)
	case o.hex && o.summary, o.hex && o.Template != nil, o.summary && o.Template != nil:
		return errors.New("--hex, --summary and a format string can't be combined, because each sets the output format. Give only one of them")
	}
	flags := recordFlags()
	i := slices.IndexFunc(flags, r.changed)
	switch {
	case o.Format == dump.Overview && o.decode == "auto":
		return errors.New("--summary prints no records, so --decode auto would have no effect. To print records, leave out --summary")
	case i < 0: // none of the record flags was given
	case o.Format == dump.Overview:
		return fmt.Errorf("--summary prints no records, so --%s would have no effect. To print records, leave out --summary", flags[i])
	case o.Format == dump.Hex:
		return fmt.Errorf("--%s has no effect with --hex. To see the bytes of the records, use --hex --deep-iteration", flags[i])
	}
	return nil
}

// uses says which flags have had an effect on a dump of these files. Kafka's tool accepts all combinations of its
// flags, so they aren't usage errors. isKafkasScript means that a program may take a note for a report of damage.
func (o *dumpFlags) uses(inputs *store.Store, files []dump.Summary, isKafkasScript bool) []flagUse {
	var hasIndex, hasBatches, hasUsedValues, hasDecoded, hasSkipped bool
	for _, s := range files {
		hasIndex = hasIndex || s.Kind.IsIndex()
		hasBatches = hasBatches || s.Kind.HasBatches()
		hasUsedValues = hasUsedValues || s.Shown > 0 || s.Decoding.SearchedValues
		hasDecoded = hasDecoded || s.Decoding.HasContents
		hasSkipped = hasSkipped || s.Skipped > 0
	}
	bareLog := logNamedWithoutIndex(inputs)
	hasOnlyOtherFiles := len(files) > 0 && !hasBatches
	printsRecordLines := o.Format == dump.Text && o.ReadsRecords()
	indexFlags := []string{"verify-index-only", "index-sanity-check"}
	filtersOfBatches := []string{"key", "producer-id", "from-time", "to-time", "limit", "max-bytes", "skip-damaged"}
	logFlags := append(recordFlags(), "deep-iteration", "hex", "max-bytes")
	if o.IsRedacted() { // it also removes checksums, and what may be pieces of records, from the dump of any file
		logFlags = slices.DeleteFunc(logFlags, func(flag string) bool { return flag == "value-format" })
	}
	uses := []flagUse{
		{[]string{"verify-index-only"}, !o.IndexSanityCheck, noEffect + "--index-sanity-check overrides it, as in Kafka's tool"},
		{indexFlags, bareLog == "", "checks no index when it is given a .log. To check the indexes of " + bareLog + ", name its .index and .timeindex instead"},
		{indexFlags, hasIndex, "checks no index when flags select records, or when it is given only other files. Name the .index and .timeindex files instead"},
		{filtersOfBatches, o.Format != dump.Overview, noEffect + "an overview counts all intact batches of each log"},
		{logFlags, !hasOnlyOtherFiles || isKafkasScript, noEffect + "none of these files is a log"},
		{[]string{"skip-record-metadata"}, printsRecordLines || isKafkasScript, noEffect + "it only shortens the text that --print-data-log prints"},
		{[]string{"value-format"}, o.PrintData || o.IsRedacted(), noEffect + "keys and values aren't printed. To print them, add --print-data-log"},
		{schemaFlags, o.NeedsDecodedText(), noEffect + "--value-format prints keys and values undecoded"},
		{[]string{"schemas"}, o.KeySchema.Paths == nil || o.ValueSchema.Paths == nil, noEffect + "--key-schema and --value-schema override it"},
		{[]string{"schemas"}, hasDecoded || !hasUsedValues, noEffect + "none of these records has a schema"},
		{[]string{"ignore-case"}, o.HasPattern(), noEffect + "it only changes the patterns of --grep, --key, --value and --header"},
		{[]string{"skip-damaged"}, hasSkipped || o.Committed, "has found no record to leave out"},
	}
	for _, d := range dumpDecoders {
		overridden := noEffect + fmt.Sprintf("the records are decoded as %s records", o.Decode)
		uses = append(uses, flagUse{[]string{d.flag}, d.topic == o.Decode, overridden})
	}
	return uses
}

// logNamedWithoutIndex returns the path of the first .log that the user has named without any of its indexes, or "".
func logNamedWithoutIndex(s *store.Store) string {
	for _, target := range s.Targets() {
		log := target.File
		if log == nil || log.ParsedName.Kind != logdir.KindLog {
			continue
		}
		segment := log.Segment()
		if !slices.ContainsFunc(segment.Indexes(), s.IsNamed) {
			return log.Path
		}
	}
	return ""
}
