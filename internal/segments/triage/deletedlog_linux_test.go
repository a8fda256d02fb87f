package triage_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/segments/triage"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
)

var (
	// hasLogsOpen is a running broker that has all logs of t-0 open.
	hasLogsOpen = RunningWith("t-0/*.log")
	// deleted is such a broker after somebody has deleted 2.log.
	deleted = With{hasLogsOpen, Remove("2.log")}
)

// rescue lists the phrases of the step for deleted logs, which comes before any advice that stops the broker. The result is "" if
// there is no such step.
//
//	start the rescue     the broker has, or may have, the last copy of a log open
//	seems to be gone     kafsck can't see the open files, and infers the deletion from a loss
//	on purpose           the operator may have deleted the oldest logs to make room
//	whatever wrote       a file such as 2.log.gz has replaced the log
//	move the files back  the broker has the log open in another place
//	check its own files  the log may only be missing from an archive
func rescue(findings func(*Cluster) []*finding.Finding) func(*Cluster) string {
	return func(c *Cluster) string {
		s := c.Open()
		text := wording(triage.ForDeletedLog(s, s.Dirs(), findings(c)))
		return Phrases(text, "start the rescue", "seems to be gone", "on purpose", "whatever wrote", "move the files back", "check its own files")
	}
}

// A running broker may hold the last copy of a deleted .log open, so the next step is to save it before the broker stops ("start the
// rescue"). That needs no finding, because the loss of the oldest segments looks like retention. If only the oldest logs of a partition
// that still exists are gone, the advice adds that they may have been deleted "on purpose". If a .gz has replaced the log, it blames
// "whatever wrote" that file. "" means that nothing needs saving.
func TestDeletedLogsWithoutAFinding(t *testing.T) {
	Rows{
		{"no log is deleted", "ab|cd|e", With{hasLogsOpen}, ""},
		{"the broker has the deleted 2.log open", "ab|cd|e", deleted, "start the rescue"},
		{"the deleted log is the oldest one", "ab|cd|e", With{hasLogsOpen, Remove("0.log")}, "start the rescue, on purpose"},
		{"a program has compressed the deleted log", "ab|cd|e", With{deleted, Write("2.log.gz", "x")}, "start the rescue, whatever wrote"},
		{"the compressed file is of another log", "ab|cd|e", With{deleted, Write("0.log.gz", "x")}, "start the rescue"},
		{"a second partition's deleted log was compressed", "ab|cd|e", With{Has("u-0", "a"), RunningWith("?-0/*.log"), Remove("2.log", "u-0/0.log"), Write("u-0/0.log.gz", "x")}, "start the rescue, whatever wrote"},
		{"the whole directory is gone", "ab|cd|e", With{Has("u-0", "a"), hasLogsOpen, Remove("t-0")}, "start the rescue"},
		{"a complete copy has replaced the deleted log", "ab|cd|e", With{hasLogsOpen, Copy("2.log", "../x"), Rename("../x", "2.log")}, ""},
		{"only another partition was named", "ab|cd|e", With{Has("u-0", "a"), deleted, Given("u-0")}, ""},

		// The whole log dir is empty or gone.
		{"the log dir was wiped", "ab|cd|e", With{hasLogsOpen, Remove("*-checkpoint", "meta.properties", "t-0")}, "start the rescue"},
		{"the log dir was removed", "ab|cd|e", With{hasLogsOpen, Remove(".")}, "start the rescue"},
		{"the broker's open files can't be seen, so it may hold the last copies", "ab|cd|e", With{Running, Remove("*-checkpoint", "meta.properties", "t-0")}, "start the rescue"},
		{"the logs were only moved away", "ab|cd|e", With{hasLogsOpen, Rename("t-0", "../t-0"), Remove("*-checkpoint", "meta.properties")}, ""},
		{"a stopped broker's log dir was wiped", "ab|cd|e", With{Remove("*")}, ""},
	}.Check(t, rescue(func(*Cluster) []*finding.Finding { return nil }))
}

// A finding says that the offsets 2 and 3 are missing. If a running broker has their deleted log open, the next step is to save it before
// the broker stops ("start the rescue"). If kafsck can't see the open files, as in an archive of a running broker (Packed), it advises
// the same for a segment that "seems to be gone". The result lists such phrases (see rescue), or is "" for no such step.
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
		// The finding says that 2.log doesn't exist.
		{"the broker has the log open, although only u-0 was named", "ab|cd|e", With{Has("u-0", "a"), deleted, Given("u-0")}, "start the rescue"},
		{"the broker is stopped", "ab|cd|e", With{Remove("2.log")}, ""},
		{"the running broker doesn't have the log open", "ab|cd|e", With{Remove("2.log"), hasLogsOpen}, ""},
		{"the system doesn't show what the broker has open", "ab|cd|e", With{Remove("2.log"), Running}, "start the rescue, seems to be gone"},
		{"the log is back in its place", "ab|cd|e", With{hasLogsOpen}, ""},
		{"somebody has moved the log", "ab|cd|e", With{hasLogsOpen, Mkdir("../x"), Rename("2.log", "../x/2.log")}, "move the files back"},
		{"an archive of the running broker lacks the log", "ab|cd|e", With{Remove("2.log"), Packed()}, "start the rescue, seems to be gone"},
		{"the archive lacks the directory", "ab|cd|e", With{Has("u-0", "a"), Remove("t-0"), Packed()}, "start the rescue"},
		{"an archive of a stopped broker lacks the directory", "ab|cd|e", With{Has("u-0", "a"), Remove("t-0"), Stopped, Archived}, ""},
		{"the archiver may have skipped all files", "ab|cd|e", With{Remove("t-0/*"), Packed()}, "check its own files"},
	}.Check(t, rescue(loss(finding.Error, "2.log", -1)))
	// The same finding is a warning, and then a note.
	Rows{{"the loss in an archive is only possible", "ab|cd|e", With{Remove("2.log"), Packed()}, "check its own files"}}.Check(t, rescue(loss(finding.Warning, "2.log", -1)))
	Rows{{"the loss is only a note", "ab|cd|e", With{Remove("2.log"), Packed()}, ""}}.Check(t, rescue(loss(finding.Info, "2.log", -1)))
	Rows{
		// The finding says that 0.log ends too early. A deleted log only counts if its base offset is 2 or 3.
		{"an archive has a cut log, but lacks none", "ab..|e", With{Packed()}, ""},
		{"no log of the missing offsets is deleted", "ab|cd|e", With{Packed()}, ""},
		{"a running broker has the cut log open", "ab..|e", With{hasLogsOpen}, ""},
		{"the broker may have a deleted original open instead", "ab..|e", With{Running}, "start the rescue, seems to be gone"},
		{"the range begins with a deleted log", "ab|cd|e", With{Remove("2.log"), Packed()}, "start the rescue, seems to be gone"},
		{"the range ends with a deleted log", "ab.|d|e", With{Remove("3.log"), Packed()}, "start the rescue, seems to be gone"},
		{"a later log is deleted", "ab..|e|f", With{Remove("4.log"), Packed()}, ""},
		{"an earlier log is deleted", "a|b..|e", With{Remove("1.log"), Packed()}, ""},
	}.Check(t, rescue(loss(finding.Error, "0.log", batchSize)))
}

// A running broker may hold the last copy of a deleted .log open. Here kafsck can't see its open files, so any finding that suggests a
// deleted log leads to the advice to save it before the broker stops ("start the rescue"). The result is "" for any other advice. The log
// is "ab|cd", and the findings are made by hand.
func TestWhichFindingsCallForARescue(t *testing.T) {
	reportedRows{
		{"a missing log", With{Running, Remove("0.log")}, reports{fault(finding.RecordsMissing, "0.log")}, "start the rescue"},
		{"the user has accepted that loss with --baseline", With{Running, Remove("0.log")}, reports{fault(finding.RecordsMissing, "0.log").with(finding.Detail{Baseline: true})}, ""},
		{"the newest indexes have no log", With{Running, Remove("2.log")}, reports{warning(finding.FileOrphan, "2.index")}, "start the rescue"},
		{"older indexes can outlive their log", With{Running, Remove("0.log")}, reports{warning(finding.FileOrphan, "0.index")}, ""},
		{"an emptied log in an archive wasn't deleted", With{Empty("0.log"), Packed()}, reports{fault(finding.RecordsMissing, "../packed.tar/0/t-0/0.log").atByte(0)}, ""},
	}.check(t, func(_ *Cluster, step advice.Step) string { return Phrases(wording(step), "start the rescue") })
}

// A finding says that 0.log ends too early. Somebody may have deleted it and put an older copy back, while the broker writes to the
// deleted original. That original must be saved before the broker stops ("start the rescue"). ForDeletedLog gets no log dirs, so that
// only this finding can lead to the advice.
func TestALogThatMayHaveBeenPutBack(t *testing.T) {
	putBack := With{Copy("0.log", "../x"), Rename("../x", "0.log"), Cut(1)}
	Rows{
		{"the broker writes to the deleted original", "ab", With{hasLogsOpen, putBack}, "start the rescue"},
		{"only another log is deleted", "ab|c", With{hasLogsOpen, Cut(1), Remove("2.log")}, ""},
	}.Check(t, func(c *Cluster) string {
		cut := findingsOf(c, reports{fault(finding.RecordsMissing, "0.log").atByte(batchSize)})
		return Phrases(wording(triage.ForDeletedLog(c.Open(), nil, cut)), "start the rescue")
	})
}

// A copy that cp -al has made shares .lock with the log dir, so it seems to have a running broker too. Here it lacks 0.log. If the broker
// still has that file, the advice is a new copy "without hard links". Otherwise it is to save the deleted log that the broker has open
// ("start the rescue"), with a command that names the broker's log dir and not the copy.
func TestTheStepForAHardLinkedCopy(t *testing.T) {
	linked := Do(func(c *Cluster) {
		c.Apply(Copy(".", "../copy"), Remove("../copy/.lock", "../copy/t-0/0.log"), Given("../copy"))
		c.Must(os.Link(c.Path(".lock"), c.Path("../copy/.lock")))
	})
	lost := reports{fault(finding.RecordsMissing, "../copy/t-0/0.log")}
	reportedRows{
		{"only the copy lacks a log", With{linked, hasLogsOpen}, lost, "without hard links"},
		{"the broker's own log is deleted too", With{linked, hasLogsOpen, Remove("0.log")}, lost, "start the rescue"},
	}.check(t, func(c *Cluster, step advice.Step) string {
		if strings.Contains(step.Line(), c.Path("../copy")) {
			c.Errorf("the command names the copy: %s", step.Line())
		}
		return Phrases(wording(step), "without hard links", "start the rescue")
	})
}

// A deleted log that a running broker has open must be saved at once, so its loss is listed first. If kafsck can't see which log that is,
// the first loss of any partition is. The list has a damaged batch in t-0/0.log, a loss in u-0/0.log and a loss in t-0/2.log. The result
// is the file of the fault that ends up first.
func TestWhichFaultComesFirstBesideADeletedLog(t *testing.T) {
	Rows{
		{"the broker has the deleted log of t-0 open", "ab|cd|e", deleted, "0/t-0/2.log"},
		{"the system doesn't show which log is deleted", "ab|cd|e", With{Running, Remove("2.log")}, "0/u-0/0.log"},
		{"the broker is stopped, so the order stays", "ab|cd|e", With{Remove("2.log")}, "0/t-0/0.log"},
	}.Check(t, func(c *Cluster) string {
		var list []faults.Fault
		for _, f := range findingsOf(c, reports{fault(finding.BatchCRCMismatch, "0.log"), fault(finding.RecordsMissing, "u-0/0.log"), fault(finding.RecordsMissing, "2.log")}) {
			f.DirName = filepath.Base(filepath.Dir(f.File))
			list = append(list, faults.Fault{f})
		}
		triage.PutDeletedLogFirst(c.Open(), list)
		return c.Short(list[0].Lead().File)
	})
}

// Stopping a broker destroys the deleted logs that it has open, so a command that needs a stopped broker first advises saving them. The
// result has the partitions with such logs, and whether there is that advice.
func TestBeforeStoppingABroker(t *testing.T) {
	Rows{
		{"the broker has a deleted log open", "ab|cd|e", deleted, "[t-0] true"},
		{"no log is deleted", "ab|cd|e", With{hasLogsOpen}, "[] false"},
	}.Check(t, func(c *Cluster) string {
		s := c.Open()
		return fmt.Sprint(triage.WithDeletedLogs(s), !triage.BeforeStoppingBroker(s).IsZero())
	})
}
