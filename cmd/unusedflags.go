package cmd

import "github.com/kafsck/kafsck/internal/ui"

// flagUse says whether a run has met anything on which some flags act.
type flagUse struct {
	flags  []string
	isUsed bool
	note   string // follows the name of a flag that wasn't used
}

// noEffect is how most of those notes begin.
const noEffect = "has no effect, because "

// noteUnused prints a note for each flag that was given and had nothing to act on, so that the user doesn't take
// silence for success. A flag gets only the first reason that applies to it.
func noteUnused(p *ui.Printer, isGiven func(flag string) bool, uses []flagUse) {
	noted := map[string]bool{}
	for _, use := range uses {
		for _, flag := range use.flags {
			if !use.isUsed && isGiven(flag) && !noted[flag] {
				noted[flag] = true
				p.Note("note: --%s %s", flag, use.note)
			}
		}
	}
}
