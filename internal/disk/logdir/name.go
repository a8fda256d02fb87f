package logdir

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Suffix follows the extension of a file that is not in use, or no longer.
type Suffix string

// The suffixes. Brokers write the first five, kafsck writes Backup and Rebuilding.
const (
	NoSuffix   Suffix = ""
	Deleted    Suffix = "deleted" // a broker deletes it after the delay, or when it starts
	Cleaned    Suffix = "cleaned" // written by the cleaner or a split, not in use yet
	Swap       Suffix = "swap"    // complete, about to replace its source files
	Part       Suffix = "part"    // a KRaft snapshot being written
	Temporary  Suffix = "tmp"     // a temporary file that wasn't renamed
	Backup     Suffix = "bak"     // NAME.bak-<UTC time>: kept by rebuild-index
	Rebuilding Suffix = "new"     // NAME.kafsck-<random>.new: written by kafsck before its rename
)

const (
	backupMark     = ".bak-"
	rebuildingMark = ".kafsck-"
	backupTime     = "20060102T150405.000000000Z"
)

// FileName returns the name that a broker gives the file of a base offset.
func FileName(base int64, kind Kind) string { return fmt.Sprintf("%020d%s", base, kind) }

// BackupName returns the name under which rebuild-index keeps the old file.
func BackupName(name string, at time.Time) string {
	return name + backupMark + at.UTC().Format(backupTime)
}

// TempName returns the name of an incomplete file, which is renamed to name when it
// is complete.
func TempName(name string, random uint32) string {
	return name + rebuildingMark + strconv.FormatUint(uint64(random), 10) + "." + string(Rebuilding)
}

// CutTemp returns the final name of a file with a name from TempName.
func CutTemp(name string) (original string, ok bool) {
	front, ok := strings.CutSuffix(name, "."+string(Rebuilding))
	if original, _, found := strings.CutLast(front, rebuildingMark); ok && found && original != "" {
		return original, true
	}
	return name, false
}

// RepairTemp is the name that a repair passes to TempName for all its new files.
const RepairTemp = "repair"

// IsRepairTemp reports whether a repair has prepared a file, and hasn't put it in place yet.
func IsRepairTemp(name string) bool {
	original, ok := CutTemp(name)
	return ok && original == RepairTemp
}

// Name is the parsed name of a file.
type Name struct {
	Kind   Kind
	Suffix Suffix // the outermost one
	// BaseOffset is the number before the first dot: the base offset of a segment,
	// the end offset (exclusive) of a producer snapshot or KRaft checkpoint. It is
	// only valid with HasOffset.
	BaseOffset int64
	// HasOffset is false if a name that needs an offset has none that can be
	// parsed. A broker that finds such a segment file doesn't start.
	HasOffset bool
	// Epoch is the leader epoch in the name of a KRaft checkpoint, else −1.
	Epoch int32
	// RemoteID is the segment id, 22 characters, in the names of tiered
	// storage: the index cache (OFFSET_ID.index) and LocalTieredStorage
	// (OFFSET-ID.log); else "".
	RemoteID string
	// BackupTime is the time in the name of a Backup, as written there.
	BackupTime string
	// Canonical means that the name is written as Kafka writes it: an offset has 20
	// digits, an epoch 10. A broker takes "7.log" for a segment of base offset 7,
	// but then opens the file of the canonical name instead.
	Canonical bool
	// Renamed means that the user gave a file whose name no broker would use, such as "orders (1).log". Its kind and
	// offset come from what is left of the name, or from its content. ParseName never sets it.
	Renamed bool
	// Inferred means that the BaseOffset of a Renamed file was computed from the segment's indexes. It is lower than
	// the offset of the first batch, as after compaction.
	Inferred bool
}

const (
	offsetDigits = 20
	epochDigits  = 10
	remoteChars  = 22
)

// ParseName parses the last element of a path.
func ParseName(name string) Name {
	n := Name{Epoch: -1}
	stem, backup := cutSuffixes(name, &n)
	n.BackupTime = backup
	// A Numbered kind is named by an offset and an extension, such as ".log". The others have fixed names, such as
	// "meta.properties". kindsByName has both the extensions and the fixed names.
	if kind, ok := kindsByName[stem]; ok && !kind.Numbered() {
		n.Kind, n.Canonical = kind, true
		return n
	}
	dot := strings.LastIndexByte(stem, '.')
	if dot < 0 {
		return n
	}
	kind, ok := kindsByName[stem[dot:]]
	ok = ok && kind.Numbered()
	if !ok && stem[dot:] == remoteEpochsExtension { // the leader epochs of a segment in tiered storage
		kind, ok = KindLeaderEpochCheckpoint, true
	}
	if !ok {
		return n
	}
	n.Kind = kind
	// Kafka reads the offset up to the first dot, so it also accepts a name such as 450.old.log.
	front, _, _ := strings.Cut(stem, ".")
	oneExtension := len(front) == dot
	if kind == KindKRaftCheckpoint {
		n.parseCheckpoint(front, oneExtension)
		return n
	}
	if number, id, ok := cutRemote(front); ok {
		if n.BaseOffset, ok = parseOffset(number); ok {
			n.HasOffset, n.RemoteID, n.Canonical = true, id, oneExtension
			return n
		}
	}
	n.BaseOffset, n.HasOffset = parseOffset(front)
	n.Canonical = oneExtension && n.HasOffset && isPadded(front, n.BaseOffset)
	return n
}

// cutSuffixes removes all suffixes and keeps the outermost in n.
func cutSuffixes(name string, n *Name) (stem, backup string) {
	note := func(s Suffix) {
		if n.Suffix == NoSuffix {
			n.Suffix = s
		}
	}
	for {
		if front, stamp, found := strings.CutLast(name, backupMark); found && front != "" && isTimestamp(stamp) {
			note(Backup)
			if backup == "" {
				backup = stamp
			}
			name = front
			continue
		}
		if front, ok := CutTemp(name); ok {
			note(Rebuilding)
			name = front
			continue
		}
		front, suffix, found := strings.CutLast(name, ".")
		if !found || front == "" {
			return name, backup
		}
		switch s := Suffix(suffix); s {
		case Deleted, Cleaned, Swap, Part, Temporary:
			note(s)
			name = front
		default:
			return name, backup
		}
	}
}

// isTimestamp reports whether s is a time from BackupName, with or without a number
// after it.
func isTimestamp(s string) bool {
	if len(s) < len("20060102T150405Z") || s[8] != 'T' {
		return false
	}
	_, err := time.Parse("20060102T150405", s[:15])
	return err == nil && strings.Trim(s[15:], ".0123456789Z-") == ""
}

// parseCheckpoint parses OFFSET-EPOCH, followed by -RANDOM in an unfinished one. Kafka
// takes the two numbers from fixed positions (Snapshots.parse); names with other
// widths are accepted here, but not by a broker.
func (n *Name) parseCheckpoint(front string, oneExtension bool) {
	parts := strings.Split(front, "-")
	if len(parts) < 2 || len(parts) > 3 {
		return
	}
	offset, ok := parseOffset(parts[0])
	epoch, err := strconv.ParseInt(parts[1], 10, 32)
	if !ok || err != nil {
		return
	}
	n.BaseOffset, n.Epoch, n.HasOffset = offset, int32(epoch), true
	hasRandomPart := len(parts) == 3
	isUnfinished := n.Suffix == Part
	hasKafkaWidths := len(parts[0]) == offsetDigits && len(parts[1]) == epochDigits
	n.Canonical = oneExtension && hasKafkaWidths && hasRandomPart == isUnfinished
}

// cutRemote splits OFFSET_ID or OFFSET-ID. The id may contain both separators.
func cutRemote(front string) (number, id string, ok bool) {
	at := len(front) - remoteChars - 1
	if at <= 0 || front[at] != '_' && front[at] != '-' {
		return "", "", false
	}
	id = front[at+1:]
	for _, c := range []byte(id) {
		if !isAlphanumeric(c) && c != '-' && c != '_' {
			return "", "", false
		}
	}
	return front[:at], id, true
}

// isPadded reports whether the text from which an offset was parsed is what a broker writes for that offset.
func isPadded(digits string, offset int64) bool {
	const width = 20
	hasNoNeedlessSign := digits[0] == '0' || offset < 0
	return len(digits) == width && hasNoNeedlessSign
}

// parseOffset parses like Long.parseLong.
func parseOffset(s string) (int64, bool) {
	v, err := strconv.ParseInt(s, 10, 64)
	return v, err == nil
}

// Sibling returns the name of the segment's file of another kind, with the same
// number and suffix: the ".log" for an ".index", the ".log.deleted" for an
// ".index.deleted". It returns "" if name has no siblings. kafsck's own suffixes are dropped, so the
// sibling of an ".index.bak-TIME" is the ".log" that is in use.
func Sibling(name string, kind Kind) string {
	n := ParseName(name)
	if !n.Kind.Numbered() || !kind.Numbered() || !n.HasOffset || n.Kind == KindKRaftCheckpoint {
		return ""
	}
	stem, _ := cutSuffixes(name, new(Name))
	front, to := strings.TrimSuffix(stem, n.Kind.String()), kind.String()
	if n.Suffix == Backup || n.Suffix == Rebuilding {
		return front + to
	}
	return front + to + name[len(stem):]
}

// SiblingPath is Sibling for a path, or "".
func SiblingPath(path string, kind Kind) string {
	name := Sibling(filepath.Base(path), kind)
	if name == "" {
		return ""
	}
	return filepath.Join(filepath.Dir(path), name)
}
