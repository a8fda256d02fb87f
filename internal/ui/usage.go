package ui

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/usage"
)

// Usage is what fills a disk, and how to free some of it.
type Usage struct {
	*usage.Report
	// Configured means that the user gave the broker's settings.
	Configured bool
	// Need is 0 unless the user asked for proposals.
	Need, Freed int64
	Proposals   []usage.Proposal
}

// usageSummary is the last object of the report in JSON.
type usageSummary struct {
	Type       string `json:"type"`
	Bytes      int64  `json:"bytes"`
	Partitions int    `json:"partitions"`
	Segments   int    `json:"segments"`
	Freed      *int64 `json:"freed"`
	Exit       int    `json:"exit"`
}

// Usage shows the report, or the proposals if there is a need; JSON has both.
func (p *Printer) Usage(u Usage) {
	p.StopProgress()
	if u.Freed < u.Need {
		p.Exit(ExitNotFound)
	}
	switch {
	case p.JSON():
		p.usageObjects(u)
	case p.Format == Table:
		p.usageTable(u)
	case u.Need > 0:
		p.usageScript(u)
	default:
		p.usageText(u)
	}
	p.usageHint(u)
}

func (p *Printer) usageObjects(u Usage) {
	for _, t := range u.Topics {
		p.Object(t)
	}
	for _, partition := range u.Partitions {
		p.Object(partition)
	}
	for _, proposal := range u.Proposals {
		p.Object(proposal)
	}
	summary := usageSummary{Type: "usage-summary", Bytes: u.Bytes, Partitions: len(u.Partitions), Segments: u.Segments, Exit: p.Code()}
	if u.Need > 0 {
		summary.Freed = &u.Freed
	}
	p.Object(summary)
}

func (p *Printer) usageTable(u Usage) {
	var rows [][]string
	if u.Need > 0 {
		for _, c := range u.Proposals {
			rows = append(rows, []string{c.Partition, text.Int(c.Bytes), text.Int(c.Records), strconv.FormatBool(c.Loses), string(c.Reason), c.Command})
		}
		p.Table([]string{"partition", "bytes", "records", "loses", "reason", "command"}, rows)
		return
	}
	for _, t := range u.Topics {
		rows = append(rows, []string{t.Topic, text.Int(t.Bytes), text.Int(t.Partitions), text.OrDash(t.Oldest), text.OrDash(t.BytesADay), usageShares(t.Why), text.Int(t.Segments)})
	}
	p.Table([]string{"topic", "bytes", "partitions", "oldest", "bytesPerDay", "why", "segments"}, rows)
}

func (p *Printer) usageText(u Usage) {
	var rows [][]string
	others := u.Bytes
	for _, t := range u.Topics {
		growth := "-"
		if t.BytesADay >= 0 {
			growth = text.Size(int64(t.BytesADay))
		}
		oldest := text.Time(int64(t.Oldest))
		rows = append(rows, []string{t.Topic, text.Size(t.Bytes), text.Number(t.Partitions), text.Number(t.Segments), oldest[:min(len(oldest), len(time.DateOnly))], growth, usageShares(t.Why)})
		others -= t.Bytes
	}
	p.Columns("", []string{"topic", "size", "partitions", "segments", "oldest record", "a day", "why it is still there"}, rows)
	p.Line("%s in %s, %s in other files", text.Size(u.Bytes-others), text.Count(len(u.Partitions), "partition directory"), text.Size(others))
	p.Line("%s: the broker needs an open file and up to two memory maps for each", text.Count(u.Segments, "segment"))
}

// usageHint notes which settings are missing for a complete answer.
func (p *Printer) usageHint(u Usage) {
	unknown := int64(0)
	for _, t := range u.Topics {
		for _, s := range t.Why {
			if s.Reason == usage.RetentionUnknown {
				unknown += s.Bytes
			}
		}
	}
	switch {
	case u.ZooKeeper && u.Configured:
		p.Note("this assumes the broker's settings; topics may override them in ZooKeeper: check with kafka-configs.sh --describe --entity-type topics")
	case p.Format != Text:
	case u.NoMetadata:
		p.Note("the topics' settings are unknown: also give a log dir with an intact __cluster_metadata-0")
	case unknown > 0 && !u.Configured:
		p.Note("the retention of %s is the broker's, which isn't in the log dir: add --config server.properties", text.Size(unknown))
	}
}

func usageReason(r usage.Reason) string { return strings.ReplaceAll(string(r), "-", " ") }

func usageShares(why []usage.Share) string {
	parts := make([]string, len(why))
	for i, s := range why {
		parts[i] = usageReason(s.Reason) + " " + text.Size(s.Bytes)
	}
	return strings.Join(parts, ", ")
}

// usageScript writes a script, in which commands that may lose records are comments.
func (p *Printer) usageScript(u Usage) {
	for _, c := range u.Proposals {
		p.Line("# %s: %s, %s%s", text.Quote(c.Partition), text.Size(c.Bytes), usageReason(c.Reason), usageLimits(&c))
		records := fmt.Sprintf("%s (%s to %s)", text.Count(c.Records, "record"), text.Time(int64(c.Oldest)), text.Time(int64(c.Newest)))
		switch {
		case c.Assumed:
			p.Line("# LOSES %s if the topic overrides that: %s", records, text.Quote(c.Command))
		case c.Loses:
			p.Line("# LOSES %s that retention still keeps: %s", records, text.Quote(c.Command))
		default:
			p.Lines(c.Command)
		}
	}
	p.Line("# total: %s; you asked for %s", text.Size(u.Freed), text.Size(u.Need))
}

// usageLimits names the settings by which records are due.
func usageLimits(c *usage.Proposal) (limits string) {
	counts := func(l usage.Limit) bool { return c.Reason == usage.Due && l.Value >= 0 && (l.Known || c.Assumed) }
	if l := c.RetentionMs; counts(l) && l.Value < math.MaxInt64/int64(time.Millisecond) {
		limits = fmt.Sprintf("; retention %s, from %s", text.Period(time.Duration(l.Value)*time.Millisecond), l.Source.Phrase())
	}
	if l := c.RetentionBytes; counts(l) {
		limits += fmt.Sprintf("; retention %s, from %s", text.Size(l.Value), l.Source.Phrase())
	}
	return limits
}
