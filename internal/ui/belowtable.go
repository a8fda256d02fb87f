package ui

// noteBelowTable says what the output of --format table means. It writes to stderr, so that stdout
// has only the table.
func (p *Printer) noteBelowTable(sentences string) {
	if !p.Quiet {
		p.stderrWrapped("", sentences)
	}
}
