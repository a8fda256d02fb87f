package dump

import (
	"errors"
	"fmt"
	"math"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/segments/dump/pattern"
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
)

// Format is the output format.
type Format uint8

// The formats.
const (
	Text Format = iota
	JSON
	Hex       // batch headers byte by byte
	Overview  // only the summaries and findings
	Formatted // records in the shape of Options.Template
	Table     // records as rows for Options.Rows
	Envelope  // records as the JSON objects of kcat -J
)

// hasOnlyRecords reports whether a format has no place for batches, control records and files without records.
func (f Format) hasOnlyRecords() bool { return f == Formatted || f == Table || f == Envelope }

// isExport reports whether a format passes records on to another program, as kcat does.
func (f Format) isExport() bool { return f == Formatted || f == Envelope }

// Options are the flags of dump.
type Options struct {
	Format   Format
	Template *Template // for the format Formatted
	Rows     RowWriter // for the format Table
	Workers  int
	Terminal bool // stdout is a terminal: control characters are quoted

	// Flags of Kafka's tool.
	PrintData          bool    // --print-data-log: print keys and values too
	Deep               bool    // --deep-iteration: print the records of each batch
	SkipRecordMetadata bool    // with PrintData, print only keys and values
	VerifyIndexOnly    bool    // check indexes without printing their entries
	IndexSanityCheck   bool    // run Kafka's own short check of an index instead of printing it
	MaxBytes           int64   // per log; −1 means all
	KeyText, ValueText Decoder // --key-decoder-class and --value-decoder-class

	// Decode is the internal topic of Kafka whose format all records have;
	// DecodeAuto takes the topic from the directory's name. Records are only
	// decoded if PrintData is set and ValueFormat isn't.
	Decode     topics.Topic
	DecodeAuto bool
	// SearchDecoded lets the patterns match the decoded text of an internal topic, even if the output has the raw bytes.
	SearchDecoded bool
	// UseSchemas decodes other topics with the schemas at the paths of Schemas, or
	// else with those beside the partition.
	UseSchemas bool
	Schemas    []string
	// KeySchema and ValueSchema decode their side of the other topics instead of a registry, if they have Paths.
	KeySchema, ValueSchema schemas.Files
	// KeyFraming and ValueFraming say whether their side is in a registry's frame, if the user knows that.
	KeyFraming, ValueFraming schemas.Framing

	// Flags of kafsck.
	FromOffset, ToOffset int64 // both inclusive
	HasFromOffset        bool  // FromOffset was given, even if it is 0
	OneRecord            bool  // the range is a single offset, and the caller reports an Absence of its record
	FromTime, ToTime     int64 // epoch milliseconds, both inclusive
	Limit                int64 // batches, or records with Deep; −1 means all
	Tail                 int64 // only the last records of each partition or named log; 0 means all
	ProducerID           int64
	HasProducerID        bool

	Key, Value      *pattern.Pattern // only records that match; nil matches all
	Grep            *pattern.Pattern // only records that match in their key, their value or the value of a header
	Headers         []Header         // only records with a matching header for each of these names
	OnlyUndecodable bool             // only records that a consumer can't decode, including values without a schema
	Committed       bool             // only the records that a read_committed consumer gets
	Uncommitted     bool             // an export also has the records of aborted and open transactions
	OnlyDamaged     bool             // only damaged batches
	SkipDamaged     bool             // no unchecked records
	ValueFormat     ValueFormat      // if set, print keys and values undecoded, for example as hex

	redactedText Decoder // for ValueRedacted; it has the secret of the run
}

// DefaultOptions returns options that dump everything as text.
func DefaultOptions() Options {
	return Options{
		Workers: 1, MaxBytes: -1, Limit: -1,
		FromOffset: 0, ToOffset: math.MaxInt64,
		FromTime: math.MinInt64, ToTime: math.MaxInt64,
		KeyText: StringText, ValueText: StringText,
	}
}

// AddImplied sets the options without which the given ones would print nothing, or match the wrong records. Keys and
// values are printed by a format that has only records, by a search, by --tail, and by every decoder. A range
// lists its records, as every other selection does, but only Kafka's text leaves out their contents.
func (o *Options) AddImplied() {
	o.Deep = o.Deep || o.filtersByRange() && o.Format != Overview
	o.UseSchemas = o.UseSchemas || o.Schemas != nil || o.OnlyUndecodable && !o.HasSchemaFile()
	decodes := o.DecodesWithSchemas() || o.Decode != topics.None
	selectsAsJSON := o.Format == JSON && o.HasFilter()
	o.PrintData = o.PrintData || o.Format.hasOnlyRecords() || o.filtersByContent() || o.Tail > 0 || decodes || selectsAsJSON
}

// HasSchemaFile reports whether the application's own schema is given for the keys or the values.
func (o *Options) HasSchemaFile() bool { return o.KeySchema.Paths != nil || o.ValueSchema.Paths != nil }

// DecodesWithSchemas reports whether records are decoded with a registry or with a schema file.
func (o *Options) DecodesWithSchemas() bool { return o.UseSchemas || o.HasSchemaFile() }

// DecodesByDefault reports whether the output has Kafka's internal topics decoded, if no flag says so. An export must print a record
// in the same way with and without a search, and Kafka's text only departs from its tool to show what a pattern has matched.
func (o *Options) DecodesByDefault() bool {
	hasDecoderClass := !o.KeyText.verbatim || !o.ValueText.verbatim
	isForPeople := o.Format == Table || o.Format == Text && o.HasPattern()
	return o.Format == JSON || isForPeople && !hasDecoderClass // JSON has room for both forms
}

// ErrOverviewSelects refuses an overview of selected records. Its text follows the name of a flag.
var ErrOverviewSelects = errors.New("summarizes whole files, so it can't be combined with flags that select records")

// HasFilter reports whether a flag chooses some of the records of a log.
func (o *Options) HasFilter() bool {
	return o.filtersByContent() || o.filtersByRange() || o.Committed || o.Tail > 0
}

// AsksForRecords reports whether the user has picked records or batches in any way, and so wants to see them.
func (o *Options) AsksForRecords() bool {
	return o.HasFilter() || o.Limit >= 0 || o.OnlyDamaged || o.SkipDamaged
}

// contradictsOverview reports whether a filter makes no sense for an overview, which ignores the other filters.
func (o *Options) contradictsOverview() bool {
	byContent := o.Value != nil || o.Grep != nil || o.Headers != nil || o.OnlyUndecodable
	return byContent || o.Committed || o.Tail > 0
}

// Validate returns an error for options that contradict each other, so that the output would be wrong.
func (o *Options) Validate() error {
	switch {
	case o.FromOffset < 0:
		return fmt.Errorf("--from-offset %d: an offset can't be negative. To print the last records, use --tail %d", o.FromOffset, uint64(-o.FromOffset))
	case o.FromOffset > o.ToOffset:
		return fmt.Errorf("--from-offset %d is larger than --to-offset %d", o.FromOffset, o.ToOffset)
	case o.KeySchema.Type != "" && o.KeySchema.Paths == nil:
		return errors.New("--key-type chooses a type in the files of --key-schema, so give that flag too")
	case o.ValueSchema.Type != "" && o.ValueSchema.Paths == nil:
		return errors.New("--value-type chooses a type in the files of --value-schema, so give that flag too")
	case o.KeyFraming != schemas.UnknownFraming && o.KeySchema.Paths == nil && !o.UseSchemas:
		return errors.New("--key-framing says how to decode keys with a schema, so give --key-schema, --schemas or --decode auto too")
	case o.ValueFraming != schemas.UnknownFraming && o.ValueSchema.Paths == nil && !o.UseSchemas:
		return errors.New("--value-framing says how to decode values with a schema, so give --value-schema, --schemas or --decode auto too")
	case o.Format == Overview && o.contradictsOverview():
		return fmt.Errorf("an overview %w", ErrOverviewSelects)
	case o.Tail > 0 && (o.OnlyDamaged || o.MaxBytes >= 0):
		return errors.New("--tail counts records from the end of the log, so it can't be combined with --only-damaged or --max-bytes")
	}
	return nil
}

// Configure sets the options that the store of such a dump needs.
func (o *Options) Configure(s *store.Options) {
	s.Checksums = o.VerifyIndexOnly // the check of an index then verifies the checksums of its log too
	s.Scope = o.Scope()
}

// ReadsRecords reports whether the records inside each batch are read, and not just its header.
func (o *Options) ReadsRecords() bool {
	return o.Deep || o.PrintData || o.Committed || o.filtersByContent()
}

// NeedsDecodedText reports whether there is a use for decoded keys and values. If the ValueFormat hides them, as
// redacted does, only a search has one.
func (o *Options) NeedsDecodedText() bool {
	return o.ValueFormat == ValueDecoded || o.filtersByContent()
}

// filtersByContent reports whether records are chosen by their contents.
func (o *Options) filtersByContent() bool {
	return o.HasPattern() || o.OnlyUndecodable
}

// HasPattern reports whether the dump searches with a regular expression.
func (o *Options) HasPattern() bool {
	return o.Key != nil || o.Value != nil || o.Grep != nil || o.Headers != nil
}

func (o *Options) byOffset() bool {
	return o.HasFromOffset || o.FromOffset > 0 || o.ToOffset < math.MaxInt64
}

func (o *Options) wantedOffsets() offsets.Span {
	return offsets.Span{First: o.FromOffset, Last: o.ToOffset}
}

func (o *Options) byTime() bool { return o.FromTime > math.MinInt64 || o.ToTime < math.MaxInt64 }

// filtersByRange reports whether records are chosen by their offset, time or producer.
func (o *Options) filtersByRange() bool { return o.byOffset() || o.byTime() || o.HasProducerID }

// needsOffsets reports whether records are chosen by their place in the partition's log. Records in
// other files, such as KRaft snapshots, have no such place.
func (o *Options) needsOffsets() bool { return o.byOffset() || o.Tail > 0 }

// selectsRecords reports whether the flags select records. A dump of a directory then leaves out its
// indexes, snapshots and checkpoints, which have no records.
func (o *Options) selectsRecords() bool {
	return o.HasFilter() || o.Format.hasOnlyRecords()
}

// unfiltered returns the options with which an overview reads each log. It counts every batch, so it
// ignores the filters.
func (o *Options) unfiltered() *Options {
	all := DefaultOptions()
	all.Format = o.Format
	all.Workers = o.Workers
	all.Deep = o.Deep
	all.OnlyDamaged = o.OnlyDamaged
	return &all
}

// Scope returns the files that a dump with these options reads. The store uses it to report the files that
// a run has left out.
func (o *Options) Scope() store.Scope {
	scope := store.Scope{
		Logs:    true,
		Indexes: store.IndexesListed, // the indexes are printed, and compared with their log if it exists
		// If the flags select records, the dump skips the segments that can't contain them.
		Selects: o.selectsRecords(),
		Offsets: new(o.wantedOffsets()),
		// A dump of committed records opens only the files that a broker would serve.
		AsBroker: o.Committed,
	}
	// These flags imitate --index-sanity-check and --verify-index-only of kafka-dump-log.sh.
	switch {
	case o.IndexSanityCheck:
		scope.Indexes = store.IndexEndsVerified
	case o.VerifyIndexOnly:
		scope.Indexes = store.IndexesVerified
	}
	return scope
}
