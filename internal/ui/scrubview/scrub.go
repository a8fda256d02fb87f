package scrubview

import (
	"strings"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/inspect/scrub"
	"github.com/kafsck/kafsck/internal/outage/facts/remote"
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

// Scrub shows the summary of a run, and sets the exit code.
func Scrub(p *ui.Printer, from *store.Store, s *scrub.Summary) {
	p.StopProgress()
	p.NoteGone()
	p.Record(s.Outcome)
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
		p.NoteBelowTable(ui.AsSentence(scrubProgress(s), ". ") + strings.Join(append(shortfalls(s), scrubVerdict(s)), " "))
	default:
		p.Fit("%s", scrubProgress(s))
		for _, sentence := range append(shortfalls(s), scrubVerdict(s)) {
			p.Fit("%s", sentence)
		}
		p.Next(s.Next(from, p.Faults()))
	}
}

// shortfalls returns a sentence for each sign that the runs don't keep up with the broker.
func shortfalls(s *scrub.Summary) (sentences []string) {
	if s.BytesDeletedUnverified > 0 {
		sentences = append(sentences, "Since the last run, the broker has deleted "+text.Size(s.BytesDeletedUnverified)+" that scrub had not verified yet.")
	}
	if s.BytesBehind > 0 && s.Outcome != outcome.Interrupted {
		sentences = append(sentences, "This run had no room for "+text.Size(s.BytesBehind)+" of new data. If that happens every day, raise --bytes, --for or --rate-limit.")
	}
	return sentences
}

// scrubVerdict says whether the data that this run and earlier runs have verified is intact.
func scrubVerdict(s *scrub.Summary) string {
	switch {
	case s.OpenErrors > 0 && s.OpenErrors == s.OpenIndexErrors:
		return "The indexes verified so far have " + text.Count(s.OpenErrors, "unfixed error") + "."
	case s.OpenErrors > 0:
		return "The data verified so far has " + text.Count(s.OpenErrors, "unfixed error") + "."
	case s.Outcome == outcome.Failed:
		return "The data verified so far has no errors, but kafsck could not read everything (see above)."
	case s.Outcome == outcome.Incomplete, s.Outcome == outcome.Damage:
		return "The data verified so far has no errors, but it may lack records."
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
	case s.Outcome == outcome.Failed: // the total lacks what couldn't be read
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
	p.Next(scrub.AfterDigest())
}
