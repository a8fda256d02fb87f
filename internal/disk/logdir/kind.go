package logdir

import (
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/finding"
)

// Kind is the purpose of a file, whatever suffix it has. The table in table.go
// describes each kind.
type Kind uint8

// The kinds of file.
const (
	KindUnknown Kind = iota
	KindLog
	KindOffsetIndex
	KindTimeIndex
	KindTxnIndex
	KindProducerSnapshot
	KindKRaftCheckpoint
	KindBootstrapCheckpoint
	KindLeaderEpochCheckpoint
	KindRecoveryPoints
	KindHighWatermarks
	KindLogStarts
	KindCleanerOffsets
	KindPartitionMetadata
	KindMetaProperties
	KindCleanShutdown
	KindLock
	KindQuorumState
	kinds // number of kinds
)

// About describes a kind of file.
type About struct {
	// Name is the whole name, or an extension if the name begins with an offset.
	Name string
	// InLogDir means that the file is in the log directory itself.
	InLogDir bool
	// Role says how the file depends on the partition's logs.
	Role Role
	// Releases are the Kafka releases that read the file. Source names the class in Kafka's source code that handles
	// it, with the KIP if there is one, as in "TimeIndex (KIP-33)".
	Releases kafkaversion.Range
	Source   string
	// Missing is what happens if a broker starts without the file.
	Missing string
	// Content reads a file of this kind. It is nil for logs, indexes and empty
	// files.
	Content *Content
}

// Role says how a kind of file depends on the logs of its partition, and therefore what rebuild-index, repair and
// salvage do with it.
type Role uint8

const (
	// Standalone is a file that no rule for segments touches. Restoring it needs a rule of its own.
	Standalone Role = iota
	// SegmentLog has the records of a segment. It can only be restored from another replica.
	SegmentLog
	// SegmentIndex is rebuilt from the log of its segment. repair replaces it whenever it rewrites or removes that log.
	SegmentIndex
	// StateOfLog is rebuilt from all logs before the offset in its name.
	StateOfLog
)

// Content describes the content of a small file.
type Content struct {
	// Entry is the type of an entry in JSON.
	Entry string
	// Scan yields the entries, as values for encoding/json.
	Scan Scanner
	// Malformed is the code for a file that Scan rejects.
	Malformed finding.Code
}

// About returns the row of the table. It is empty for KindUnknown.
func (k Kind) About() *About { return &table[k] }

// Kinds returns all kinds that a broker writes.
func Kinds() []Kind {
	all := make([]Kind, 0, kinds-1)
	for k := KindUnknown + 1; k < kinds; k++ {
		all = append(all, k)
	}
	return all
}

// String returns the extension or the name of the files of a kind.
func (k Kind) String() string {
	if k == KindUnknown {
		return "unknown"
	}
	return table[k].Name
}

// Numbered reports whether names of this kind begin with an offset.
func (k Kind) Numbered() bool {
	return !table[k].InLogDir && strings.HasPrefix(table[k].Name, ".")
}

// IsIndex reports whether the kind is one of the three indexes of a segment.
func (k Kind) IsIndex() bool { return table[k].Role == SegmentIndex }

// IsSegment reports whether the kind is a log or one of its indexes.
func (k Kind) IsSegment() bool { return table[k].Role == SegmentLog || k.IsIndex() }

// IsDerived reports whether files of this kind can be rebuilt from the logs.
func (k Kind) IsDerived() bool { return table[k].Role == StateOfLog || k.IsIndex() }

// IsStandalone reports whether the kind is neither a log nor derived from logs.
func (k Kind) IsStandalone() bool { return table[k].Role == Standalone }

// SegmentKinds are the kinds of a segment's files, beginning with the log. IndexKinds are those of its indexes.
var (
	SegmentKinds = kindsThat(Kind.IsSegment)
	IndexKinds   = kindsThat(Kind.IsIndex)
)

func kindsThat(match func(Kind) bool) []Kind {
	return slices.DeleteFunc(Kinds(), func(k Kind) bool { return !match(k) })
}

// HasBatches reports whether files of this kind consist of record batches.
func (k Kind) HasBatches() bool {
	return k == KindLog || k == KindKRaftCheckpoint || k == KindBootstrapCheckpoint
}

// IsOffsetCheckpoint reports whether the kind is one of the four checkpoints of a
// log directory.
func (k Kind) IsOffsetCheckpoint() bool {
	return slices.Contains(Checkpoints[:], k)
}

// remoteEpochsExtension is the extension of the leader epochs of a remote segment.
const remoteEpochsExtension = ".leader_epoch_checkpoint"

// kindsByName maps extensions and whole names to kinds.
var kindsByName = func() map[string]Kind {
	byName := make(map[string]Kind, kinds)
	for _, kind := range Kinds() {
		byName[table[kind].Name] = kind
	}
	return byName
}()
