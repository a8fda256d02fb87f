package diagnostic

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
	"github.com/kafsck/kafsck/internal/ui/paint"
)

// Layout describes the output for which lines are made.
type Layout struct {
	Width        int // columns at which sentences are wrapped; 0 keeps each on one line, as grep needs it
	PictureWidth int
	Palette      paint.Palette
	// InFull describes every finding of a block. Otherwise, a block with many findings describes the worst one, and
	// gives only the places of the others.
	InFull bool
	// MostPlaces limits the number of those other places; 0 means no limit.
	MostPlaces int
	// InFullFlag is the flag or the command that lists everything. It is named where places or entries are left out.
	InFullFlag string
	// IsOneFault means that all warnings and errors have one cause, so that the summary counts them once.
	IsOneFault bool

	byFile map[string][]*finding.Finding // all that Blocks lays out
	// sharing has the other faults that share the entry of a finding.
	sharing map[*finding.Finding]others
}

// mostInFull is the number of findings up to which a block describes all of them.
const mostInFull = 2

// heading is what the findings of one block have in common.
type heading struct {
	severity finding.Severity
	code     finding.Code
	title    string
	known    bool // the findings are in the baseline
	effect   effectKind
}

// Blocks returns the lines of each block, the block with the worst finding first. The problems that a baseline has
// come after the new ones.
func (l Layout) Blocks(findings []*finding.Finding) [][]string {
	l.byFile = map[string][]*finding.Finding{}
	var headings []heading
	members := map[heading][]*finding.Finding{}
	for _, f := range slices.SortedStableFunc(slices.Values(findings), newAndWorstFirst) {
		h := heading{severity: f.Severity, code: f.Code, title: Title(f), known: f.Detail.Baseline, effect: effectKindOf(f)}
		if members[h] == nil {
			headings = append(headings, h)
		}
		members[h] = append(members[h], f)
		l.byFile[f.File] = append(l.byFile[f.File], f)
	}
	blocks := make([][]string, len(headings))
	for i, h := range headings {
		findings := members[h]
		if records := recordsOf(findings); records != "" && len(findings) == 1 && i == 0 {
			h.title += " (" + records + ")"
		}
		if l.IsOneFault && i > 0 && h.severity > finding.Info {
			h.title += " [counted with " + string(headings[0].code) + "]"
		}
		blocks[i] = l.fittedBlock(h, findings)
	}
	return blocks
}

func newAndWorstFirst(a, b *finding.Finding) int {
	isNewProblem := func(f *finding.Finding) bool { return f.Severity > finding.Info && !f.Detail.Baseline }
	return cmp.Or(order.TrueFirst(isNewProblem(a), isNewProblem(b)), faults.WorstFirst(a, b))
}

// fittedBlock describes all findings if they are few, and otherwise only the first.
func (l Layout) fittedBlock(h heading, findings []*finding.Finding) []string {
	if len(findings) <= mostInFull || l.InFull {
		return l.block(h, findings, len(findings), 0)
	}
	places := len(findings) - 1
	if l.MostPlaces > 0 && places > l.MostPlaces+1 { // a count in place of a single line would save nothing
		places = l.MostPlaces
	}
	return l.block(h, findings, 1, places)
}

// block describes some findings, gives only the places of the next ones, and counts the rest.
func (l Layout) block(h heading, findings []*finding.Finding, described, places int) []string {
	lines := l.headline(h, len(findings))
	for _, f := range findings[:described] {
		lines = append(lines, l.description(f)...)
	}
	for _, f := range findings[described : described+places] {
		lines = append(lines, l.place("also", f)...)
	}
	if more := len(findings) - described - places; more > 0 {
		lines = append(lines, l.sentence("also", text.Count(more, "more place")+"; add "+l.InFullFlag+" to see all of them")...)
	}
	return lines
}

func (l Layout) headline(h heading, places int) []string {
	word, style := SeverityWord(h.code, h.severity)
	rest := h.title
	if places > 1 {
		rest += " (" + text.Count(places, "place") + ")"
	}
	if h.known {
		rest += " [not new: already in the baseline]"
	}
	code := string(h.code) + ":"
	start := word + " " + code + " "
	lines := text.Wrap(start, "    ", rest, l.Width)
	// Colours take no columns, so they are added after the line has been wrapped.
	lines[0] = l.Palette.Paint(style, word) + " " + l.Palette.Paint(paint.Bold, code) + " " + lines[0][len(start):]
	return lines
}

// SeverityWord returns the word under which the summary counts a finding, and its style.
func SeverityWord(code finding.Code, severity finding.Severity) (string, paint.Style) {
	switch {
	case code.Unchecked(): // "error" would suggest damage
		return "unchecked", paint.BoldYellow
	case severity == finding.Error:
		return "error", paint.BoldRed
	case severity == finding.Warning:
		return "warning", paint.BoldYellow
	}
	return "note", paint.BoldCyan
}

// Title says in a few words what is wrong. That is the title of the code, unless it would call intact data damaged or lost.
func Title(f *finding.Finding) string {
	switch {
	case f.Internal.TooNew:
		return "intact, but too new for this Kafka release"
	case evidence.IsUnfinishedInstallation(f):
		return "the installation of a partition is unfinished"
	case f.Internal.UnreadLog != "":
		return "records are in a log that can't be read"
	case f.Code == finding.RecordsMissing && f.Detail.DirectoryMissing:
		return "the directory of a partition is missing"
	case f.Code == finding.RecordsMissing: // they may be in a renamed log, or in another replica
		return "records are missing"
	}
	explanation, _ := finding.Explain(f.Code)
	return explanation.Title
}

// messageOf leaves out the path or the name with which the errors of the operating system begin, because the place has it.
func messageOf(f *finding.Finding) string {
	return strings.TrimPrefix(strings.TrimPrefix(f.Message, f.File+": "), filepath.Base(f.File)+": ")
}

func (l Layout) description(f *finding.Finding) []string {
	lines := slices.Concat(l.place("place", f), l.sentence("found", messageOf(f)), l.sentence("effect", f.Broker))
	if resume := Resumption(f); resume != "" {
		lines = append(lines, l.sentence("resume", resume)...)
	}
	return lines
}

// Resumption says where a consumer can continue after a fault in a log. It returns "" if that is unknown.
func Resumption(f *finding.Finding) string {
	next := f.Detail.ContinueOffset
	if next == nil {
		return ""
	}
	intact := "the intact batches continue at offset " + text.Int(*next)
	switch {
	case !f.Readers().AreConsumers():
		return intact
	case f.Detail.BeforeLogStart: // a fetch from the next offset may fail as out of range
		return "no consumer needs to skip this, because the log starts after it"
	case f.Detail.Unreachable:
		return intact + ", but a broker can't find them until the log is repaired"
	case f.Detail.ResumeOffset != nil:
		hidden := offsets.Spans{{First: *next, Last: *f.Detail.ResumeOffset - 1}}
		return "a stuck consumer can skip to offset " + text.Int(*f.Detail.ResumeOffset) + ". It then also misses " + hidden.String() +
			", which a repair would make readable again"
	}
	return "a consumer can continue at offset " + text.Int(*next)
}

// place names the file of a finding and the part of it. A path is never broken, so that it can be copied.
func (l Layout) place(label string, f *finding.Finding) []string {
	if followsIntactLog(f, l.byFile[f.File]) {
		dir, log := text.Quote(f.Dir()), text.Quote(filepath.Base(f.File))
		return l.field(label, []string{dir + ",", affectedOffsets(f) + ",", "after " + log})
	}
	path := text.Quote(finding.ShownPath(f))
	if part := PartOfFile(f); part != "" {
		return l.field(label, []string{path + ",", part})
	}
	return l.field(label, []string{path})
}

func (l Layout) sentence(label, s string) []string {
	if s == "" {
		return nil
	}
	return l.field(label, strings.Split(text.Quote(s), " "))
}

func (l Layout) field(label string, words []string) []string {
	start := fmt.Sprintf("  %-7s ", label+":")
	lines := text.Fill(start, strings.Repeat(" ", len(start)), words, l.Width)
	lines[0] = l.Palette.Paint(paint.Blue, start) + lines[0][len(start):]
	return lines
}

// PartOfFile returns the index entries or the position of a finding, and its offsets.
func PartOfFile(f *finding.Finding) string {
	part, offsets := entriesOrPosition(f), affectedOffsets(f)
	if part == "" || offsets == "" {
		return part + offsets
	}
	return part + " (" + offsets + ")"
}

func entriesOrPosition(f *finding.Finding) string {
	switch {
	case f.Code.IsAboutIndexZeros(), HasScatteredSlots(f): // the message counts these entries
		return ""
	case f.Slot >= 0 && f.LastSlot() > f.Slot:
		return fmt.Sprintf("entries %d–%d", f.Slot, f.LastSlot())
	case f.Slot >= 0:
		return fmt.Sprintf("entry %d", f.Slot)
	case f.Position >= 0:
		return fmt.Sprintf("position %d", f.Position)
	}
	return ""
}

func affectedOffsets(f *finding.Finding) string {
	switch {
	case f.Offset < 0:
		return ""
	case f.Detail.EntryPosition != nil: // for an entry of an .index, the effect names the offsets
		return ""
	case f.LastOffset > f.Offset:
		return fmt.Sprintf("offsets %d–%d", f.Offset, f.LastOffset)
	}
	return fmt.Sprintf("offset %d", f.Offset)
}

// HasScatteredSlots reports whether a finding is about only some of the entries from its first slot to its
// last. Naming that range would contradict the number of entries in the message.
func HasScatteredSlots(f *finding.Finding) bool {
	return f.Slot >= 0 && f.Count() > 1 && f.Count() != f.LastSlot()-f.Slot+1
}
