package ui

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/finding"
)

// rememberCrash keeps the partitions whose ends a crash has taken, for noteCrash.
func (p *Printer) rememberCrash(list []finding.Finding) {
	if p.lostEnds != nil && !p.JSON() {
		p.unnotedCrashes = append(p.unnotedCrashes, p.lostEnds(pointersTo(list))...)
	}
}

// noteCrash calls those ends normal. It must wait for the last finding, because a command that prints its findings as they
// come may still meet real damage.
func (p *Printer) noteCrash() {
	if dirs := slices.Compact(slices.Sorted(slices.Values(p.unnotedCrashes))); len(dirs) > 0 {
		p.Note("note: %s", AboutLostEnds(dirs))
	}
	p.unnotedCrashes = nil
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
	return crash.Sentence(len(partitions)) + ". This applies to " + text.FirstFew(partitions)
}

// CrashLines lays out the sentence about a crash that has taken the ends of some logs, unless there are none.
func (p *Printer) CrashLines(logs int) []string {
	if logs == 0 || p.Format != Text {
		return nil
	}
	return p.Paragraph("", AsSentence(crash.Sentence(logs), "."))
}
