package triage_test

import (
	"fmt"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

var (
	// hasLogsOpen is a running broker that has all logs of t-0 open.
	hasLogsOpen = RunningWith("t-0/*.log")
	deleted     = With{hasLogsOpen, Remove("2.log")}
)

// rescue names the parts of the step for deleted logs, which comes before any advice that stops the broker.
func rescue(findings func(*Cluster) []*finding.Finding) func(*Cluster) string {
	return func(c *Cluster) string {
		s := c.Open()
		text := wording(triage.ForDeletedLog(s, s.Dirs(), findings(c)))
		return Phrases(text, "start the rescue", "seems to be gone", "on purpose", "whatever wrote", "move the files back", "check its own files")
	}
}

// The loss of the oldest segments looks like retention, so no finding needs to show it.
func TestDeletedLogsWithoutAFinding(t *testing.T) {
	Rows{
		{"no log is deleted", "ab|cd|e", With{hasLogsOpen}, ""},
		{"the broker has a deleted log open", "ab|cd|e", deleted, "start the rescue"},
		{"it is the oldest one", "ab|cd|e", With{hasLogsOpen, Remove("0.log")}, "start the rescue, on purpose"},
		{"a program has compressed it", "ab|cd|e", With{deleted, Write("2.log.gz", "x")}, "start the rescue, whatever wrote"},
		{"it has compressed another log", "ab|cd|e", With{deleted, Write("0.log.gz", "x")}, "start the rescue"},
		{"the whole directory is gone", "ab|cd|e", With{Has("u-0", "a"), hasLogsOpen, Remove("t-0")}, "start the rescue"},
		{"a complete copy has replaced it", "ab|cd|e", With{hasLogsOpen, Copy("2.log", "../x"), Rename("../x", "2.log")}, ""},
		{"only another partition was named", "ab|cd|e", With{Has("u-0", "a"), deleted, Given("u-0")}, ""},
		{"the log dir was wiped", "ab|cd|e", With{hasLogsOpen, Remove("*-checkpoint", "meta.properties", "t-0")}, "start the rescue"},
		{"a stopped broker's log dir was wiped", "ab|cd|e", With{Remove("*")}, ""},
	}.Check(t, rescue(func(*Cluster) []*finding.Finding { return nil }))
}

// The finding says that the offsets 2 and 3 are missing, and that the log 2 doesn't exist.
func TestDeletedLogsWithALoss(t *testing.T) {
	loss := func(severity finding.Severity, file string, position int64) func(*Cluster) []*finding.Finding {
		return func(c *Cluster) []*finding.Finding {
			f := at(c, finding.RecordsMissing, severity, file)
			f.Position, f.Offset, f.LastOffset = position, 2, 3
			if c.Options.Archives {
				f.File = c.Open().Dirs()[0].Path + f.File[len(c.Path(".")):]
			}
			return []*finding.Finding{f}
		}
	}
	Rows{
		{"the broker has the log open", "ab|cd|e", With{Has("u-0", "a"), deleted, Given("u-0")}, "start the rescue"},
		{"the broker is stopped", "ab|cd|e", With{Remove("2.log")}, ""},
		{"it doesn't have the log open", "ab|cd|e", With{Remove("2.log"), hasLogsOpen}, ""},
		{"somebody has moved the log", "ab|cd|e", With{hasLogsOpen, Mkdir("../x"), Rename("2.log", "../x/2.log")}, "move the files back"},
		{"an archive of the running broker lacks it", "ab|cd|e", With{Remove("2.log"), Packed()}, "start the rescue, seems to be gone"},
		{"the archive lacks the directory", "ab|cd|e", With{Has("u-0", "a"), Remove("t-0"), Packed()}, "start the rescue"},
		{"the archiver may have skipped all files", "ab|cd|e", With{Remove("t-0/*"), Packed()}, "check its own files"},
	}.Check(t, rescue(loss(finding.Error, "2.log", -1)))
	Rows{{"the loss in an archive is only possible", "ab|cd|e", With{Remove("2.log"), Packed()}, "check its own files"}}.Check(t, rescue(loss(finding.Warning, "2.log", -1)))
	Rows{{"it is only a note", "ab|cd|e", With{Remove("2.log"), Packed()}, ""}}.Check(t, rescue(loss(finding.Info, "2.log", -1)))
	Rows{
		{"the log before them was cut", "ab..|e", With{Packed()}, ""},
		{"the range begins with a deleted log", "ab|cd|e", With{Remove("2.log"), Packed()}, "start the rescue, seems to be gone"},
		{"the range ends with a deleted log", "ab.|d|e", With{Remove("3.log"), Packed()}, "start the rescue, seems to be gone"},
		{"a later log is deleted", "ab..|e|f", With{Remove("4.log"), Packed()}, ""},
		{"an earlier log is deleted", "a|b..|e", With{Remove("1.log"), Packed()}, ""},
	}.Check(t, rescue(loss(finding.Error, "0.log", 573)))
}

func TestBeforeStoppingABroker(t *testing.T) {
	Rows{
		{"it has a deleted log open", "ab|cd|e", deleted, "[t-0] true"},
		{"it has none", "ab|cd|e", With{hasLogsOpen}, "[] false"},
	}.Check(t, func(c *Cluster) string {
		s := c.Open()
		return fmt.Sprint(triage.WithDeletedLogs(s), !triage.BeforeStoppingBroker(s).IsZero())
	})
}
