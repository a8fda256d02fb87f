//go:build unix

package advice_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding/advice"
)

func TestPathsAreSpelledAsTyped(t *testing.T) {
	step := advice.Do("", advice.Run("ls", "").Paths("-d/a b", "/-dx").Flag("--group", "-g").With(advice.AnyExtension("-d/0"), advice.Out))
	if got, want := step.Line("-d/"), "ls '' './-d/a b' /-dx --group=-g ./-d/0.* OUT"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestCommandsShareNoWords(t *testing.T) {
	base := advice.Run("a", "b", "c")
	first, _ := base.Args("d"), base.Args("e")
	if got := first.Line(); got != "a b c d" {
		t.Errorf("got %s", got)
	}
}

func TestStandardInputBecomesAPlaceholder(t *testing.T) {
	if got := advice.Path("-"); got != advice.Placeholder("FILE") {
		t.Errorf("got %+v", got)
	}
}
