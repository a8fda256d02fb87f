package ui

import (
	"path/filepath"

	"github.com/kafsck/kafsck/internal/check/crash"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/text"
)

// noteCrash explains the first findings about a log whose end a crash has taken. Commands that print their findings as they
// come can't count those logs beforehand.
func (p *Printer) noteCrash(list []finding.Finding) {
	if p.lostEnds == nil || p.JSON() {
		return
	}
	var findings []*finding.Finding
	for i := range list {
		findings = append(findings, &list[i])
	}
	if logs := p.lostEnds(findings); logs > 0 {
		p.Note("note: %s", crash.Sentence(logs))
		p.lostEnds = nil
	}
}

// UnevenEndsNote offers --catch-up for a number of partitions whose crashed replicas end at different offsets. It is "" for none.
func UnevenEndsNote(partitions int) string {
	if partitions == 0 {
		return ""
	}
	return "if all brokers lost power, run kafsck repair with --catch-up '*', because the replicas of " +
		text.Count(partitions, "partition") + " end at different offsets"
}

// AboutLostEnds says that a crash has taken the ends of the logs in some partition directories. It names them, so that "normal"
// isn't applied to other faults.
func AboutLostEnds(dirs []string) string {
	var partitions []string
	for _, dir := range dirs {
		partitions = append(partitions, filepath.Base(dir))
	}
	return AsSentence(crash.Sentence(len(partitions)), ".") + " This applies to " + text.FirstFew(partitions) + "."
}

// CrashLines lays out the sentence about a crash that has taken the ends of some logs, unless there are none.
func (p *Printer) CrashLines(logs int) []string {
	if logs == 0 || p.Format != Text {
		return nil
	}
	return p.Paragraph("", AsSentence(crash.Sentence(logs), "."))
}
