package dump

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/check/foreign"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// sink writes the dump of one file after the other, and counts its contents.
type sink struct {
	out          Output
	store        *store.Store
	rows         RowWriter // only the format Table needs it
	format       Format
	terminal     bool
	redacted     bool
	err          error // of the first write that failed
	failed       bool  // something could not be read
	isIncomplete bool  // an omission was reported, so records may match that the dump lacks
	matches      int64 // records that were shown
	// unverified counts, by partition, the shown records that may have been aborted, because their transaction marker may be lost.
	unverified map[string]int64

	entry             *logdir.Entry
	summary           *Summary
	silentUnlessMatch bool   // a search prints the file's title only once there is output for it
	titles            []byte // the lines that wait for the first match
}

func (s *sink) begin(e *logdir.Entry, summary *Summary) {
	s.out.Flush() // show the output so far, because the next file may take a long time
	s.entry = e
	s.summary = summary
	s.silentUnlessMatch = false
	s.titles = nil
}

// title writes a line that introduces a file. It ignores a write error, which the next write returns.
func (s *sink) title(format string, args ...any) {
	if s.silentUnlessMatch {
		s.titles = fmt.Appendf(s.titles, format, args...)
	} else {
		_ = s.printf(format, args...)
	}
}

func (s *sink) write(b []byte) error {
	if len(b) == 0 || s.err != nil {
		return s.err
	}
	if s.titles != nil {
		b, s.titles = append(s.titles, b...), nil
	}
	_, s.err = s.out.Write(b)
	return s.err
}

func (s *sink) writeRows(rows []Row) error {
	if len(rows) > 0 && s.err == nil {
		s.err = s.rows.WriteRows(rows)
	}
	return s.err
}

// flushRows prints the rows that a table holds back, so that they come before a finding or a note.
func (s *sink) flushRows() {
	if s.rows != nil {
		s.rows.Flush()
	}
}

func (s *sink) printf(format string, args ...any) error {
	return s.write(fmt.Appendf(nil, format, args...))
}

// path returns a path for text output. It is quoted only if a terminal would act on
// its characters.
func (s *sink) path(p string) string {
	if !s.terminal {
		return p
	}
	return text.Quote(p)
}

func (s *sink) count(r *rendered) {
	s.matches += r.shown
	if r.unverified > 0 {
		s.unverified[logdir.Parent(s.entry.Path)] += r.unverified
	}
	s.summary.Shown += r.shown
	s.summary.Decoding.Add(&r.decoding)
	s.summary.hidesControl = s.summary.hidesControl || r.hidesControl
	s.summary.Transactions.add(r.transactions)
	s.summary.Skipped += r.skipped
	s.summary.Deleted.add(r.deleted)
	for _, offset := range r.unchecked {
		s.summary.Unchecked.add(offset)
	}
}

// excuseLeftover lowers an error in a file that a broker is going to delete, such as a .cleaned
// file that a crash has cut short. sanity-check doesn't read these either, unless they are named. An Unchecked code,
// which means that kafsck couldn't check the file, stays an error.
func (s *sink) excuseLeftover(f *finding.Finding) {
	suffix := s.entry.ParsedName.Suffix
	isLeftover := suffix != logdir.NoSuffix && suffix != logdir.Swap
	if isLeftover && f.Severity == finding.Error && !f.Code.Unchecked() && !s.store.IsNamed(s.entry) {
		f.Severity = finding.Warning
		f.SetConsequence("none, because no broker serves records from this file")
	}
}

// faults reports the faults of an index. Together they count as one error in the file's summary.
func (s *sink) faults(list []finding.Finding) {
	for i := range list {
		s.excuseLeftover(&list[i])
	}
	if slices.ContainsFunc(list, func(f finding.Finding) bool { return f.Severity == finding.Error && !f.Code.Unchecked() }) {
		s.summary.Findings++
	}
	s.report(list...)
}

// finding reports a finding about the file. If a running broker explains it, as with a batch
// that is still being written, it only appears in JSON.
func (s *sink) finding(f *finding.Finding) error {
	if s.entry.ParsedName.Kind.HasBatches() {
		assess.In(s.store).Rate(s.entry.Partition(), s.entry, f)
	}
	s.excuseLeftover(f)
	if f.Severity == finding.Error && !f.Code.Unchecked() {
		s.summary.Findings++
	}
	if s.format == JSON || f.Severity != finding.Info {
		s.flushRows()
		s.report(*f)
	}
	return s.err
}

func (s *sink) report(list ...finding.Finding) {
	if s.redacted {
		for i := range list {
			list[i] = foreign.CleanFinding(list[i])
		}
	}
	s.out.Findings(list...)
}
