//go:build kafka || recipes

package oracle

// Sources of the producer state for a recovery.
const (
	// FromSnapshot uses the newest snapshot at or below the base offset.
	FromSnapshot = "snapshot"
	// FromReplay also replays the earlier segments, as the loader does.
	FromReplay = "replay"
	// FromNothing starts without producers.
	FromNothing = "none"
)

// RecoverOpts configure how to open and recover the segment.
type RecoverOpts struct {
	LogOpts
	// ProducerState is FromSnapshot if empty.
	ProducerState string `json:"producerState,omitempty"`
	// LogStartOffset is used by FromReplay.
	LogStartOffset int64 `json:"logStartOffset,omitempty"`
}

// Recovery is the result of LogSegment.recover on a copy of one segment without its
// index files.
type Recovery struct {
	Logged
	OK bool `json:"ok"`
	// Failure is the exception of recover; the other fields have the state at that
	// point.
	Failure          *Error     `json:"failure"`
	Base             int64      `json:"base"`
	SizeBefore       int64      `json:"sizeBefore"`
	ValidBytes       int64      `json:"validBytes"`
	TruncatedBytes   int64      `json:"truncatedBytes"`
	NextOffset       int64      `json:"nextOffset"`
	LargestTimestamp int64      `json:"largestTimestamp"`
	Files            []File     `json:"files"`
	OffsetIndex      Pairs      `json:"offsetIndex"`
	TimeIndex        Pairs      `json:"timeIndex"`
	TxnIndex         TxnIndex   `json:"txnIndex"`
	Producers        []Producer `json:"producers"`
	// LeaderEpochs holds pairs of epoch and start offset.
	LeaderEpochs [][2]int64 `json:"leaderEpochs"`
}

// File is a file that a request has written.
type File struct {
	Name   string `json:"name"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// Recover recovers a copy of the segment with this base offset, without its index
// files. With OutDir the result is kept in OutDir/<topic>-<n>.
func (c *Client) Recover(dir string, base int64, opts RecoverOpts) *Recovery {
	c.tb.Helper()
	r := new(Recovery)
	c.must("recover", map[string]any{"dir": dir, "base": base}, opts, r)
	return r
}

// LoadOpts describe the state of the log before the load.
type LoadOpts struct {
	LogOpts
	// Clean means that there is a clean-shutdown marker.
	Clean          bool  `json:"clean,omitempty"`
	RecoveryPoint  int64 `json:"recoveryPoint,omitempty"`
	LogStartOffset int64 `json:"logStartOffset,omitempty"`
}

// Loaded is the state of a copied partition directory after a broker has loaded it, and after a
// clean shutdown.
type Loaded struct {
	Logged
	Partition string `json:"partition"`
	Loaded    bool   `json:"loaded"`
	// Failure is the exception of the loader; only Changes is set with it.
	Failure *Error `json:"failure"`

	LogStartOffset int64           `json:"logStartOffset"`
	LogEndOffset   int64           `json:"logEndOffset"`
	Segments       []LoadedSegment `json:"segments"`
	// LastStableOffset is the one after all replicas have caught up.
	LastStableOffset int64      `json:"lastStableOffset"`
	Producers        []Producer `json:"producers"`
	// ChangesByLoad are the changes by the load, Changes those by load and stop.
	ChangesByLoad Changes `json:"changesByLoad"`
	Changes       Changes `json:"changes"`
	Files         []File  `json:"files"`
}

// LoadedSegment is a segment of the loaded log.
type LoadedSegment struct {
	Base               int64  `json:"base"`
	Size               int64  `json:"size"`
	OffsetIndexEntries int    `json:"offsetIndexEntries"`
	TimeIndexEntries   int    `json:"timeIndexEntries"`
	NextOffset         int64  `json:"nextOffset"`
	LargestTimestamp   int64  `json:"largestTimestamp"`
	Error              *Error `json:"error"`
}

// Changes lists how the files changed. A segment that the loader dropped appears as
// added *.deleted files, because the deletion itself is delayed.
type Changes struct {
	Removed []string `json:"removed"`
	Added   []struct {
		Name string `json:"name"`
		Size int64  `json:"size"`
	} `json:"added"`
	Changed []struct {
		Name       string `json:"name"`
		SizeBefore int64  `json:"sizeBefore"`
		SizeAfter  int64  `json:"sizeAfter"`
	} `json:"changed"`
}

// Load loads a copy of a partition directory (named <topic>-<n>) as a starting
// broker does.
func (c *Client) Load(dir string, opts LoadOpts) *Loaded {
	c.tb.Helper()
	l := new(Loaded)
	c.must("load", map[string]any{"dir": dir}, opts, l)
	return l
}

// Append appends the batches of a .log to an empty partition, one at a time as a follower does, and returns its segments.
// With OutDir, the partition is kept in OutDir/appended-0. It needs Kafka 4.0.1 or later.
func (c *Client) Append(file string, opts LogOpts) []LoadedSegment {
	c.tb.Helper()
	l := new(Loaded)
	c.must("append", map[string]any{"file": file}, opts, l)
	return l.Segments
}
