package lookupview

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/lookup"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
	"github.com/kafsck/kafsck/internal/ui"
)

// View prints the results of one lookup in one or more partitions, and sets the exit code.
type View struct {
	p       *ui.Printer
	several bool
	drawMap bool

	results  int
	answers  lookup.Answers
	table    costTable
	overview overview

	paths     int // also those that could not be searched
	confirmed int // the paths in which --verify has confirmed the indexes

	// Done says which of the things that flags ask for have happened in at least one partition.
	Done struct{ Verified, IgnoredIndex, DrewMap bool }
}

// New returns the view for a number of partitions. For several, the text has one line each instead of the steps of the
// search, unless the user has asked for maps.
func New(p *ui.Printer, partitions int, drawMap bool) *View {
	return &View{p: p, several: partitions > 1, drawMap: drawMap}
}

// Add takes the result for one partition, which has either the record (Found), or the reason why there is none (Why).
func (v *View) Add(in *lookup.Partition, r *lookup.Result) {
	v.results++
	v.paths++
	v.noteIndexUse(r)
	v.answers.Add(r)
	v.p.Record(r.Outcome())
	explainsIndexes := false
	switch {
	case v.p.Format == ui.JSON:
		v.p.Object(lookupObject(in, r))
	case v.p.Format == ui.Table:
		v.table.add(in, r)
		v.note(in, missingFromTable(in, r))
	case v.several && !v.drawMap:
		v.overview.add(in, r)
	default:
		if v.results > 1 {
			v.p.Line("")
		}
		steps := newStepsView(v.p, in, r, v.drawMap)
		lookupText(steps)
		v.Done.DrewMap = v.Done.DrewMap || steps.hasMap()
		explainsIndexes = v.p.SharesTerminal() && indexesMislead(r)
	}
	v.note(in, caveats(in, r))
	v.p.ReportOmissions(in.Omissions(r)...)
	v.showFindings(r.Findings, explainsIndexes)
}

// indexesMislead reports whether the answer already says what the damaged indexes do. With --verify, the user wants to
// know about their other entries too.
func indexesMislead(r *lookup.Result) bool {
	return r.BrokerDiffers() && !r.Damage().AffectsResult() && r.IndexesMatchLog == nil
}

// showFindings counts the findings for the exit code and the next step, and shows those that add something to the answer.
func (v *View) showFindings(findings []finding.Finding, explainsIndexes bool) {
	if !v.p.JSON() {
		findings = withoutSymptoms(findings)
	}
	v.p.CountFindings(findings)
	if explainsIndexes {
		findings = slices.DeleteFunc(findings, func(f finding.Finding) bool { return faults.OfIndex(&f) })
	}
	v.p.Show(findings...)
}

func (v *View) noteIndexUse(r *lookup.Result) {
	if r.IndexesMatchLog != nil {
		v.Done.Verified = true
		if *r.IndexesMatchLog && !r.Unverified {
			v.confirmed++
		}
	}
	// A search for a time that finds no segment has still scanned the logs in place of their time indexes.
	if r.IgnoresIndexes && len(r.Walks)+len(r.Considered) > 0 {
		v.Done.IgnoredIndex = true
	}
}

// aboutIndexes returns what a table must say about --verify and --no-index, because it doesn't show the steps.
func (v *View) aboutIndexes() []string {
	switch {
	case v.Done.IgnoredIndex:
		return []string{"No index was used, because of --no-index."}
	case v.confirmed == 0:
		return nil
	case v.paths == 1:
		return []string{"The indexes that were used match the log."}
	}
	return []string{fmt.Sprintf("In %d of the %d paths, the indexes that were used match the log.", v.confirmed, v.paths)}
}

// withoutSymptoms leaves out that an .index continues past its log, if the lost records of that log are reported.
func withoutSymptoms(findings []finding.Finding) []finding.Finding {
	hasLoss := map[string]bool{}
	for _, f := range findings {
		if f.Code == finding.RecordsMissing {
			hasLoss[f.File] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(findings), func(f finding.Finding) bool {
		return f.Code == finding.IndexBeyondLog && hasLoss[logdir.SiblingPath(f.File, logdir.KindLog)]
	})
}

// Failed takes the place of Add for a path that could not be searched. r is nil if the search hasn't begun.
func (v *View) Failed(path string, r *lookup.Result, err error) {
	if r != nil {
		v.p.Findings(r.Findings...)
	}
	v.p.ReportIfError(err)
	v.paths++
	v.overview.addFailure(path)
}

// End prints what needs all results.
func (v *View) End() {
	v.table.show(v.p, v.aboutIndexes())
	v.overview.show(v.p, v.aboutIndexes())
	v.p.Record(v.answers.Outcome())
}

func (v *View) note(in *lookup.Partition, notes []string) {
	for _, note := range notes {
		if v.several {
			note = text.Quote(in.Path) + ": " + note
		}
		v.p.Note("%s", note)
	}
}

// caveats says if a broker searches other segments than kafsck has, or may have another log start offset.
func caveats(in *lookup.Partition, r *lookup.Result) (notes []string) {
	if start := r.LikelyLogStart; start > 0 {
		notes = append(notes, fmt.Sprintf("note: the records before offset %d are probably deleted, because the leader epochs begin there", start))
	}
	if start := r.StartPastEnd; start > 0 {
		notes = append(notes, fmt.Sprintf("note: the checkpointed log start offset %d was ignored, because the log ends before it. "+
			"Broker startup would delete all these records, so run kafsck status on the log dir first", start))
	}
	if in.MayDifferInWhole(r) {
		notes = append(notes, "note: this segment was searched as if it were the whole log, but the partition has more segments. "+
			"To see what a broker would find, give the directory "+text.Quote(in.Whole))
	}
	return notes
}
