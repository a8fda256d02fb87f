package aged_test

import (
	"math/rand/v2"
	"slices"
	"strings"
)

// whim is an operator who takes any choice of a decision.
type whim struct {
	dice *rand.Rand
	// backup is an old copy of one replica, or "" once it was given.
	backup string
	// givesUp makes the operator accept a loss wherever that is a choice.
	givesUp bool
}

// reorder puts the repairs among the commands of a decision first, in any order. It fills in the
// backup if that comes first.
func (w *whim) reorder(commands []string) []string {
	repairs := slices.DeleteFunc(slices.Clone(commands), func(c string) bool { return !strings.HasPrefix(c, applyWords) })
	w.dice.Shuffle(len(repairs), func(i, j int) { repairs[i], repairs[j] = repairs[j], repairs[i] })
	if w.givesUp {
		repairs = slices.DeleteFunc(repairs, func(c string) bool {
			return !strings.Contains(c, "--accept-loss") || strings.Contains(c, "--prefer")
		})
	}
	if w.backup != "" && len(repairs) > 0 && strings.Contains(repairs[0], "--from BACKUP") {
		repairs[0], w.backup = strings.Replace(repairs[0], "BACKUP", w.backup, 1), ""
	}
	return append(repairs, commands...)
}
