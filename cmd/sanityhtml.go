package cmd

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/internal/finding/triage"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/ui/page"
	"github.com/kafsck/kafsck/sanity"
)

// formatHTML is a page to pass on to others.
const formatHTML = "html"

// sanityHTML writes an incident page. It holds the findings of one unit, and only
// the worst of the others.
type sanityHTML struct {
	out      io.Writer
	tally    *triage.Tally
	paths    []string
	incident page.Incident
	findings []*finding.Finding // of the current unit; the worst if there are many
	more     int                // number of findings of the unit that are not held
	worst    []*finding.Finding // of each unit, up to maxWorst
}

const (
	maxUnitFindings = 4096 // held for the current unit
	maxWorst        = 8    // held for each unit until the end
)

func newSanityHTML(out io.Writer, tally *triage.Tally, paths []string) *sanityHTML {
	return &sanityHTML{out: out, tally: tally, paths: paths}
}

func (r *sanityHTML) finding(f *finding.Finding) error {
	if len(r.findings) == maxUnitFindings {
		slices.SortStableFunc(r.findings, worstFirst)
		r.findings = r.findings[:maxUnitFindings/2]
		r.more += maxUnitFindings / 2
	}
	r.findings = append(r.findings, f)
	return nil
}

func (r *sanityHTML) unit(u *sanity.Unit) error {
	p := page.Part{Path: u.Path, More: r.more}
	for _, f := range r.findings {
		n := sanityNote(f)
		if n.State > p.State {
			p.State, p.Records = n.State, 0
		}
		if n.State == p.State {
			p.Records = max(p.Records, f.Records())
		}
		p.Notes = append(p.Notes, n)
	}
	p.Logs = unitLogs(u)
	sanityRanges(p.Logs, r.findings)
	if u.IsPartition {
		p.Name = filepath.Base(u.Path)
		p.Verdict = fmt.Sprintf("%s, %s, %s", counted(int64(u.Segments), "segment"), counted(u.Summary.Batches, "intact batch"), counted(u.Summary.Records, "record"))
		if u.FirstOffset >= 0 && u.LastOffset >= u.FirstOffset {
			p.Verdict += fmt.Sprintf(", offsets %d to %d", u.FirstOffset, u.LastOffset)
		}
	}
	r.incident.Add(p)
	slices.SortStableFunc(r.findings, worstFirst)
	for _, f := range r.findings[:min(maxWorst, len(r.findings))] {
		if f.Severity > finding.Info {
			r.worst = append(r.worst, f)
		}
	}
	r.findings, r.more = nil, 0
	return nil
}

func (r *sanityHTML) end(ctx context.Context, s *sanity.Summary, exit int) error {
	if len(r.findings) > 0 {
		if err := r.unit(interruptedUnit(r.findings[0])); err != nil {
			return err
		}
	}
	i := &r.incident
	i.Title, i.Path = "kafsck sanity-check", strings.Join(r.paths, " ")
	verdict, totals, _ := strings.Cut(verdictLine(s, exit, r.tally), "; ")
	i.Verdict, i.Facts = verdict, []string{totals}
	switch {
	case exit == exitInterrupted || exit == exitFailed || s.Unchecked > 0:
		i.State = page.Unknown
		if s.Errors > s.Unchecked {
			i.State = page.Damaged
		}
	case s.Errors > 0:
		i.State = page.Damaged
	case s.Warnings > 0:
		i.State = page.Warned
	}
	problems := problemsOf(ctx, r.worst)
	i.Do, i.Command = nextStep(r.worst, problems, r.paths)
	advise(i, problems, r.paths)
	i.Legend = page.Legend{Sound: "intact", Damaged: "damaged", Lost: "intact, but lost if a broker recovers the log", Cut: "truncated by a recovery, nothing intact in it"}
	return writeIncident(r.out, i)
}

func writeIncident(out io.Writer, i *page.Incident) error {
	buffered := bufio.NewWriter(out)
	version, _, _ := versionInfo()
	if err := i.Write(buffered, version); err != nil {
		return err
	}
	return buffered.Flush()
}

// sanityNote returns a finding as a note on the page.
func sanityNote(f *finding.Finding) page.Note {
	n := page.Note{Word: f.Severity.String(), Code: string(f.Code), File: f.File, Place: placeText(f), Text: f.Message, Consequence: f.Broker, State: page.Noted}
	switch {
	case f.Code.Unchecked():
		n.State, n.Word = page.Unknown, "not checked"
	case f.Severity == finding.Error:
		n.State = page.Damaged
	case f.Severity == finding.Warning:
		n.State = page.Warned
	}
	n.Command = "kafsck explain " + string(f.Code)
	if e, ok := finding.Explain(f.Code); ok {
		n.Title = e.Title
		if n.Consequence == "" && n.State > page.Noted {
			n.Consequence = e.Broker
		}
	}
	return n
}

// placeText returns where in its file a finding is.
func placeText(f *finding.Finding) string {
	var parts []string
	span := func(name string, from, to int64) {
		switch {
		case from < 0:
		case to > from:
			parts = append(parts, fmt.Sprintf("%s %d to %d", name, from, to))
		default:
			parts = append(parts, fmt.Sprintf("%s %d", name, from))
		}
	}
	span("slot", f.Slot, f.Detail.LastSlot)
	span("position", f.Position, f.EndPosition)
	span("offset", f.Offset, f.LastOffset)
	return strings.Join(parts, ", ")
}

// unitLogs returns the logs of a unit, by base offset.
func unitLogs(u *sanity.Unit) (logs []page.Log) {
	target, err := logdir.Open(u.Path)
	switch {
	case err != nil:
		return nil // there is a finding if it can't be opened
	case target.Partition != nil:
		for i := range target.Partition.Segments {
			if log := target.Partition.Segments[i].Log; log != nil {
				logs = append(logs, page.Log{Name: log.Path, Size: log.Size})
			}
		}
	case target.File != nil && target.File.File.Kind == logdir.KindLog:
		logs = append(logs, page.Log{Name: target.File.Path, Size: target.File.Size})
	}
	return logs
}

// sanityRanges marks the damaged ranges in the logs, and what a recovery removes
// after the first one.
func sanityRanges(logs []page.Log, findings []*finding.Finding) {
	at := make(map[string]int, len(logs))
	for i := range logs {
		at[logs[i].Name] = i
		logs[i].Name = filepath.Base(logs[i].Name)
	}
	cut := false
	for _, f := range findings {
		i, known := at[f.File]
		lost := f.Detail.LostBatches
		if !known || lost == nil || cut || f.Position < 0 {
			continue
		}
		cut = true
		kind := page.RangeCut
		if *lost > 0 {
			kind = page.RangeLost
		}
		logs[i].Ranges = append(logs[i].Ranges, page.Range{From: f.Position, To: logs[i].Size, Kind: kind})
		for j := i + 1; j < len(logs); j++ {
			logs[j].Ranges = append(logs[j].Ranges, page.Range{To: logs[j].Size, Kind: kind})
		}
	}
	for _, f := range findings {
		if i, known := at[f.File]; known && f.Position >= 0 && f.Severity == finding.Error {
			logs[i].Ranges = append(logs[i].Ranges, page.Range{From: f.Position, To: max(f.EndPosition, f.Position), Kind: page.RangeDamaged})
		}
	}
}
