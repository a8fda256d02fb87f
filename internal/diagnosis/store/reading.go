package store

// Reading says whether a run has read a file completely, and if not, why. A check that finds no damage only means
// something for the files that it has read. So a run notes a Reading for each file, and the output counts the files
// that were left out, in phrases such as "3 indexes without a .log".
type Reading uint8

// The readings. Their rows in readingRows describe them.
const (
	Whole Reading = iota
	NotNeeded
	NotRead
	Unreadable
	LogAbsent // an index without its .log
	NoLog
	LogUnreadable
	OffsetIndexAbsent
	IndexAlone // like LogAbsent, but a broker may have deleted the log, or the command only lists a named index
	IndexAbsent
	OnlyIfNamed
	NotNamed
	LogDamaged
	HeadersOnly
	ChecksumsOnly
	EndsOnly
	BaseInferred
	NotChosen
	PartitionNotChosen
	readings // the number of readings
)

// Weight says how much a Reading limits the result of a run. Higher values are worse.
type Weight uint8

// The weights.
const (
	Harmless   Weight = iota // nothing that the result depends on was left out
	Asked                    // the user chose to leave it out
	Partial                  // the result only holds for what was read
	Incomplete               // the output must say that something is unchecked
	// Unproven fails a run that found no damage, unless the user has accepted it.
	Unproven
	// Failed fails every run. The reader has reported why.
	Failed
)

type readingRow struct {
	name   string // in JSON
	inPart bool   // a part of the file was checked
	weight Weight
	// The output has the count, the noun and then why: "3" + "indexes" + "without a .log".
	noun, why string
}

var readingRows = [readings]readingRow{
	Whole:              {"whole", false, Harmless, "file", ""},
	NotNeeded:          {"not-needed", false, Harmless, "file", "that the answer doesn't depend on"},
	NotRead:            {"not-read", false, Unproven, "file", "that kafsck didn't read"},
	Unreadable:         {"unreadable", false, Failed, "path", "that kafsck can't read"},
	LogAbsent:          {"log-absent", false, Unproven, "index", "without a .log"},
	NoLog:              {"no-log", false, Unproven, "partition", "without a .log"},
	LogUnreadable:      {"log-unreadable", false, Unproven, "index", "beside a .log that kafsck can't read"},
	OffsetIndexAbsent:  {"offset-index-absent", true, Unproven, "time index", "whose entries can't be verified, because the .index is missing (kafsck rebuild-index creates it)"},
	IndexAlone:         {"index-alone", false, Incomplete, "index", "without a .log"},
	IndexAbsent:        {"index-absent", false, Incomplete, "log", "with a missing index"},
	OnlyIfNamed:        {"not-unpacked", false, Incomplete, "file", "that kafsck skips unless you give its path"},
	NotNamed:           {"not-named", true, Partial, "log", "without the indexes (give the directory to include them)"},
	LogDamaged:         {"log-damaged", true, Partial, "index", "that can only be compared with the intact part of a damaged .log"},
	HeadersOnly:        {"headers-only", true, Partial, "log", "whose checksums were not verified"},
	ChecksumsOnly:      {"checksums-only", true, Partial, "log", "whose records were not decoded"},
	EndsOnly:           {"ends-only", true, Partial, "index", "(like Kafka's tool, this tests only the start and the end of the file; --verify-index-only checks every entry)"},
	BaseInferred:       {"base-inferred", true, Partial, "index", "whose base offset is inferred from its own entries"},
	NotChosen:          {"not-chosen", false, Asked, "file", "that your flags exclude"},
	PartitionNotChosen: {"partition-not-chosen", false, Asked, "partition", "that your flags exclude"},
}

// String returns the name in JSON.
func (r Reading) String() string { return readingRows[r].name }

// InPart reports whether a part of such a file was checked.
func (r Reading) InPart() bool { return readingRows[r].inPart }

// Weight returns how much such a file limits the result of a run.
func (r Reading) Weight() Weight { return readingRows[r].weight }
