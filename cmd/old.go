package cmd

import (
	"context"
	"io"

	"github.com/kafsck/kafsck/internal/finding/triage"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/page"
)

// These serve the commands that don't use the frame.

const formatHTML = "html"

type checkSummaryObject = ui.SanitySummary

type sanityRun struct{ finding triage.Emit }

func writeIncident(out io.Writer, i *page.Incident) error {
	version, _, _ := versionInfo()
	return i.Write(out, version)
}

func checkFiles(ctx context.Context, global *globalOptions, paths []string) error {
	c := newSanityCheckCommand(global)
	c.SetContext(ctx)
	return c.RunE(c, paths)
}
