package store

import (
	"encoding/json"
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text"
)

// "No damage found" only holds for the files that were read, so a run counts those that it skipped.

// Coverage counts the files that a run should have read, and didn't read completely. The last
// line and the exit code of a command follow from it. The zero value leaves nothing out.
type Coverage struct {
	tallies [readings]Tally
}

// Tally counts the files that were left out for one reason.
type Tally struct {
	Reading Reading
	Count   int64
	First   string // the smallest path, so that the output doesn't depend on which worker finishes first
	Cause   string // why First was left out, if Reading alone doesn't explain it
	// Fails means that one of the files fails a run that finds no damage: its reason has the weight Unproven (see
	// Coverage.Worst), and the user hasn't accepted the omission with a baseline or --ignore.
	Fails bool
}

// String returns words such as "not checked: 2 indexes without a .log".
func (t Tally) String() string {
	row := &readingRows[t.Reading]
	extent := "not checked"
	if row.inPart {
		extent = "checked in part"
	}
	return extent + ": " + text.Count(t.Count, row.noun) + " " + row.why
}

// MarshalJSON returns an element of "leftOut".
func (t Tally) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		Reason  string `json:"reason"`
		InPart  bool   `json:"inPart"`
		Count   int64  `json:"count"`
		Example string `json:"example"`
	}{t.Reading.String(), t.Reading.InPart(), t.Count, t.First})
}

func (t *Tally) add(o Tally) {
	if o.Count == 0 {
		return
	}
	if t.Count == 0 || o.First < t.First {
		t.Reading = o.Reading
		t.First = o.First
		t.Cause = o.Cause
	}
	t.Count += o.Count
	t.Fails = t.Fails || o.Fails
}

// Add adds what another part of a run has left out.
func (c *Coverage) Add(o Coverage) {
	for i := range c.tallies {
		c.tallies[i].add(o.tallies[i])
	}
}

// Rename replaces the paths of the files, for a caller that has checked a temporary copy of them.
func (c *Coverage) Rename(original func(path string) string) {
	for i := range c.tallies {
		c.tallies[i].First = original(c.tallies[i].First)
	}
}

// WithoutReported leaves out the tally for a reason if findings have named all its files. reported is their number.
func (c Coverage) WithoutReported(reason Reading, reported int64) Coverage {
	if c.tallies[reason].Count <= reported {
		c.tallies[reason] = Tally{}
	}
	return c
}

// WithoutReportedOrphans is WithoutReported for both kinds of indexes without a .log.
func (c Coverage) WithoutReportedOrphans(reported int64) Coverage {
	if c.tallies[LogAbsent].Count+c.tallies[IndexAlone].Count <= reported {
		c.tallies[LogAbsent], c.tallies[IndexAlone] = Tally{}, Tally{}
	}
	return c
}

// Has reports whether the run has left out any file for this reason.
func (c Coverage) Has(reason Reading) bool {
	return slices.ContainsFunc(c.LeftOut(), func(t Tally) bool { return t.Reading == reason })
}

// Outcome returns what the omissions mean for the exit code.
func (c Coverage) Outcome() outcome.Outcome {
	isUnproven := slices.ContainsFunc(c.tallies[:], func(t Tally) bool { return t.Fails })
	return max(outcome.Failed.If(c.Worst() == Failed), outcome.Incomplete.If(isUnproven))
}

// Worst returns the largest weight of what was left out. Each reason has one of these weights, in rising order:
//
//	Harmless    the result doesn't depend on the file
//	Asked       the user chose to leave it out
//	Partial     the result only holds for what was read
//	Incomplete  the output must say that something is unchecked
//	Unproven    fails a run that finds no damage
//	Failed      fails every run
func (c Coverage) Worst() Weight {
	worst := Harmless
	for _, t := range c.tallies {
		worst = max(worst, t.Reading.Weight())
	}
	return worst
}

// LeftOut returns the tallies to report. It omits the files that can't be read, because an error or
// a finding names each of them.
func (c Coverage) LeftOut() []Tally {
	return slices.DeleteFunc(c.tallies[:], func(t Tally) bool { return t.Count == 0 || t.Reading == Unreadable })
}

// ForPeople is LeftOut for the text output. It merges the two tallies for indexes without a .log (LogAbsent and
// IndexAlone), which the JSON output distinguishes by whether a broker may have deleted the log.
func (c Coverage) ForPeople() []Tally {
	if absent := &c.tallies[LogAbsent]; absent.Count > 0 {
		absent.Count += c.tallies[IndexAlone].Count
		c.tallies[IndexAlone] = Tally{}
	}
	return c.LeftOut()
}
