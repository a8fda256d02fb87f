package scrubview

import (
	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts/remote"
	"github.com/kafsck/kafsck/internal/inspect/scrub"
	"github.com/kafsck/kafsck/internal/outcome"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/ui"
)

// Scrubbed shows a segment that kafsck scrub has verified. Only JSON lists single segments.
func Scrubbed(p *ui.Printer, v *scrub.Verified) error {
	if p.JSON() {
		p.Object(v)
		p.Flush() // the result is already saved in the state directory, so a script may act on it now
	}
	return p.Err()
}

// Scrub shows the summary of a run with this state directory, and sets the exit code.
func Scrub(p *ui.Printer, s *scrub.Summary, state string, interrupted bool) {
	p.StopProgress()
	p.Record(outcome.Damage.If(s.OpenErrors > 0))
	s.Exit = p.Code() // the worst exit code so far, which includes files that couldn't be read
	if interrupted {
		s.Exit = outcome.Interrupted.ExitCode()
	}
	switch p.Format {
	case ui.JSON:
		p.Object(s)
	case ui.Table:
		p.Table([]string{
			"segments in this run", "bytes in this run", "unfixed errors",
			"total bytes", "bytes never verified",
		}, [][]string{{
			text.Int(s.Segments), text.Int(s.Bytes), text.Int(s.OpenErrors), text.Int(s.BytesTotal), text.Int(s.BytesNever),
		}})
		p.NoteBelowTable(ui.AsSentence(scrubProgress(s), ". ") + scrubVerdict(p, s))
	default:
		p.Fit("%s", scrubProgress(s))
		p.Fit("%s", scrubVerdict(p, s))
		p.Next(afterScrub(p, s, state))
	}
}

// afterScrub returns the step for the errors of a scrub, or the zero Step.
func afterScrub(p *ui.Printer, s *scrub.Summary, state string) advice.Step {
	switch {
	case s.OpenErrors > 0:
		step := advice.Do("scrub another broker, copy its digest.kfd to this machine as OTHER.kfd, and compare the two",
			advice.Kafsck("compare").Paths(scrub.DigestPath(state)).With(advice.Placeholder("OTHER.kfd")))
		step.Why = "a repair needs an intact replica. To help find one, each scrub saves its checksums in digest.kfd in its --state directory"
		return step
	case p.HasFailed():
		return advice.Do("make those paths readable, or correct them, and run this command again")
	}
	return advice.Step{}
}

// scrubVerdict says whether the data that this run and earlier runs have verified is intact.
func scrubVerdict(p *ui.Printer, s *scrub.Summary) string {
	switch {
	case s.OpenErrors > 0:
		return "The data verified so far has " + text.Count(s.OpenErrors, "unfixed error") + "."
	case p.HasFailed():
		return "The data verified so far has no errors, but kafsck could not read everything (see above)."
	}
	return "The data verified so far has no errors."
}

// scrubProgress says what this run has verified, and what is left for later runs.
func scrubProgress(s *scrub.Summary) string {
	run := "this run verified " + text.Count(s.Segments, "segment") + " (" + text.Size(s.Bytes) + ")"
	if s.Segments == 0 {
		run = "this run verified no segments"
	}
	switch {
	case s.BytesTotal == 0:
		return run + "; it found no log data"
	case s.BytesNever > 0:
		return run + "; " + text.Size(s.BytesNever) + " of " + text.Size(s.BytesTotal) + " have never been verified, and are left for later runs"
	case s.Exit == outcome.Failed.ExitCode(): // the total lacks what couldn't be read
		return run + "; the " + text.Size(s.BytesTotal) + " of log data that kafsck could reach have been verified at least once"
	case s.Segments == 0:
		return run + ", because none is due yet (see --every); earlier runs have already covered all " + text.Size(s.BytesTotal)
	}
	return run + "; all " + text.Size(s.BytesTotal) + " of log data have now been verified at least once"
}

// Digest reports that scrub --digest has written a summary of a broker's logs, for a repair on other machines.
func Digest(p *ui.Printer, w *remote.Written) {
	p.StopProgress()
	if p.JSON() {
		p.Object(w)
		return
	}
	p.Line("wrote %s: broker %d, %s, %s", text.Quote(w.File), w.BrokerID, text.Count(w.Partitions, "partition"), text.Size(w.Bytes))
	step := advice.Do("to repair a cluster that is down, keep all brokers stopped, and run scrub --digest on each of the others too")
	step.Why = "this file is a digest: a summary of this broker's logs, with which kafsck can plan a repair on other machines. " +
		"To see whether this broker needs a repair, use kafsck status"
	step.More = []advice.Step{advice.Do("then copy all digests to each broker's machine, and plan the repair there (DIGEST... are the copied files)",
		advice.Kafsck("repair").With(advice.Placeholder("LOGDIR"), advice.Placeholder("DIGEST...")))}
	p.Next(step)
}
