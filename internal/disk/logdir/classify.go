package logdir

import (
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
)

// People rename, compress and paste Kafka's files, and other programs write files named *.log too, so a name alone
// often doesn't say what a file is. Classify decides that for all inputs: a file that the user names, a file that a
// search finds in a folder or an archive, and standard input.

// Form says how a file relates to the files of a broker.
type Form uint8

// The forms.
const (
	// NotKafkas is any file that none of the other forms describes.
	NotKafkas Form = iota
	// AddedByMacOS is a file such as ._00000000000000000450.log, in which macOS keeps the attributes of another file.
	AddedByMacOS
	// Ambiguous means that the name could be that of a Kafka file, but the content doesn't confirm it. For example,
	// databases have files named 000003.log. Such a file is only read if the user names it.
	Ambiguous
	// AsWritten means that the file has the name that a broker gives it. Any other content is damage.
	AsWritten
	// Renamed is a Kafka file under another name, such as "00000000000000000450 (1).log" or batch.bin.
	Renamed
	// Packed is an archive, a compressed file or a pasted batch. What it unpacks to is classified again.
	Packed
)

// Class is what a file is.
type Class struct {
	Form Form
	Kind Kind // of a Packed file, as far as its name shows it
}

// Clues are the facts about a file that decide its class. The functions are only called if the name isn't enough.
type Clues struct {
	Name    string
	Content func() sniff.Content
	// BesideLog reports whether a renamed log has the same name, apart from the extension. It may be nil.
	BesideLog func() bool
}

// Classify decides what a file is.
func Classify(c Clues) Class {
	name := ParseName(c.Name)
	if name.Canonical {
		return Class{AsWritten, name.Kind}
	}
	kind := name.Kind
	if kind == KindUnknown {
		kind = kindInNumberedName(c.Name)
	}
	_, numbered := offsetInName(c.Name)
	content := c.Content()
	switch {
	case isAddedByMacOS(c.Name, content):
		return Class{Form: AddedByMacOS}
	case content == sniff.Pasted:
		return Class{Form: Packed}
	case content.IsPacked():
		return Class{Packed, kind}
	case content == sniff.Batches && kind == KindUnknown:
		return Class{Renamed, KindLog}
	case kind == KindUnknown:
		return Class{}
	case content == sniff.Batches:
		return Class{Renamed, kind}
	case numbered && name.Kind != KindUnknown: // if "00000000000000000450 (1).log" holds text, it is a damaged log
		return Class{Renamed, kind}
	case name.Kind.IsIndex() && c.BesideLog != nil && c.BesideLog():
		return Class{Renamed, kind}
	}
	return classifyUnconfirmed(name, kind, content)
}

// classifyUnconfirmed classifies a file that has the extension of a kind, but no batches that would confirm it.
func classifyUnconfirmed(name Name, kind Kind, content sniff.Content) Class {
	extensionIsLast := name.Kind != KindUnknown
	switch {
	case name.HasOffset, content == sniff.Empty: // a broker takes 7.log for a segment
		return Class{Ambiguous, kind}
	case content != sniff.Text: // such as broken.log, or 00000000000000000450.index.old
		return Class{Renamed, kind}
	case kind.HasBatches(), !extensionIsLast: // such as server.log, or a dump in 00000000000000000450.index.txt
		return Class{}
	}
	return Class{Ambiguous, kind}
}

// MacOSFolder is the folder in which a zip archive from macOS keeps the attributes of its files.
const MacOSFolder = "__MACOSX"

// MayBeAddedByMacOS reports whether Classify can call a file with this name AddedByMacOS.
func MayBeAddedByMacOS(name string) bool { return strings.HasPrefix(name, "._") }

func isAddedByMacOS(name string, content sniff.Content) bool {
	return MayBeAddedByMacOS(name) && content == sniff.AppleDouble
}

// dropMacOSFiles removes the files that macOS has added from the listing of a copy. They stay in a broker's log dir
// and its partitions, because the broker would take ._00000000000000000450.log for a segment, and fail.
func (l *listing) dropMacOSFiles(dir string) {
	isCandidate := func(e Entry) bool { return MayBeAddedByMacOS(e.Name) }
	if !slices.ContainsFunc(l.files, isCandidate) || l.namesLogDirFile() || l.fs.hasLogDirFile(Parent(dir)) {
		return
	}
	l.files = slices.DeleteFunc(l.files, func(e Entry) bool {
		content := func() sniff.Content { return l.fs.Head(e.Path).Content }
		return isCandidate(e) && Classify(Clues{Name: e.Name, Content: content}).Form == AddedByMacOS
	})
}

func (fsys *FS) hasLogDirFile(dir string) bool {
	entries, _ := fsys.dirEntries(dir) // whoever reads that directory reports the error
	for _, e := range entries {
		if IsLogDirFile(e.Name()) {
			return true
		}
	}
	return false
}

// Head returns the first bytes of a regular file, and what they show. A file that can't be read counts as
// sniff.Binary, so that its name decides, and its reader reports the error.
func (fsys *FS) Head(path string) *sniff.Head {
	f, size, err := fsys.OpenFile(path)
	if err != nil {
		return &sniff.Head{}
	}
	defer f.Close()
	head, err := sniff.Read(io.NewSectionReader(f, 0, size))
	if err != nil && len(head.Bytes) == 0 {
		return &sniff.Head{}
	}
	return &head
}

// What is left of a segment's name in "00000000000000000450 (1).log",
// "broker2-00000000000000000450.index" or "00000000000000000450.log.txt".
var (
	offsetPattern    = regexp.MustCompile(`(?:^|\D)(\d{20})(?:\D|$)`)
	extensionPattern = regexp.MustCompile(`(?i)\.(?:log|index|timeindex|txnindex|snapshot)`)
)

// CutAtExtension splits a name around the last extension of a segment's file that it contains. For "a.index.old" it
// returns "a", the kind of an .index, and ".old". The kind is KindUnknown if there is no such extension.
func CutAtExtension(name string) (before string, kind Kind, after string) {
	for _, at := range slices.Backward(extensionPattern.FindAllStringIndex(name, -1)) {
		start, end := at[0], at[1]
		continuesWord := end < len(name) && 'a' <= name[end]|0x20 && name[end]|0x20 <= 'z' // as in .logrotate
		if !continuesWord {
			return name[:start], kindsByName[strings.ToLower(name[start:end])], name[end:]
		}
	}
	return name, KindUnknown, ""
}

// kindInNumberedName returns the kind of a name such as "00000000000000000450.index.txt". Without
// the offset, the extension proves nothing: "notes.index.md" may be anything.
func kindInNumberedName(name string) Kind {
	if _, numbered := offsetInName(name); !numbered {
		return KindUnknown
	}
	_, kind, _ := CutAtExtension(name)
	return kind
}

// HintsAtLog reports whether a name has kept something of one that a broker gives: the 20 digits, or an extension.
func HintsAtLog(name string) bool {
	_, kind, _ := CutAtExtension(name)
	return kind != KindUnknown || ParseName(name).Kind != KindUnknown || offsetPattern.MatchString(name)
}

// IsNumberedName reports whether a name contains both 20 digits and the extension of a log or an index.
func IsNumberedName(name string) bool { return kindInNumberedName(name).IsSegment() }

// offsetInName returns the offset in a name that still contains both the 20 digits and a segment's extension.
func offsetInName(name string) (int64, bool) {
	digits := offsetPattern.FindStringSubmatch(name)
	if _, kind, _ := CutAtExtension(name); digits == nil || kind == KindUnknown {
		return 0, false
	}
	return parseOffset(digits[1])
}
