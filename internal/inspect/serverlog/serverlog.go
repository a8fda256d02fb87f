package serverlog

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/base/outcome"
)

// Cause is an occurrence of a Reason in a log. It describes the newest run that has the message.
type Cause struct {
	*Reason
	Place // the log dir, partition and file that the message names
	// Why is the reason's explanation, adapted to the exception in the entry.
	Why     string
	Source  string // the file that has the line; "" for a pasted message
	Line    int64
	Message string // the line that shows the reason, without its timestamp and level; not escaped for output
	Count   int64  // of entries in that run
	// Restarted means that the broker was started again afterwards, and came up.
	Restarted     bool
	run           int
	order         int64 // of its line among those of all files
	level         level
	last          time.Time // of its newest entry
	fatal         bool      // it ended a running broker or a log dir
	fixedByBroker bool      // the broker says that it repairs this itself
	survived      bool      // the broker kept running, and something else ended it
	hitsLoading   bool      // it is an error of the code that loads the logs, or it ends that stage
	passed        bool      // startup went on after its newest entry
	afterSignal   bool      // it first appeared when the broker was already stopping
}

// Diagnosis is what a log says.
type Diagnosis struct {
	Lines int64
	// Causes begins with the most likely cause. A message that is only the result of an earlier error is left out,
	// unless it ranks first.
	Causes []*Cause
}

// Outcome returns what the diagnosis means for the exit code.
func (d *Diagnosis) Outcome() outcome.Outcome {
	return outcome.NotFound.If(len(d.Causes) == 0 || d.Causes[0].Kind == Unknown)
}

// Read reads a broker's log or a pasted message. Its memory doesn't grow with the input.
func Read(ctx context.Context, r io.Reader) (*Diagnosis, error) {
	var h history
	if err := h.read(ctx, "", r); err != nil {
		return nil, err
	}
	return h.conclude(ctx)
}

// history holds one cause for each reason seen so far.
type history struct {
	causes   []*Cause
	newest   *Cause // the cause of the last entry that had a reason
	run      int    // counts the broker's startups
	started  int    // the newest run that came up
	progress        // of the current run
	// pasted means that the user asks about exactly this text, so all INFO messages count. If a short excerpt
	// shows no root cause, conclude reads it again in this mode.
	pasted bool
	paste  paste  // a copy of the input for that purpose, unless it is too long
	source string // the file being read
	lines  int64  // of the files before it
}

// read adds the next file of a log.
func (h *history) read(ctx context.Context, source string, r io.Reader) error {
	h.source = source
	in := borrowReader(r)
	defer returnReader(in)
	lines, err := readEntries(ctx, io.TeeReader(withLineFeeds(in), &h.paste), h.add)
	h.lines += lines
	return err
}

func (h *history) diagnosis() *Diagnosis { return &Diagnosis{h.lines, h.ranked()} }

// add counts a known message or an unknown error toward its cause, and follows the broker's startups.
// An entry has levelNone if it was pasted without its header, or printed outside of the logger.
func (h *history) add(e *entry) {
	reason, shown := match(e, h.pasted)
	isError := e.level == levelError || e.level == levelNone && has(e.text, "Exception")
	switch {
	case !isError:
		h.followStartup(e, reason)
	case reason == nil:
		reason, shown = &unknown, rootLine(e.text)
	}
	isInEveryLog := reason == &recoveringMetadata && !h.pasted
	if reason != nil && !isInEveryLog && !h.followsFromSignal(reason) {
		h.addToCause(reason, e, shown)
	}
}

// addToCause adds an entry to the cause for its reason. shown is the line that shows the reason.
func (h *history) addToCause(reason *Reason, e *entry, shown []byte) {
	c := h.causeFor(reason)
	severity := cmp.Or(e.level, levelError) // an entry without a level counts as an error
	h.newest = c
	loggerFails := reason == &fileOutsideLogDirs && has(shown, ".log") // it can't use a file such as server.log
	c.fixedByBroker = has(e.text, "rebuilding index")
	if loggerFails || c.fixedByBroker || e.isScriptOrJVMRemark(reason) {
		severity = levelWarning // logged as an error, but the broker goes on
	}
	fatal, now := e.fatal(), e.time()
	if fatal {
		h.markSurvivors(now)
		h.dropCauses(&loading)
	}
	// A fatal entry only ranks as fatal if it stops a running broker or a log dir (" in dir "). If it merely ends a
	// failed startup, it says less than the first error of that startup.
	hitsBrokerOrLogDir := h.isUp() || has(e.text, " in dir ")
	ranksAsFatal := fatal && hitsBrokerOrLogDir
	fatalAfterSurviving := fatal && c.survived // the broker survived this message earlier, but not this time
	// Unrelated entries can have the same vague reason, so the first fatal one replaces the one that is quoted.
	firstFatalOfVague := ranksAsFatal && reason.vague() && !c.fatal
	c.Count++
	// The cause quotes its first entry, unless a later entry is more serious.
	if severity > c.level || fatalAfterSurviving || firstFatalOfVague {
		c.level = severity
		c.Message = quote(shown)
		c.Place = Place{}
		c.Source = h.source
		c.Line = e.line
		c.order = h.lines + e.line
		c.Why = reason.whyWith(innermostException(e.text))
		c.fillPlaceFrom(shown)
		c.fillPlaceFrom(e.text)
	}
	stillFatal := c.fatal && !c.survived
	c.last = now
	c.fatal = ranksAsFatal || stillFatal
	c.survived = false
	c.passed = reason.neverBlocksStartup && h.isStarting()
	if h.stage == stageLoading && severity == levelError {
		c.hitsLoading = c.hitsLoading || fatal || hasAny(e.text, loadingLogs...)
	}
}

// isScriptOrJVMRemark reports whether an entry is only a remark, after which startup continues. Such a line has no log
// level and no exception. It is either a JVM warning, or only shows which part of Kafka it is about.
func (e *entry) isScriptOrJVMRemark(reason *Reason) bool {
	if e.level != levelNone || has(e.text, "Exception") {
		return false
	}
	return reason.namesOnlyComponent || has(e.text, "VM warning:")
}

// causeFor returns the cause that a reason has in the current run. It replaces the cause from an
// earlier run.
func (h *history) causeFor(reason *Reason) *Cause {
	i := slices.IndexFunc(h.causes, func(c *Cause) bool { return c.Reason == reason })
	if i < 0 {
		i = len(h.causes)
		const beforeAnyRun = -1
		h.causes = append(h.causes, &Cause{run: beforeAnyRun})
	}
	c := h.causes[i]
	if c.run != h.run {
		*c = Cause{Reason: reason, run: h.run, afterSignal: h.signalled}
	}
	return c
}

// markSurvivors marks the causes of this run that were logged too long before a fatal error to explain it.
func (h *history) markSurvivors(fatalAt time.Time) {
	for _, c := range h.causes {
		longBefore := !c.last.IsZero() && fatalAt.Sub(c.last) > maxCauseAge
		if c.run == h.run && longBefore {
			c.survived = true
		}
	}
}

// maxCauseAge is how long before a fatal error its cause may be logged.
const maxCauseAge = 10 * time.Minute

// mostQuoted is the number of bytes after which Cause.Message is cut off.
const mostQuoted = 500

var exceptionName = regexp.MustCompile(`(?:[a-z]\w*\.)+[A-Z][\w$]*(?:Exception|Error)\b`)

// rootLine returns the line of an entry's last exception, or its first line.
func rootLine(text []byte) (found []byte) {
	for line := range bytes.Lines(text) {
		if found == nil || namesException(line) {
			found = line
		}
	}
	return found
}

func namesException(line []byte) bool {
	named := has(line, "Exception") || has(line, "Error:")
	return named && !isOnlyFrame(line)
}

// quote returns the message in a line, without its timestamp and level, and shortened to mostQuoted bytes.
func quote(line []byte) string {
	l, rest := levelOf(line)
	if at := exceptionName.FindIndex(rest); l == levelNone && at != nil {
		rest = rest[at[0]:]
	}
	if rest = bytes.TrimSpace(rest); len(rest) > mostQuoted {
		return strings.ToValidUTF8(string(rest[:mostQuoted]), "") + "…"
	}
	return string(rest)
}
