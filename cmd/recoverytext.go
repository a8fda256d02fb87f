package cmd

import (
	"cmp"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/advice/shell"
	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/ui/page"
)

const metadataNote = "the controllers' own log: they load it, always as after an unclean stop, and then its snapshots (.checkpoint), which isn't predicted here"

// start prints what applies to all partitions of a log dir.
func (r *recoveryRun) start(s *startup.Start) {
	if s.Failure != nil {
		r.code = worseExit(r.code, exitDamage)
	}
	switch r.format {
	case formatJSON:
		r.object(startObject(s))
		return
	case formatTable:
		return
	}
	stop := "an unclean stop: the broker reads all segments from the recovery points on"
	switch {
	case s.Clean:
		stop = "a clean stop: the broker doesn't check the contents"
	case s.Marker:
		stop += " (--unclean ignores the clean-shutdown marker)"
	}
	if r.format == formatHTML {
		r.startPage(s, stop)
		return
	}
	r.line("%s: %s, %s", quoted(s.Path), counted(int64(s.Partitions), "partition"), stop)
	if s.RecoveryPointsFault != nil {
		r.line("  the broker can't read the recovery points and uses 0 for all: %s", quoted(s.RecoveryPointsFault.Error()))
	}
	if s.LogStartsFault != nil {
		r.line("  the broker can't read the log start offsets: %s", quoted(s.LogStartsFault.Error()))
	}
	if s.Failure != nil {
		r.line("  THE BROKER DOES NOT START, and changes no partition here: %s", quoted(firstLine(withoutPackage(s.Failure.Error()))))
	}
}

func firstLine(s string) string {
	line, _, _ := strings.Cut(s, "\n")
	return line
}

// withoutPackage shortens the first line of a stack trace.
func withoutPackage(s string) string {
	if class, message, ok := strings.Cut(s, ": "); ok && strings.HasSuffix(class, "Exception") {
		return simpleClass(class) + ": " + message
	}
	return s
}

// recoveryName returns the partition with its marker.
func recoveryName(p *startup.Plan) string {
	if p.Marker == logdir.NoMarker {
		return p.Partition
	}
	return filepath.Base(p.Path)
}

// section is the text about one partition.
type section struct {
	lines []string
	quiet bool  // no records are lost, now or by the start
	stake int64 // records at stake
}

func (s *section) line(format string, args ...any) {
	s.lines = append(s.lines, fmt.Sprintf(format, args...))
}

// text adds the text about one partition.
func (r *recoveryRun) text(f *fateOf) {
	p := f.Plan
	if f.Dir.Start.Failure != nil && !r.all {
		return // the same for all partitions of the log dir
	}
	s := section{quiet: f.harmless(), stake: f.atStake()}
	name := recoveryName(p)
	if len(r.report.Dirs) > 1 && r.report.BrokerID < 0 {
		name = p.Path // several brokers have the partition
	}
	s.line("%s: %s", quoted(name), quoted(f.verdict()))
	if f.deleted() {
		r.sections = append(r.sections, s)
		return
	}
	switch {
	case p.Metadata:
		s.line("  note      %s", metadataNote)
	case p.Marker == logdir.Future:
		s.line("  note      the broker is moving this copy here: the move continues after the start")
	}
	s.decisions(p)
	for _, x := range f.remarks() {
		s.line("  %-9s %s", x.word, quoted(x.text))
	}
	if p.Lost.IntactBatches > 0 {
		s.line("  the lost data includes %s with %s that are intact", counted(p.Lost.IntactBatches, "batch"), counted(p.Lost.IntactRecords, "record"))
	}
	r.sections = append(r.sections, s)
}

// remark describes records that are affected by something other than a decision
// about a file.
type remark struct {
	word, text string
	state      page.State
}

func (f *fateOf) remarks() (all []remark) {
	if f.PastEnd.Any() {
		all = append(all, remark{"past end", pastEndText(&f.PastEnd), page.Damaged})
	}
	if f.Forgotten.Any() {
		all = append(all, remark{"forget", forgottenText(&f.Forgotten), page.Warned})
	}
	for _, m := range f.Account.Missing {
		all = append(all, remark{"missing", strings.TrimPrefix(offsetsText(m.First, m.Last), ", ") + "; the proof is in " + proof(&m), page.Damaged})
	}
	for _, a := range f.after {
		all = append(all, remark{"then", afterText(a), page.Warned})
	}
	return all
}

// deleted reports whether the broker deletes the directory. What it does with the
// files before doesn't matter then.
func (f *fateOf) deleted() bool {
	return f.Loads && len(f.after) > 0 && f.after[0].Action == string(evidence.Delete)
}

// verdict returns the outcome for the partition, in one line.
func (f *fateOf) verdict() string {
	if f.deleted() {
		return afterText(f.after[0])
	}
	if f.Loads {
		return fmt.Sprintf("log start %d, log end %d, %s; %s", f.LogStart, f.LogEnd, counted(int64(len(f.Segments)), "segment"), f.outcome())
	}
	then := "the broker stops"
	if f.Failed() {
		then = "the log dir goes offline"
	}
	return "DOES NOT LOAD, " + then + ": " + firstLine(withoutPackage(f.Failure.Error()))
}

// outcome returns the loss for the headline, whatever its cause.
func (f *fateOf) outcome() string {
	switch {
	case f.Lost.Any():
		return lostText(&f.Lost)
	case f.missing > 0:
		return "already lost: " + counted(f.missing, "record")
	case f.PastEnd.Any():
		return "it ends too early"
	case len(f.after) > 0, f.Forgotten.Any():
		return "loading it loses no records"
	}
	return "nothing is lost"
}

// atStake counts the records that are lost or can't be read. A problem that keeps
// the broker from starting outranks any number.
func (f *fateOf) atStake() int64 {
	if !f.Loads {
		return math.MaxInt64
	}
	return f.Lost.Records + f.PastEnd.Records + f.missing
}

// proof returns the strongest evidence that offsets are missing.
func proof(m *evidence.Missing) string {
	best := slices.MaxFunc(m.Claims, func(a, b finding.Claim) int { return cmp.Compare(a.LastOffset, b.LastOffset) })
	return filepath.Base(best.File) + ": " + best.Says
}

func afterText(a status.AfterStart) string {
	switch a.Action {
	case string(evidence.Delete):
		return "the broker deletes the directory about a minute after the start: " + counted(a.Records, "record")
	case string(evidence.Stray):
		return "the cluster doesn't know the partition, so the broker renames the directory to -stray: " + counted(a.Records, "record")
	}
	return "if this broker is a follower, it truncates what the leader doesn't have: " + counted(a.Records, "record")
}

// decisions describes what happens to the files. Decisions that are harmless and
// alike are only counted.
func (s *section) decisions(p *startup.Plan) {
	quiet := map[startup.Action]int64{}
	for i := 0; i < len(p.Decisions); i++ {
		d := &p.Decisions[i]
		if d.Action == startup.Keep && d.Position < 0 || d.Action == startup.Recover {
			quiet[d.Action]++
			continue
		}
		more := 0
		for sameStep(d, p.Decisions[i+1:]) {
			more++
			i++
		}
		s.decision(d, more, d.Lost == p.Lost)
	}
	if n := quiet[startup.Recover]; n > 0 {
		s.line("  recover   %s: the broker reads them to the end and rebuilds their indexes", counted(n, "segment"))
	}
	if n := quiet[startup.Keep]; n > 0 {
		s.line("  keep      %s: not read", counted(n, "segment"))
	}
}

// sameStep reports whether the next decision needs no line of its own.
func sameStep(d *startup.Decision, rest []startup.Decision) bool {
	return len(rest) > 0 && rest[0].Action == d.Action && rest[0].Reason == d.Reason &&
		rest[0].Position < 0 && !d.Lost.Any() && !rest[0].Lost.Any()
}

// decision describes what happens to a file. If it is the only loss, the headline has
// the numbers.
func (s *section) decision(d *startup.Decision, more int, only bool) {
	where := ""
	switch d.Action {
	case startup.Truncate:
		where = fmt.Sprintf(" at position %d of %d", d.Position, d.SizeBefore)
	case startup.Split, startup.Keep:
		where = fmt.Sprintf(" at position %d", d.Position)
	}
	lost := ""
	if d.Lost.Any() && !only {
		lost = "; " + lostText(&d.Lost)
	}
	text := ""
	if d.Text != "" {
		text = " (" + quoted(firstLine(withoutPackage(d.Text))) + ")"
	}
	if more > 0 {
		where += fmt.Sprintf(" and %d more", more)
	}
	s.line("  %-9s %s%s: %s%s%s", d.Action, quoted(filepath.Base(d.File)), where, d.Reason, text, lost)
}

// pastEndText describes data that stays in the file after the end of the log.
func pastEndText(x *startup.Loss) string {
	return fmt.Sprintf("%s, %s%s, stay in the file after the log end: fetches of them fail, and new records get the same offsets",
		counted(x.Batches, "batch"), counted(x.Records, "record"), offsetsText(x.FirstOffset, x.LastOffset))
}

// forgottenText describes what the broker no longer knows, and the consequence.
func forgottenText(f *startup.Forgotten) string {
	s := counted(f.Producers, "producer") + ": there is no producer snapshot, and after a clean stop the broker doesn't replay the log"
	if n := int64(len(f.Transactions)); n > 0 {
		s += fmt.Sprintf("; the records of %s become visible, even if the transaction is aborted later", counted(n, "open transaction"))
	}
	return s
}

// lostText describes a loss for people.
func lostText(x *startup.Loss) string {
	if !x.Any() {
		return "nothing is lost"
	}
	s := sizeText(x.Bytes) + " lost"
	if x.Batches > 0 {
		s = fmt.Sprintf("%s, %s, %s", counted(x.Batches, "batch"), counted(x.Records, "record"), s)
	}
	s += offsetsText(x.FirstOffset, x.LastOffset)
	if x.FirstTime >= 0 {
		s += fmt.Sprintf(", times %s to %s", clockText(x.FirstTime), clockText(x.LastTime))
	}
	return s
}

// finish ends the output with the totals and what to do.
func (r *recoveryRun) finish() {
	switch r.format {
	case formatJSON:
		return
	case formatHTML:
		r.finishPage()
		return
	case formatTable:
		r.table([]string{"partition", "segments", "bytes", "firstOffset", "endOffset", "lostBatches", "lostRecords", "lostBytes", "verdict"}, r.rows)
		return
	}
	r.writeSections()
	if len(r.sections) > 0 || len(r.report.Dirs) > 0 {
		r.line("")
	}
	r.line("in all: %s", r.totals())
	if r.toRead > 0 {
		r.line("%s", r.reading())
	}
	what, command := r.advice()
	if !r.global.packed {
		r.line("next: %s", quoted(stepText(what, command)))
	}
}

// writeSections writes the text about the partitions. On a terminal the worst come
// last, where people look; otherwise first. Partitions that don't change are only
// counted.
func (r *recoveryRun) writeSections() {
	var loud []section
	for _, s := range r.sections {
		if r.all || !s.quiet || len(r.sections) == 1 {
			loud = append(loud, s)
		}
	}
	slices.SortStableFunc(loud, func(a, b section) int { return cmp.Compare(b.stake, a.stake) })
	worstLast := isTerminal(r.global.streams.Out)
	if worstLast {
		slices.Reverse(loud)
	}
	if n := len(r.sections) - len(loud); n > 0 {
		noun := "partition"
		if len(loud) > 0 {
			noun = "other partition"
		}
		r.line("%s: nothing is lost (--all lists them)", counted(int64(n), noun))
	}
	for _, s := range loud {
		for _, line := range s.lines {
			r.line("%s", line)
		}
	}
}

// reading describes how much the start reads.
func (r *recoveryRun) reading() string {
	return "the start reads " + sizeText(r.toRead) + " of logs: " + readingTime(r.toRead)
}

// readingTime estimates how long a start takes to read the logs. Each log dir is
// read by one thread, unless num.recovery.threads.per.data.dir is higher.
func readingTime(bytes int64) string {
	const rate = 200 << 20 // bytes per second, for a disk that does nothing else
	d := time.Duration(bytes/rate) * time.Second
	switch {
	case d < time.Minute:
		return "less than a minute"
	case d < 2*time.Hour:
		return fmt.Sprintf("about %d minutes at 200 MB/s", int(d.Minutes())+1)
	}
	return fmt.Sprintf("about %d hours at 200 MB/s", int(d.Hours()+0.5))
}

// totals returns the summary for people. A partition whose outcome is unknown
// doesn't count as one without losses.
func (r *recoveryRun) totals() string {
	var parts []string
	add := func(n int64, format string) {
		if n > 0 {
			parts = append(parts, fmt.Sprintf(format, counted(n, "record")))
		}
	}
	if r.total.Any() {
		parts = append(parts, lostTotals(&r.total))
	}
	add(r.missing, "already lost: %s")
	if r.pastEnd.Any() {
		parts = append(parts, fmt.Sprintf("%s, %s are after a log end", counted(r.pastEnd.Batches, "batch"), counted(r.pastEnd.Records, "record")))
	}
	add(r.after[string(evidence.Delete)], "%s will be deleted")
	add(r.after[string(evidence.Stray)], "%s will be renamed to -stray")
	add(r.after[status.Truncate], "%s will be truncated")
	total := strings.Join(parts, "; ")
	if total == "" && r.fails == 0 {
		total = "nothing is lost"
		if r.report.Start != status.Yes {
			total = "loading the logs loses no records"
		}
	}
	if r.fails > 0 {
		total = strings.TrimSuffix(fmt.Sprintf("%s of %d can't be loaded; ", counted(int64(r.fails), "partition"), r.plans)+total, "; ")
	}
	switch unsaid := counted(int64(r.unsaid), "partition"); {
	case r.unsaid > 0 && r.plans == 0:
		return "the outcome for " + unsaid + " can't be predicted"
	case r.unsaid > 0:
		return "the outcome for " + unsaid + " can't be predicted; for the others: " + total
	}
	return total
}

// advice returns what to do, and the command for it.
func (r *recoveryRun) advice() (what, command string) {
	if problems := r.report.Problems; len(problems) > 0 {
		what, command = adviceOn(problems[0], problems, r.paths)
		if a := problems[0].Action; a != status.Start && a != status.Save {
			what = "don't start the broker yet: " + what
		}
		return what, command
	}
	switch {
	case r.report.Start != status.Yes && r.report.Reason != "":
		return "don't start the broker yet: " + r.report.Reason, commandLine(asGiven(r.report.First, r.paths))
	case r.total.Any():
		return "the start loses no intact records: start the broker", ""
	}
	return "start the broker; to check the contents that it doesn't read", shell.Line(append([]string{"kafsck", "sanity-check"}, r.paths...))
}

// lostTotals leaves out the offsets, which can't be added up over partitions.
func lostTotals(x *startup.Loss) string {
	total := *x
	total.FirstOffset = -1
	return lostText(&total)
}

func recoveryRow(f *fateOf) []string {
	p := f.Plan
	bytes := int64(0)
	for _, s := range p.Segments {
		bytes += s.Size
	}
	verdict, first, end := "loads", strconv.FormatInt(p.LogStart, 10), strconv.FormatInt(p.LogEnd, 10)
	switch {
	case !p.Loads:
		verdict, first, end = "fails: "+simpleClass(p.Failure.Class), "-", "-"
	case p.Lost.Any():
		verdict = "loses data"
	case p.PastEnd.Any():
		verdict = "ends too early"
	case f.missing > 0:
		verdict = "already lost data"
	case len(f.after) > 0:
		verdict = "loads; then " + f.after[0].Action
	}
	return []string{
		recoveryName(p), strconv.Itoa(len(p.Segments)), strconv.FormatInt(bytes, 10), first, end,
		strconv.FormatInt(p.Lost.Batches, 10), strconv.FormatInt(p.Lost.Records, 10), strconv.FormatInt(p.Lost.Bytes, 10), verdict,
	}
}
