package ui

import (
	"io"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/inspect/compare"
	"github.com/kafsck/kafsck/internal/salvage"
)

// A command can't name a file inside an archive, so the closing step of a screen must do without such paths.
func TestClosingStepsNameNoPathInAnArchive(t *testing.T) {
	const archive = "data.tar"
	const segment = archive + "/orders-0/00000000000000000000.log"
	afterSalvage := func(p *Printer, s *salvage.Summary) advice.Step {
		view := p.Salvage(&salvage.Request{}, advice.Kafsck("salvage").Paths(archive))
		view.shortfall.Add(s)
		return view.afterEmptyResult()
	}
	for _, c := range []struct {
		name string
		step func(*Printer) advice.Step
		want string // in the instruction or the command
	}{
		{name: "misplaced batches", want: "look at the records with kafsck dump", step: func(p *Printer) advice.Step {
			shared := &compare.Shared{}
			shared.Sides[0].Path = archive + "/orders-0"
			return p.afterMisplaced([]*compare.Shared{shared})
		}},
		{name: "a damaged internal topic", want: "kafsck status --full data.tar", step: func(p *Printer) advice.Step {
			p.Findings(finding.Finding{Code: finding.BatchCRCMismatch, Severity: finding.Error, File: segment})
			return p.afterDamagedReplay("groups may be missing")
		}},
		{name: "skipped files", want: "kafsck salvage data.tar --heal --out-dir OUT", step: func(p *Printer) advice.Step {
			healable := salvage.Healable{Batches: 1, Records: 9}
			return afterSalvage(p, &salvage.Summary{LostOffsets: 9, Healable: healable, UnusedLogs: []string{segment + ".old"}})
		}},
		{name: "batches that are out of place", want: fromReplica, step: func(p *Printer) advice.Step {
			return afterSalvage(p, &salvage.Summary{TailDamaged: true, OutOfPlaceLogs: []string{segment}})
		}},
	} {
		p := New(io.Discard, io.Discard, Options{})
		p.FromArchive = true
		p.Paths = []string{archive}
		step := c.step(p)
		got := step.Instruction + ": " + step.Line(archive)
		if !strings.Contains(got, c.want) || strings.Contains(got, archive+"/") {
			t.Errorf("%s: got %q", c.name, got)
		}
	}
}
