package finding

import "github.com/kafsck/kafsck/internal/finding/effect"

// Internal has what kafsck's own commands know about some findings, beyond their Detail. JSON omits it, so a finding that
// was read from a file has none of it.
type Internal struct {
	// AfterTruncation means that a recovery wouldn't reach the damage, because it truncates the log at an earlier one.
	AfterTruncation bool
	// AtDamage is what damaged bytes do to the readers of their log. It is effect.None if that is the usual effect in their partition.
	AtDamage effect.Kind
	// BrokerRefusesFile means that a broker fails at a malformed text file. That depends on the kind of file, and on the release.
	BrokerRefusesFile bool
	// DeclaredOffset is what a damaged header gives as the first offset, or −1 without a header. It is only set if
	// that isn't the finding's Offset, and keeps the finding's fingerprint unchanged.
	DeclaredOffset *int64
	// DeletedBelow is the log start offset, if that is inside or after the log with the fault.
	DeletedBelow int64
	// EntryIsLeftOut means that the finding has none of the numbers of its index entry, which may be a piece of a record.
	EntryIsLeftOut bool
	// EscapesRecovery means that the next startup leaves damaged bytes in the log, for example after a clean shutdown.
	// Detail.LostBatches and Detail.LostRecords are then about a later recovery.
	EscapesRecovery bool
	// MayLackMore means that no file shows where the missing records end.
	MayLackMore bool
	// MisleadsNobody means that the file was checked for every kind of harm, and does none.
	MisleadsNobody bool
	// NegativeEpoch means that a leader-epoch-checkpoint is malformed only because it has a negative number, which
	// brokers before 2.7 accept.
	NegativeEpoch bool
	// ImpossibleOffset is the offset in the header of an incomplete batch or in an index entry, if that must be garbage. It
	// isn't shown, but keeps the finding's fingerprint unchanged.
	ImpossibleOffset *int64
	// InCopy means that a log that is incomplete or lacks records is outside a broker's log dir.
	InCopy bool
	// MissingEpoch and MissingEpochStart are the entry that an EpochMissing finding is about.
	MissingEpoch      int32
	MissingEpochStart int64
	// NotKafka means that a path is unsupported because it isn't one of Kafka's files or directories.
	NotKafka bool
	// OffsetOfFirstEntry is the Offset that the first index entry alone would give the
	// finding. It is only set if a later entry does more harm, and so determines Offset. It keeps the older form
	// of the finding's fingerprint unchanged, by which other tools match findings between runs.
	OffsetOfFirstEntry *int64
	// StoredRecords is the number of records in the directory or files that the finding is about, if they were counted.
	StoredRecords *int64
	// TooNew means that the data is intact, but that the Kafka release given by the user can't read it.
	TooNew bool
	// UnreadLog names a log that kafsck can't read. It may have the records that the finding reports as missing.
	UnreadLog string
	// WrongSnapshot applies if a producer snapshot has an open transaction that no marker in the log will end. It means
	// that the snapshot never matched the log, rather than having become outdated.
	WrongSnapshot bool
}
