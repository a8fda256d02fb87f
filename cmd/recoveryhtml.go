package cmd

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/ui/page"
)

// part adds the plan for a partition to the page.
func (r *recoveryRun) part(f *fateOf) {
	p := f.Plan
	part := page.Part{Name: recoveryName(p), Path: p.Path, Verdict: f.verdict(), Records: f.atStake()}
	if f.deleted() {
		part.State = page.Warned
		r.incident.Add(part)
		return
	}
	if !p.Loads {
		part.State = page.Damaged
	}
	for _, x := range f.remarks() {
		part.State = max(part.State, x.state)
		part.Notes = append(part.Notes, page.Note{State: x.state, Word: x.word, File: p.Path, Text: x.text})
	}
	if p.Lost.IntactBatches > 0 {
		part.Facts = append(part.Facts, fmt.Sprintf("The lost data includes %s with %s that are intact.", counted(p.Lost.IntactBatches, "batch"), counted(p.Lost.IntactRecords, "record")))
	}
	if p.Metadata {
		part.Facts = append(part.Facts, metadataNote)
	}
	for i := range p.Decisions {
		d := &p.Decisions[i]
		if strings.HasSuffix(d.File, ".log") {
			part.Logs = append(part.Logs, page.Log{Name: filepath.Base(d.File), Size: d.SizeBefore, Ranges: decisionRanges(d)})
		}
		if d.Action == startup.Keep && d.Position < 0 || d.Action == startup.Recover {
			continue
		}
		n := decisionNote(d)
		part.State = max(part.State, n.State)
		part.Notes = append(part.Notes, n)
	}
	if p.Loads && len(part.Notes) == 0 {
		part.Logs = nil // unchanged logs need no drawing
	}
	r.incident.Add(part)
}

// decisionRanges returns the ranges of a log that a decision removes.
func decisionRanges(d *startup.Decision) []page.Range {
	kind := page.RangeCut
	if d.Lost.Any() {
		kind = page.RangeLost
	}
	switch {
	case d.Action == startup.Truncate:
		ranges := []page.Range{{From: d.Position, To: d.SizeBefore, Kind: kind}}
		if d.Lost.Any() {
			ranges = append(ranges, page.Range{From: d.Position, To: d.Position, Kind: page.RangeDamaged})
		}
		return ranges
	case d.Action == startup.Empty, d.Action == startup.Delete, d.Action == startup.Remove && d.Lost.Any():
		return []page.Range{{To: d.SizeBefore, Kind: kind}}
	case d.Action == startup.Keep && d.Position >= 0, d.Reason == "load-fails" && d.Position >= 0:
		return []page.Range{{From: d.Position, To: d.Position, Kind: page.RangeDamaged}}
	}
	return nil
}

func decisionNote(d *startup.Decision) page.Note {
	n := page.Note{State: page.Noted, Word: string(d.Action), Code: d.Reason, File: d.File, Text: firstLine(withoutPackage(d.Text))}
	if d.Position >= 0 {
		n.Place = fmt.Sprintf("position %d of %d", d.Position, d.SizeBefore)
	}
	if e, ok := finding.Explain(finding.Code(d.Reason)); ok {
		n.Title = e.Title
		n.Command = "kafsck explain " + d.Reason
	}
	n.Consequence = consequences[d.Action]
	if d.Action == startup.Keep || d.Reason == "load-fails" {
		n.State = page.Damaged
	}
	if d.Lost.Any() {
		n.State, n.Consequence = page.Damaged, lostText(&d.Lost)
	}
	return n
}

// consequences describe actions that lose no records.
var consequences = map[startup.Action]string{
	startup.Keep:         "the load fails here",
	startup.RebuildIndex: "the broker reads the segment to its end and rebuilds its indexes; nothing is lost",
	startup.Split:        "the broker splits the segment; nothing is lost",
	startup.Truncate:     "the log is truncated here; no records are lost",
	startup.Empty:        "the broker empties the segment; no records are lost",
	startup.Delete:       "the broker deletes the segment; no records are lost",
	startup.Remove:       "the broker deletes the file; no records are lost",
	startup.Rename:       "the broker renames the file to its final name; nothing is lost",
	startup.Rewrite:      "the broker rewrites the file; no records are lost",
}

// finishPage writes the page.
func (r *recoveryRun) finishPage() {
	i := &r.incident
	i.Title, i.Path = "kafsck recovery", strings.Join(r.paths, " ")
	switch {
	case r.code == exitDamage:
		i.State = page.Damaged
	case r.code != exitOK:
		i.State = page.Unknown
	case r.report.Start != status.Yes:
		i.State = page.Warned
	}
	i.Verdict = r.totals()
	if r.toRead > 0 {
		i.Facts = append(i.Facts, r.reading())
	}
	i.Do, i.Command = r.advice()
	advise(i, r.report.Problems, r.paths)
	i.Legend = page.Legend{Sound: "stays", Damaged: "where the damage begins", Lost: "lost", Cut: "truncated, no records in it"}
	r.flush()
	r.keep(writeIncident(r.global.streams.Out, i))
}

// startPage adds what applies to all partitions of a log dir.
func (r *recoveryRun) startPage(s *startup.Start, stop string) {
	i := &r.incident
	i.Facts = append(i.Facts, "The start is one after "+stop+".")
	if s.RecoveryPointsFault != nil {
		i.Facts = append(i.Facts, "The recovery points don't count, all of them are 0: "+s.RecoveryPointsFault.Error())
	}
	if s.LogStartsFault != nil {
		i.Facts = append(i.Facts, "The log start offsets don't count: "+s.LogStartsFault.Error())
	}
	if s.Failure != nil {
		i.Facts = append(i.Facts, "The broker does not start, and changes no partition here: "+firstLine(withoutPackage(s.Failure.Error())))
	}
}
