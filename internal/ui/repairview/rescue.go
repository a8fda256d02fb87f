package repairview

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/outage/repair/deletedlogs"
	"github.com/kafsck/kafsck/internal/ui"
)

// This file prints the rescue of deleted logs: its plan, its progress, and its result.

// rescueLogJSON is one deleted log and its copy. Copy is null in a plan if the copy goes into the output directory.
type rescueLogJSON struct {
	Type         string              `json:"type"`
	File         string              `json:"file"`
	Copy         *string             `json:"copy"`
	Reason       *deletedlogs.Reason `json:"reason"`
	Bytes        int64               `json:"bytes"`
	PresentBytes int64               `json:"presentBytes"`
}

// rescueSummaryJSON is the summary, and also the object that says that the broker may be stopped, which has no Exit.
type rescueSummaryJSON struct {
	Type      string  `json:"type"`
	Applied   bool    `json:"applied"`
	PID       int     `json:"pid"`
	Logs      int     `json:"logs"`
	Elsewhere int     `json:"elsewhere"`
	Complete  bool    `json:"complete"`
	Command   *string `json:"command"`
	Exit      *int    `json:"exit,omitempty"`
}

// rescueWaitJSON revokes the permission to stop the broker.
type rescueWaitJSON struct {
	Type         string `json:"type"`
	BrokerExited bool   `json:"brokerExited"`
}

var rescueReasons = map[deletedlogs.Reason]string{
	deletedlogs.PlaceTaken:   "another file is in its place",
	deletedlogs.BeingDeleted: "the broker seems to be deleting that segment",
	deletedlogs.NoPlace:      "it had been moved out of the broker's partitions",
	deletedlogs.NoRoom:       "the broker's disk has too little room",
	deletedlogs.WriteFailed:  "its place can't be written",
	deletedlogs.Diverged:     "the copy in its place no longer matches, as after a follower's truncation",
}

// Rescue prints a rescue. It is a deletedlogs.Observer.
type Rescue struct {
	*ui.Printer
}

// Plan prints what a rescue would do.
func (p Rescue) Plan(plan *deletedlogs.Result) {
	p.Record(plan.Outcome())
	if !p.JSON() && len(plan.Logs) > 0 {
		p.Fit("plan: save %s that the broker (process %d) still has open", text.Count(len(plan.Logs), "deleted log"), plan.PID)
	}
	for _, log := range plan.Logs {
		p.log(log, "copy", "append")
	}
	p.ReportIfError(plan.ErrOfUnreadable())
	p.summary(plan)
}

// Copied implements deletedlogs.Observer.
func (p Rescue) Copied(log deletedlogs.Log) {
	p.log(log, "copied", "appended")
	p.Flush()
}

func (p Rescue) log(log deletedlogs.Log, copyVerb, appendVerb string) {
	if p.JSON() {
		p.Object(rescueLogJSON{
			Type: "rescue-log", File: log.Place, Copy: jsonvalue.OrNull(log.Copy), Reason: jsonvalue.OrNull(log.Reason),
			Bytes: log.Size, PresentBytes: log.Present,
		})
		return
	}
	var action string
	switch {
	case log.Reason != deletedlogs.InPlace:
		where := cmp.Or(log.Copy, "the --keep-in directory")
		action = copyVerb + " " + text.Size(log.Size) + " to " + where + ", because " + rescueReasons[log.Reason]
		if log.Cause != nil {
			action += " (" + oneLine(log.Cause) + ")"
		}
	case log.Present == 0:
		action = copyVerb + " " + text.Size(log.Size) + " back"
	case log.Present < log.Size:
		action = appendVerb + " the missing " + text.Size(log.Size-log.Present)
	default:
		action = "complete so far"
	}
	p.Fit("  %s: %s", text.Quote(log.Place), text.Quote(action))
}

// Failed implements deletedlogs.Observer.
func (p Rescue) Failed(log deletedlogs.Log, err error) {
	if log.Place == "" {
		p.Warn("%v", err)
		return
	}
	p.Warn("%s isn't saved: %s", log.Place, oneLine(err))
}

// oneLine returns the message of an error that may combine several.
func oneLine(err error) string { return strings.ReplaceAll(err.Error(), "\n", "; ") }

// MayStop implements deletedlogs.Observer. It names the next step now, because the end of a container also ends the rescue.
func (p Rescue) MayStop(sofar *deletedlogs.Result) {
	defer p.Flush()
	if p.JSON() {
		p.Object(p.summaryJSON("rescue-ready", sofar))
		return
	}
	p.Line("")
	p.Fit("kafsck has saved %s, and keeps adding what the broker writes.", text.Count(len(sofar.Logs), "deleted log"))
	p.damagedLogs(sofar)
	p.Step("1. ", sofar.StopBroker())
	after := sofar.Next
	after.Instruction = "When the broker has exited, " + after.Instruction + ":"
	p.Step("2. ", after)
}

// NeedsConsumer implements deletedlogs.Observer.
func (p Rescue) NeedsConsumer(sofar *deletedlogs.Result) {
	if p.JSON() {
		p.Object(rescueWaitJSON{Type: "rescue-wait"})
	}
	p.Flush()
	p.Warn("%v. Leave this running, because it keeps the other copies up to date. Only shut the broker down once the consumer has finished",
		sofar.ErrOfUnreadable())
}

// MustWait implements deletedlogs.Observer.
func (p Rescue) MustWait(brokerHasExited bool) {
	if p.JSON() {
		p.Object(rescueWaitJSON{Type: "rescue-wait", BrokerExited: brokerHasExited})
	}
	if brokerHasExited {
		p.Warn("the broker has exited, so only this process still has the logs that aren't saved. Ending it loses them. "+
			"Remove the cause, for example by making room; kafsck keeps trying. To use another disk, run a second rescue with --pid %d", os.Getpid())
		return
	}
	p.Warn("don't stop the broker now. Remove the cause, for example by making room; kafsck keeps trying, and tells you when you can stop it")
}

// Interrupted says what is left to do after an interrupt.
func (p Rescue) Interrupted() {
	p.Warn("the rescue was interrupted, so the copies lack what the broker writes from now on. Keep the broker running, and run the same command again")
}

// Done prints the result of a rescue whose broker has exited.
func (p Rescue) Done(result *deletedlogs.Result) {
	p.Record(result.Outcome())
	if !p.JSON() && len(result.Logs) > 0 {
		p.Line("")
		p.Fit("done: the broker has exited, and the copies above are complete")
		if result.KeptIndexes != "" {
			p.Fit("The .index files of the intact logs were moved to %s, so that the broker rebuilds their indexes at startup.", text.Quote(result.KeptIndexes))
		}
		p.damagedLogs(result)
	}
	for _, log := range result.Unreadable {
		p.ReportIfError(fmt.Errorf("%s wasn't saved, because kafsck couldn't read it (%w)", log.Place, log.Cause))
	}
	p.summary(result)
}

func (p Rescue) damagedLogs(result *deletedlogs.Result) {
	for _, log := range result.Logs {
		if log.IsDamaged {
			p.Fit("%s was already damaged, so starting the broker before a repair may lose its intact records too.", text.Quote(log.Place))
		}
	}
}

func (p Rescue) summary(result *deletedlogs.Result) {
	if p.JSON() {
		summary := p.summaryJSON("rescue-summary", result)
		summary.Exit = new(p.Code())
		p.Object(summary)
		return
	}
	if len(result.Logs)+len(result.Unreadable) == 0 {
		p.Fit("the broker (process %d) has no deleted log open, so there is nothing to rescue", result.PID)
	}
	p.Next(result.Next)
}

func (p Rescue) summaryJSON(kind string, result *deletedlogs.Result) rescueSummaryJSON {
	return rescueSummaryJSON{
		Type: kind, Applied: result.Applied, PID: result.PID, Logs: len(result.Logs), Elsewhere: result.Elsewhere(),
		Complete: !result.LeavesDamage(), Command: jsonvalue.OrNull(result.Next.Line(p.Paths...)),
	}
}
