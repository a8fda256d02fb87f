package finding

// Class groups the finding codes by their kind of damage, which determines how a repair fixes them.
// Every code's Explanation has a class.
type Class uint8

// The classes.
const (
	_              Class = iota
	Informs              // nothing has to be done
	BrokenBytes          // a log has bytes that are no batch, or a batch that must be written again
	LacksBatches         // a log lacks batches that it had, or that another copy has
	Misplaced            // a batch's offsets are out of order, or outside its segment's range
	Lagging              // the log is intact, but another replica has later records
	LacksMarker          // the log has all its records, but a transaction needs a marker that no coordinator will send
	BadContent           // a malformed batch has a valid checksum, so a repair only replaces it with --prefer
	BadMetadataLog       // a fault that only the metadata log can have
	Derived              // an index or producer snapshot is faulty, and can be rebuilt from the log
	BadCheckpoint        // a checkpoint file is invalid; a repair rewrites it or moves it away
	BadTopicID           // the topic id is missing or wrong; a repair writes partition.metadata
	Foreign              // a file or directory doesn't belong in the log dir; a repair moves it out
	BadOwner             // files have the wrong owner; a repair gives them to the broker's user
	ByHand               // the explanation lists what the operator can do
)

// Class returns the class of the code.
func (c Code) Class() Class { return c.row().class }

// HarmsLog reports whether the class means that batches of a log are missing, damaged or misplaced.
func (c Class) HarmsLog() bool { return c == BrokenBytes || c == LacksBatches || c == Misplaced }

// NeedsBatches reports whether the remedy is to take batches from the other copies.
func (c Class) NeedsBatches() bool { return c.HarmsLog() || c == Lagging }
