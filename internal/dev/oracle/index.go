//go:build kafka || recipes

package oracle

// Pairs is an offset index (absolute offset, position) or a time index
// (timestamp, absolute offset).
type Pairs struct {
	Exists bool  `json:"exists"`
	Size   int64 `json:"size"`
	// OpenError is set if the class could not open the file; all other fields are
	// then empty.
	OpenError *Error     `json:"openError"`
	Sanity    Check      `json:"sanity"`
	Entries   [][2]int64 `json:"entries"`
}

// TxnIndex is a transaction index.
type TxnIndex struct {
	Exists    bool         `json:"exists"`
	Size      int64        `json:"size"`
	Sanity    Check        `json:"sanity"`
	Entries   []AbortedTxn `json:"entries"`
	ReadError *Error       `json:"readError"`
}

// AbortedTxn is an entry of a transaction index.
type AbortedTxn struct {
	ProducerID       int64 `json:"producerId"`
	FirstOffset      int64 `json:"firstOffset"`
	LastOffset       int64 `json:"lastOffset"`
	LastStableOffset int64 `json:"lastStableOffset"`
}

// Check is the result of a sanityCheck method.
type Check struct {
	OK    bool   `json:"ok"`
	Error *Error `json:"error"`
}

// Snapshot is a producer state snapshot.
type Snapshot struct {
	Logged
	Name      string     `json:"name"`
	Size      int64      `json:"size"`
	Producers []Producer `json:"producers"`
	ReadError *Error     `json:"readError"`
}

// Producer is one producer's state.
type Producer struct {
	ProducerID            int64           `json:"producerId"`
	ProducerEpoch         int16           `json:"producerEpoch"`
	CoordinatorEpoch      int32           `json:"coordinatorEpoch"`
	LastTimestamp         int64           `json:"lastTimestamp"`
	CurrentTxnFirstOffset *int64          `json:"currentTxnFirstOffset"`
	Batches               []ProducerBatch `json:"batches"`
}

// ProducerBatch is one of the (at most five) batches that a broker remembers for a
// producer.
type ProducerBatch struct {
	FirstSeq    int32 `json:"firstSeq"`
	LastSeq     int32 `json:"lastSeq"`
	FirstOffset int64 `json:"firstOffset"`
	LastOffset  int64 `json:"lastOffset"`
	Timestamp   int64 `json:"timestamp"`
}

// Indexes is the content of the index files next to a log.
type Indexes struct {
	Logged
	Base        int64    `json:"base"`
	OffsetIndex Pairs    `json:"offsetIndex"`
	TimeIndex   Pairs    `json:"timeIndex"`
	TxnIndex    TxnIndex `json:"txnIndex"`
	// Snapshot is nil if no such file exists.
	Snapshot *Snapshot `json:"snapshot"`
	// SegmentSanity is the result of all checks by the loader after a clean shutdown; nil without a
	// log file.
	SegmentSanity *Check `json:"segmentSanity"`
}

// Indexes reads the index files of the segment with this base offset.
func (c *Client) Indexes(dir string, base int64, opts LogOpts) *Indexes {
	c.tb.Helper()
	x := new(Indexes)
	c.must("indexes", map[string]any{"dir": dir, "base": base}, opts, x)
	return x
}

// Snapshot reads a .snapshot file.
func (c *Client) Snapshot(file string) *Snapshot {
	c.tb.Helper()
	s := new(Snapshot)
	c.must("snapshot", map[string]any{"file": file}, nil, s)
	return s
}

// LookupOpts configure how to open and read the segment.
type LookupOpts struct {
	LogOpts
	// KeepZeroTail keeps the preallocated tail of a live index, to see how the
	// classes treat it. Otherwise it is removed (in a copy).
	KeepZeroTail bool `json:"-"`
	// MaxBytes limits each read; the first batch is always read completely.
	MaxBytes int `json:"maxBytes,omitempty"`
}

// Lookup holds the results in the order of the targets.
type Lookup struct {
	Logged
	Base               int64          `json:"base"`
	OffsetIndexEntries int            `json:"offsetIndexEntries"`
	TimeIndexEntries   int            `json:"timeIndexEntries"`
	ByOffset           []OffsetAnswer `json:"byOffset"`
	ByTime             []TimeAnswer   `json:"byTime"`
}

// IndexEntry is the entry from which a lookup starts to scan.
type IndexEntry struct {
	Offset   int64 `json:"offset"`
	Position int64 `json:"position"`
}

// OffsetAnswer is the result of looking up an offset in the segment.
type OffsetAnswer struct {
	Offset     int64      `json:"offset"`
	IndexEntry IndexEntry `json:"indexEntry"`
	// Found is the first batch whose last offset is at least the target, nil
	// if there is none.
	Found *struct {
		BatchBaseOffset int64 `json:"batchBaseOffset"`
		Position        int64 `json:"position"`
		BatchSize       int32 `json:"batchSize"`
	} `json:"found"`
	// Read is what a fetch from the target returns.
	Read *struct {
		Position             int64 `json:"position"`
		Bytes                int32 `json:"bytes"`
		BatchBaseOffset      int64 `json:"batchBaseOffset"`
		BatchLastOffset      int64 `json:"batchLastOffset"`
		FirstRecordAtOrAfter *struct {
			Offset    int64 `json:"offset"`
			Timestamp int64 `json:"timestamp"`
		} `json:"firstRecordAtOrAfter"`
	} `json:"read"`
	Error *Error `json:"error"`
}

// TimeAnswer is the result of looking up a timestamp in the segment.
type TimeAnswer struct {
	Timestamp int64 `json:"timestamp"`
	// TimeIndexEntry has timestamp -1 if the target is below the first entry.
	TimeIndexEntry struct {
		Timestamp int64 `json:"timestamp"`
		Offset    int64 `json:"offset"`
	} `json:"timeIndexEntry"`
	IndexEntry IndexEntry `json:"indexEntry"`
	Found      *struct {
		Timestamp   int64  `json:"timestamp"`
		Offset      int64  `json:"offset"`
		LeaderEpoch *int32 `json:"leaderEpoch"`
	} `json:"found"`
	Error *Error `json:"error"`
}

// Lookup looks up offsets and timestamps in one segment, with its index files.
func (c *Client) Lookup(dir string, base int64, offsets, timestamps []int64, opts LookupOpts) *Lookup {
	c.tb.Helper()
	l := new(Lookup)
	c.must("lookup", map[string]any{"dir": dir, "base": base, "offset": offsets, "timestamp": timestamps,
		"trimIndexes": !opts.KeepZeroTail}, opts, l)
	return l
}
