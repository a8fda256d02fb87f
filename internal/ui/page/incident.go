package page

import (
	"cmp"
	"io"
	"slices"
)

// State is the severity of a Part or a Note. Higher values are worse.
type State uint8

// The states.
const (
	Intact State = iota
	Noted        // legal, but worth knowing
	Warned
	Unknown // not completely checked
	Damaged // damaged, or records will be lost
)

// String returns the state as a class of the page's style.
func (s State) String() string {
	return [...]string{"sound", "noted", "warned", "unknown", "damaged"}[s]
}

// Incident is the page that sanity-check and recovery write with --format html: the verdict, and then the partitions.
// To bound its memory, it keeps only the worst partitions and findings, and counts the others.
type Incident struct {
	Title   string
	Path    string   // the path that was checked
	State   State    // the worst state of all
	Verdict string   // in one line, as on a terminal
	Facts   []string // the totals
	Do      string   // the first thing to do
	Command string   // the command for it
	// Legend explains the colours of the bars on this page.
	Legend Legend

	parts    [Damaged + 1][]Part // the parts to show, by State
	counts   [Damaged + 1]int    // counts all added parts by State, including those left out
	notes    int                 // the number of notes in parts
	harmless []harmless
}

// harmless counts the notes with the same Word and Code that need no action. The page lists them once, in a section
// of their own, and not under each part.
type harmless struct {
	Note
	Count int
}

// Legend names the kinds of byte ranges in a bar, the picture of a partition's logs. Lost ranges are removed although
// they are intact, and Cut ones are removed without intact records. Kinds without a name are not shown.
type Legend struct{ Intact, Damaged, Cut, Lost string }

// Part is a partition, or another path that was checked.
type Part struct {
	Name    string // of the partition; if "", the path is shown
	Path    string
	State   State
	Records int64 // records at stake; parts with more come first
	Verdict string
	Facts   []string
	Do      string // what to do about it
	Command string // the command for it
	Logs    []Log
	Notes   []Note
	More    int // number of notes left out so far
}

// Note is a finding, or an action of a broker: where it is, what follows, and the
// command that explains it.
type Note struct {
	State                          State
	Word                           string // the severity, or the action
	Code, Title                    string
	File, Place, Text, Consequence string
	Command                        string
}

// The limits on what the page shows.
const (
	maxParts     = 300  // parts with problems, for each state
	maxQuiet     = 500  // parts without problems, for each state
	maxPartNotes = 60   // notes per part
	maxNotes     = 2000 // notes of all parts; beyond that, each part keeps only its worst
)

// countIfHarmless counts a harmless note together with similar ones, and reports whether it did.
func (i *Incident) countIfHarmless(n Note) bool {
	if n.State > Noted {
		return false
	}
	at := slices.IndexFunc(i.harmless, func(h harmless) bool { return h.Word == n.Word && h.Code == n.Code })
	if at < 0 {
		at = len(i.harmless)
		i.harmless = append(i.harmless, harmless{Note: n})
	}
	i.harmless[at].Count++
	return true
}

// Add adds a part, which the incident then owns. The parts of each state are sorted by their records at stake, and
// those beyond the limit are only counted.
func (i *Incident) Add(p Part) {
	p.Notes = slices.DeleteFunc(p.Notes, i.countIfHarmless)
	i.counts[p.State]++
	limit := maxParts
	if p.State <= Noted {
		limit = maxQuiet
	}
	p.Name = cmp.Or(p.Name, p.Path)
	parts := i.parts[p.State]
	at := len(parts)
	for at > 0 && parts[at-1].Records < p.Records {
		at--
	}
	if at >= limit {
		return
	}
	if len(parts) == limit {
		i.notes -= len(parts[limit-1].Notes)
		parts = parts[:limit-1]
	}
	slices.SortStableFunc(p.Notes, func(a, b Note) int { return cmp.Compare(b.State, a.State) })
	if keep := min(maxPartNotes, max(maxNotes-i.notes, 1)); len(p.Notes) > keep {
		p.More += len(p.Notes) - keep
		p.Notes = slices.Clone(p.Notes[:keep])
	}
	i.notes += len(p.Notes)
	i.parts[p.State] = slices.Insert(parts, at, p)
}

// Advise sets what to do about each partition that the page shows.
func (i *Incident) Advise(about func(path string) (do, command string)) {
	for _, parts := range i.parts {
		for n := range parts {
			parts[n].Do, parts[n].Command = about(parts[n].Path)
		}
	}
}

// incidentPage is the data for the template.
type incidentPage struct {
	*Incident
	Loud, Quiet []partView // the parts with problems, and those without
	LeftOut     int        // parts with problems that are not shown
	QuietMore   int        // parts without problems that are not shown
	Parts       int
	Harmless    []harmless
}

type partView struct {
	Part
	ID  int
	Bar bar
}

var incidentDocument = newDocument("incident", "incident.js")

// Write writes the page.
func (i *Incident) Write(w io.Writer, version string) error {
	p := incidentPage{Incident: i, Harmless: i.harmless}
	for state := Damaged; ; state-- {
		p.Parts += i.counts[state]
		left := i.counts[state] - len(i.parts[state])
		for _, part := range i.parts[state] {
			view := partView{part, len(p.Loud) + len(p.Quiet), newBar(part.Logs)}
			if state > Noted {
				p.Loud = append(p.Loud, view)
			} else {
				p.Quiet = append(p.Quiet, view)
			}
		}
		if state > Noted {
			p.LeftOut += left
		} else {
			p.QuietMore += left
		}
		if state == Intact {
			break
		}
	}
	return incidentDocument.write(w, version, p)
}
