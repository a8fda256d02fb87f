package finding

// Class says what kind of harm a code is, and so what removes it. Every row names one.
type Class uint8

// The classes.
const (
	_              Class = iota
	Informs              // nothing has to be done
	BrokenBytes          // a log has bytes that are no batch, or a batch that must be written again
	LacksBatches         // a log lacks batches that it had, or that another copy has
	Misplaced            // the offsets of a batch don't fit its place
	Lagging              // the log is intact, but another one goes further
	BadContent           // the checksum is right, so only the operator can prefer another copy
	BadMetadataLog       // about what only the metadata log has
	Derived              // the file can be made from the log again
	BadCheckpoint        // the checkpoint is written again, or moved away
	BadTopicID           // partition.metadata is written
	Foreign              // the file or directory leaves the log dir
	BadOwner             // the files are given to the broker's user
	ByHand               // the explanation lists what the operator can do
)

// Class returns the class in the row of the code.
func (c Code) Class() Class { return c.row().class }

// HarmsLog reports whether a log lacks batches, or has bytes that are none.
func (c Class) HarmsLog() bool { return c == BrokenBytes || c == LacksBatches || c == Misplaced }

// NeedsBatches reports whether the remedy is to take batches from the other copies.
func (c Class) NeedsBatches() bool { return c.HarmsLog() || c == Lagging }

// effect says whether a broker starts on a log dir whose own files have a finding. Every row
// names one. What happens to a partition is up to the model of the start.
type effect uint8

const (
	_ effect = iota
	brokerStarts
	brokerStops
)

// StopsInLogDir reports whether the code stops the start if it is found in a log dir itself,
// outside the partitions. The only batches there are those of bootstrap.checkpoint.
func (c Code) StopsInLogDir() bool { return c.row().inLogDir == brokerStops }
