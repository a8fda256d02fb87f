//go:build long

package aged_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
)

func TestUnharmed(t *testing.T) {
	for _, each := range aged.UnharmedCopies(t) {
		t.Run(each.String(), func(t *testing.T) { checkLaws(t, each.Lay(t)) })
	}
}
