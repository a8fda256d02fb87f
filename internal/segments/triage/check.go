package triage

import (
	"context"
	"errors"
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// This file runs a sanity check under the user's Rules: --only, --ignore, --fail-on and --baseline. They decide which
// findings are shown, and which make the command fail.

// Result is the outcome of a check under some rules.
type Result struct {
	// Summary counts the findings that were shown, and all findings about files that couldn't be checked.
	Summary sanity.Summary
	// Tally counts the findings by how the rules treated them: failing, in the baseline, hidden, or about data
	// that couldn't be checked.
	Tally       Tally
	Interrupted bool
	// Baseline and Absent stay empty after an interrupt. Absent has the codes of Only and Ignore that no finding had.
	Baseline BaselineUse
	Absent   []finding.Code
}

// Outcome returns what the check means for the exit code.
func (r *Result) Outcome() outcome.Outcome {
	return max(r.Tally.Worst, r.Summary.Coverage.Outcome(), outcome.Interrupted.If(r.Interrupted))
}

// Emit receives findings. An error ends the check.
type Emit = func(*finding.Finding) error

// Apply runs check, applies the rules to each finding that it emits, and passes those to be shown to show. It is
// for a check that reads no files, but replays stored findings, as from a support bundle.
func (r *Rules) Apply(ctx context.Context, check func(Emit) (sanity.Summary, error), show Emit) (Result, error) {
	return r.apply(ctx, check, show, func(string) {}, extentOfRun{})
}

// apply is Apply with a callback. A file that may hold records but isn't read normally fails the run. apply
// calls accept for each file whose finding the user has accepted, by the baseline or by --ignore, to prevent
// that. After an interrupt, the result covers what was checked until then.
func (r *Rules) apply(ctx context.Context, check func(Emit) (sanity.Summary, error), show Emit, accept func(path string), run extentOfRun) (Result, error) {
	var tally Tally
	var shown sanity.Summary
	tracker := newBaselineTracker(r.Baseline)
	absent := slices.Concat(r.Only, r.Ignore)
	s, err := check(func(f *finding.Finding) error {
		v := r.Decide(f)
		tally.Add(v)
		tracker.see(f, v)
		absent = slices.DeleteFunc(absent, func(code finding.Code) bool { return code == f.Code })
		if !v.Shown && !f.Code.Unchecked() && f.Severity == finding.Error {
			tally.HiddenErrors++
		}
		namesUnreadFile := f.Code == finding.FileOrphan || f.Code == finding.FileUnread
		ignoredByUser := namesUnreadFile && slices.Contains(r.Ignore, f.Code)
		if inBaseline := v.Known; inBaseline || ignoredByUser {
			accept(f.File)
		}
		if !v.Shown {
			return nil
		}
		shown.Count(f)
		return show(f)
	})
	if err != nil && ctx.Err() == nil {
		return Result{}, err
	}
	// The check has counted all findings. Replace those counts with the ones under the rules.
	s.Errors, s.Warnings, s.Infos, s.Unchecked = shown.Errors, shown.Warnings, shown.Infos, tally.Unchecked
	s.AtRisk, s.Doubts = shown.AtRisk, shown.Doubts
	result := Result{Summary: s, Tally: tally, Interrupted: ctx.Err() != nil}
	if !result.Interrupted {
		result.Baseline = tracker.use(run, min(r.FailOn, finding.Warning))
		result.Absent = slices.Compact(slices.Sorted(slices.Values(absent)))
	}
	return result, nil
}

// Check runs the sanity check on the files of a store, under the rules. o.Done, the callback for each finished
// file or directory, must be set. A path that could not be opened becomes a finding, for readers who don't see stderr.
func (r *Rules) Check(ctx context.Context, s *store.Store, o sanity.Options, show Emit) (Result, error) {
	run := extentOfRun{filter: *s.Filter(), depth: o.Depth}
	for _, given := range s.GivenPaths() {
		run.paths = append(run.paths, portable(given))
	}
	if len(run.paths) == 0 { // the log dirs come from --config
		for _, t := range s.Targets() {
			run.paths = append(run.paths, portable(t.Path))
		}
	}
	return r.apply(ctx, func(emit Emit) (sanity.Summary, error) {
		for _, cause := range s.PathErrors() {
			failed, _ := errors.AsType[*store.PathError](cause)
			f := finding.At(codeOf(cause), failed.Path)
			f.Message = cause.Error()
			f.Internal.NotKafka = f.Code == finding.Unsupported && errors.Is(cause, logdir.ErrNotKafka)
			const noOffset = -1
			finished := sanity.Unit{Path: f.File, FirstOffset: noOffset, LastOffset: noOffset}
			if err := errors.Join(emit(&f), o.Done(finished)); err != nil {
				return sanity.Summary{}, err
			}
		}
		return sanity.In(s).Check(ctx, o, emit)
	}, show, s.Accept, run)
}

// codeOf returns the code for a path that could not be opened.
func codeOf(cause error) finding.Code {
	switch {
	case errors.Is(cause, logdir.ErrEmpty):
		return finding.DirEmpty
	case errors.Is(cause, logdir.ErrNotKafka), errors.As(cause, new(logdir.TransformedError)):
		return finding.Unsupported
	}
	return finding.IOError
}
