package finding

import (
	"encoding/json"
	"fmt"
	"reflect"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
)

// MostOfCode is how many findings of one code a file may have; later ones are
// counted in the last of them. It limits memory whatever a file contains.
const MostOfCode = 64

// Finding is one fault, or one thing useful to know, with its position.
// Positions, offsets and slots that don't apply are −1, which JSON shows as
// null.
type Finding struct {
	Code        Code // the kind of fault, such as records-missing
	Severity    Severity
	File        string // begins with the PATH that the user gave
	DirName     string // of the directory that has File, such as orders-0, also if that PATH is "."; not in JSON
	Position    int64  // first affected byte
	EndPosition int64  // after the last affected byte
	Offset      int64  // first affected offset
	LastOffset  int64  // last affected offset
	Slot        int64  // of an index entry, from 0
	Message     string // what was found and what was expected
	Broker      string // what a broker does about it
	Detail      Detail
	Internal    Internal
}

// Detail has the fields that only some findings have. Fields that don't apply
// are omitted from JSON. They are sorted by name.
type Detail struct {
	// AtStartup is set if the last entry of an .index would give the broker a wrong log end offset at startup. It
	// repeats the part of Finding.Broker that says so.
	AtStartup string `json:"atStartup,omitempty"`
	Baseline  bool   `json:"baseline,omitempty"` // an earlier run had it (--baseline), so it is tolerated
	Bytes     *int64 `json:"bytes,omitempty"`    // size of a file
	// BatchPosition is where a batch begins in the segment's log, if the files don't show whether that batch or an index
	// entry has the wrong offset.
	BatchPosition *int64 `json:"batchPosition,omitempty"`
	// BeforeLogStart means that a fault in a log only concerns deleted offsets, so that no consumer meets it.
	BeforeLogStart bool `json:"beforeLogStart,omitempty"`
	// ContinueOffset is the first offset after a fault in a log at which the batches are intact again.
	ContinueOffset *int64 `json:"continueOffset,omitempty"`
	Count          int64  `json:"count,omitempty"`          // how many faults are in the finding; 0 also means one
	EntryOffset    *int64 `json:"entryOffset,omitempty"`    // what an index entry says
	EntryPosition  *int32 `json:"entryPosition,omitempty"`  //
	EntryTimestamp *int64 `json:"entryTimestamp,omitempty"` //
	// DirectoryMissing means that the whole directory of the partition is gone. File is the log with which it would begin.
	DirectoryMissing bool `json:"directoryMissing,omitempty"`
	// Evidence proves that records existed that are missing now.
	Evidence  []Claim `json:"evidence,omitempty"`
	Exception string  `json:"exception,omitempty"` // the class that a broker throws
	// FirstMessage is the Message about the first of several index entries, without the count of the others.
	FirstMessage string  `json:"firstMessage,omitempty"`
	Group        *uint32 `json:"group,omitempty"` // id of a Unix group that would give the broker's user access
	// Harms are the kinds of harm that Finding.Broker describes for a damaged index, the worst first. Damage of a log
	// only has the two that concern startup, StartupFails and WrongLogEnd.
	Harms           []Harm `json:"harms,omitempty"`
	IndexEntriesOff int64  `json:"indexEntriesOff,omitempty"` // entries that damage of the log has made wrong
	// KeepsLaterSegments means that the recovery which truncates the log here only covers this segment.
	KeepsLaterSegments bool   `json:"keepsLaterSegments,omitempty"`
	LastSlot           int64  `json:"lastSlot,omitempty"`     // of the last index entry concerned, where there are several
	Line               int    `json:"line,omitempty"`         // of a text file, from 1
	LoadsSince         string `json:"loadsSince,omitempty"`   // the release from which on the group coordinator loads the replica
	LogStart           *int64 `json:"logStart,omitempty"`     // offset at which a metadata log begins
	LogTimestamp       *int64 `json:"logTimestamp,omitempty"` // the largest one of a segment
	LostBatches        *int64 `json:"lostBatches,omitempty"`  // intact ones that a recovery would cut off
	LostRecords        *int64 `json:"lostRecords,omitempty"`  //
	// OtherPosition is where a neighbouring batch begins, if the files don't show which of the two has the wrong offsets.
	OtherPosition *int64 `json:"otherPosition,omitempty"`
	// MayHideBatches means that zeros at the end of a log have room for a batch, and aren't known to be unused space.
	MayHideBatches bool   `json:"mayHideBatches,omitempty"`
	Partition      *int32 `json:"partition,omitempty"` // number, with Topic
	ProducerID     *int64 `json:"producerId,omitempty"`
	Record         *int   `json:"record,omitempty"` // within its batch, from 0
	// RecordsAtRisk means that a broker would delete or never serve intact records, although this is only a warning.
	RecordsAtRisk bool `json:"recordsAtRisk,omitempty"`
	// ResumeOffset is the first offset after a fault that a broker can find, if that is later than ContinueOffset.
	ResumeOffset *int64 `json:"resumeOffset,omitempty"`
	Topic        string `json:"topic,omitempty"`
	// Unreachable means that a broker can find none of the intact batches after a fault.
	Unreachable bool `json:"unreachable,omitempty"`
}

// Records returns how many records are affected, without deleted ones. It is −1 if the finding doesn't have
// the number.
func (f *Finding) Records() int64 {
	if f.Detail.LostRecords != nil && f.Internal.StoredRecords == nil {
		return max(f.OwnRecords(), *f.Detail.LostRecords)
	}
	return f.OwnRecords()
}

// OwnRecords is Records without the intact ones that a recovery would delete after the damage.
func (f *Finding) OwnRecords() int64 {
	if f.Internal.StoredRecords != nil {
		return *f.Internal.StoredRecords
	}
	records := int64(-1)
	if f.Offset >= 0 {
		last := max(f.Offset, f.LastOffset)
		records = max(0, last+1-max(f.Offset, f.Internal.DeletedBelow))
	}
	// In a compacted log, the offsets between two intact batches can be far more than the records that were there.
	// So count at most one record for each damaged byte.
	betweenNeighbours := f.Detail.ContinueOffset != nil && !f.Code.IsTail() && !f.SpoilsContent()
	if betweenNeighbours || f.Code == BatchCRCMismatch {
		records = min(records, max(1, f.EndPosition-f.Position))
	}
	return records
}

// ShownPath returns the path under which people are told of a finding. That is its file, unless the whole directory of
// that file is missing.
func ShownPath(f *Finding) string {
	if f.Detail.DirectoryMissing {
		return f.Dir()
	}
	return f.File
}

// OnlyUnchecked reports whether the finding says no more than that kafsck couldn't check some data.
func OnlyUnchecked(f *Finding) bool { return f.Code.Unchecked() || f.Internal.UnreadLog != "" }

// NeedsNewerRelease reports whether the finding is an error about intact data that the user's Kafka release can't
// read. No repair helps then.
func NeedsNewerRelease(f *Finding) bool { return f.Internal.TooNew && f.Severity == Error }

// IsZero reports whether no field is set.
func (d *Detail) IsZero() bool { return reflect.ValueOf(d).Elem().IsZero() }

// Claim is a file's evidence for offsets that existed.
type Claim struct {
	File       string `json:"file"`
	Says       string `json:"says"`
	LastOffset int64  `json:"lastOffset"` // the highest offset that existed according to the file
}

// At is About for a path that comes from no listing.
func At(code Code, path string) Finding { return About(code, SubjectAt(path)) }

// About returns a finding with code and file set. Its severity and its consequence are the code's own, and the other
// fields don't apply yet.
func About(code Code, file Subject) Finding {
	f := Finding{Position: -1, EndPosition: -1, Offset: -1, LastOffset: -1, Slot: -1}
	f.SetFile(file)
	f.Recode(code)
	return f
}

// Count returns how many faults the finding represents.
func (f *Finding) Count() int64 { return max(1, f.Detail.Count) }

// DamagesLog reports whether the finding is an error in a log's batches.
func (f *Finding) DamagesLog() bool { return f.Severity == Error && f.Code.Area() == AreaLog }

// Others returns the end of the message of a finding that represents several faults, else "".
func Others(f *Finding) string {
	more := f.Count() - 1
	if more == 0 {
		return ""
	}
	noun, verb := "more place", "have"
	if f.Slot >= 0 {
		noun = "more entry"
	}
	if more == 1 {
		verb = "has"
	}
	return fmt.Sprintf("; %s %s this fault", text.Count(more, noun), verb)
}

// LastSlot returns the slot of the last fault, −1 if the finding isn't about
// index entries.
func (f *Finding) LastSlot() int64 { return max(f.Slot, f.Detail.LastSlot) }

// Extend adds a later fault with the same code to the finding.
func (f *Finding) Extend(o *Finding) {
	f.Fold(o.Count(), o.LastSlot(), o.EndPosition, o.LastOffset)
	f.Severity = max(f.Severity, o.Severity)
	f.Detail.ContinueOffset = o.Detail.ContinueOffset
	f.Detail.ResumeOffset = o.Detail.ResumeOffset
	f.Detail.Unreachable = o.Detail.Unreachable
	if f.Detail.BeforeLogStart && !o.Detail.BeforeLogStart {
		f.Detail.BeforeLogStart = false
		SetUsualEffect(f)
	}
	if f.Offset < 0 && f.Slot < 0 {
		f.Offset = o.Offset
	}
}

// Fold adds count later faults of the same kind to the finding. The last of
// them is in slot, and ends at end with lastOffset. −1 means that a value
// doesn't apply.
func (f *Finding) Fold(count, slot, end, lastOffset int64) {
	f.Detail.Count = f.Count() + count
	if slot > f.Slot {
		f.Detail.LastSlot = max(f.Detail.LastSlot, slot)
	}
	f.EndPosition = max(f.EndPosition, end)
	f.LastOffset = max(f.LastOffset, lastOffset)
}

// object is a finding as written to JSON.
type object struct {
	Type        string           `json:"type"`
	Code        Code             `json:"code"`
	Severity    string           `json:"severity"`
	File        string           `json:"file"`
	Position    jsonvalue.Offset `json:"position"`
	EndPosition jsonvalue.Offset `json:"endPosition"`
	Offset      jsonvalue.Offset `json:"offset"`
	LastOffset  jsonvalue.Offset `json:"lastOffset"`
	Slot        jsonvalue.Offset `json:"slot"`
	Message     string           `json:"message"`
	Broker      string           `json:"broker"`
	Detail      *Detail          `json:"detail"`
}

// AppendJSON appends the finding as one JSON object, without a newline.
func (f *Finding) AppendJSON(dst []byte) []byte {
	encoded, err := json.Marshal(object{
		"finding", f.Code, f.Severity.String(), f.File, jsonvalue.Offset(f.Position), jsonvalue.Offset(f.EndPosition),
		jsonvalue.Offset(f.Offset), jsonvalue.Offset(f.LastOffset), jsonvalue.Offset(f.Slot), f.Message, f.Broker, &f.Detail,
	})
	if err != nil {
		return append(dst, "null"...)
	}
	return append(dst, encoded...)
}

// ParseJSON parses an object written by AppendJSON.
func ParseJSON(text []byte) (Finding, error) {
	o := object{Position: -1, EndPosition: -1, Offset: -1, LastOffset: -1, Slot: -1, Detail: new(Detail)}
	if err := json.Unmarshal(text, &o); err != nil {
		return Finding{}, err
	}
	code, known := ParseCode(string(o.Code))
	severity, err := ParseSeverity(o.Severity)
	if err != nil {
		return Finding{}, err
	}
	if o.Type != "finding" || !known || o.Detail == nil {
		return Finding{}, fmt.Errorf("no finding of a known code: %.100q", text)
	}
	f := Finding{
		Code: code, Severity: severity, Position: int64(o.Position), EndPosition: int64(o.EndPosition),
		Offset: int64(o.Offset), LastOffset: int64(o.LastOffset), Slot: int64(o.Slot), Message: o.Message, Broker: o.Broker, Detail: *o.Detail,
	}
	f.SetStoredFile(o.File)
	return f, nil
}
