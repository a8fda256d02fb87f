package logdir

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestHowOftenAChangingFileIsReadAgain(t *testing.T) {
	for name, c := range map[string]struct {
		spent, eachTry time.Duration
		want           int
	}{
		"quick tries use all the time":   {want: 1 + int(maxRereadTime/rereadPause)},
		"slow tries get their minimum":   {eachTry: maxRereadTime, want: minRereads},
		"earlier calls have used it all": {spent: maxRereadTime, want: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			budget := retryBudget{c.spent}
			tries := 0
			budget.Until(t.Context(), func() bool { return true }, func() bool {
				tries++
				time.Sleep(c.eachTry)
				return false
			})
			if tries != c.want || !budget.Spent() {
				t.Errorf("%s: %d tries, want %d; %v are spent", name, tries, c.want, budget.spent)
			}
		})
	}
}
