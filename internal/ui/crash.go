package ui

import (
	"github.com/kafsck/kafsck/internal/check/crash"
	"github.com/kafsck/kafsck/internal/finding"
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
