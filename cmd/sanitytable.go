package cmd

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/internal/finding/triage"
	"github.com/kafsck/kafsck/sanity"
)

// sanityTable writes one line for each partition, or for a file that was given
// alone.
type sanityTable struct {
	global *globalOptions
	tally  *triage.Tally
	rows   [][]string
	counts sanity.Summary // findings shown of the current unit
	worst  *finding.Finding
}

func (r *sanityTable) finding(f *finding.Finding) error {
	r.counts.Count(f)
	if r.worst == nil || f.Severity > r.worst.Severity {
		r.worst = f
	}
	return nil
}

func (r *sanityTable) unit(u *sanity.Unit) error {
	counts, worst := r.counts, r.worst
	r.counts, r.worst = sanity.Summary{}, nil
	// Other files in a log dir only get a line if there are findings about them.
	if worst == nil && !u.IsPartition && u.Summary.Files == 0 {
		return nil
	}
	verdict := "sound"
	if worst != nil && worst.Severity > finding.Info {
		verdict = string(worst.Code)
	}
	segments := "-"
	if u.IsPartition {
		segments = strconv.Itoa(u.Segments)
	}
	r.rows = append(r.rows, []string{
		u.Path, segments, strconv.FormatInt(u.Summary.Bytes, 10), offsetOrDash(u.FirstOffset), offsetOrDash(u.LastOffset),
		strconv.FormatInt(u.Summary.Batches, 10), strconv.FormatInt(u.Summary.Records, 10),
		strconv.FormatInt(counts.Errors, 10), strconv.FormatInt(counts.Warnings, 10), strconv.FormatInt(counts.Infos, 10),
		verdict,
	})
	return nil
}

// interruptedUnit returns a unit for a finding whose own unit was never finished
// because the check was interrupted.
func interruptedUnit(f *finding.Finding) *sanity.Unit {
	return &sanity.Unit{Path: filepath.Dir(f.File), FirstOffset: -1, LastOffset: -1}
}

func (r *sanityTable) end(_ context.Context, s *sanity.Summary, exit int) error {
	if r.worst != nil {
		if err := r.unit(interruptedUnit(r.worst)); err != nil {
			return err
		}
	}
	if len(r.rows) > 0 {
		header := []string{"path", "segments", "bytes", "firstOffset", "lastOffset", "batches", "records",
			"errors", "warnings", "infos", "verdict"}
		if err := r.global.writeTable(r.global.streams.Out, header, r.rows); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintln(r.global.streams.Out, verdictLine(s, exit, r.tally))
	return err
}
