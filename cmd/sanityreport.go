package cmd

import (
	"bufio"
	"context"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/internal/finding/triage"
	"github.com/kafsck/kafsck/internal/ui/render"
	"github.com/kafsck/kafsck/sanity"
)

// The formats that sanity-check adds to the common ones.
const (
	formatJUnit  = "junit"
	formatSARIF  = "sarif"
	formatGitHub = "github"
)

func checkSanityFormat(format string) error {
	switch format {
	case formatText, formatTable, formatJSON, formatJUnit, formatSARIF, formatGitHub, formatHTML:
		return nil
	}
	return usageErrorf("--format %q: text, table, json, junit, sarif, github or html", format)
}

// newSanityRenderer is the renderer of a format that was validated before.
func newSanityRenderer(global *globalOptions, rules *triage.Rules, tally *triage.Tally, paths []string, notes bool) sanityRenderer {
	stdout := global.streams.Out
	switch global.format {
	case formatJSON:
		return &sanityJSON{out: stdout}
	case formatTable:
		return &sanityTable{global: global, tally: tally}
	case formatText:
		return &sanityText{global: global, tally: tally, paths: paths, notes: notes}
	case formatHTML:
		return newSanityHTML(stdout, tally, paths)
	}
	out := bufio.NewWriter(stdout)
	r := &sanityReport{out: out}
	switch global.format {
	case formatJUnit:
		r.to = render.NewJUnit(out, rules.Fails)
	case formatSARIF:
		version, _, _ := versionInfo()
		r.to = render.NewSARIF(out, version, rules.Baseline != nil)
	default:
		r.to = render.NewGitHub(out)
	}
	return r
}

// sanityReport writes a document for a CI system. Finished units are written
// immediately.
type sanityReport struct {
	out *bufio.Writer
	to  render.Renderer
}

func (r *sanityReport) finding(f *finding.Finding) error { return r.to.Finding(f) }

func (r *sanityReport) unit(u *sanity.Unit) error {
	if err := r.to.EndUnit(u.Path); err != nil {
		return err
	}
	return r.out.Flush()
}

func (r *sanityReport) end(_ context.Context, s *sanity.Summary, exit int) error {
	if err := r.to.Close(render.Outcome{Summary: *s, Exit: exit}); err != nil {
		return err
	}
	return r.out.Flush()
}

// noUnits is embedded in renderers that don't care when a partition is done.
type noUnits struct{}

func (noUnits) unit(*sanity.Unit) error { return nil }
