//go:build unix

package ui

import (
	"io"
	"os/exec"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding/advice"
)

// However narrow the terminal, a shell gets the words of a pasted command.
func TestWrappedCommandsCanBePasted(t *testing.T) {
	step := advice.Do("", advice.Run("printf", "<%s>", "a name with spaces", "it's $HOME"), advice.Run("printf", "<%s>", "*"))
	for _, width := range []int{0, 3, 12, 30} {
		p := New(io.Discard, io.Discard, Options{})
		p.width = width
		lines := p.CommandLines("  ", step)
		out, err := exec.CommandContext(t.Context(), "sh", "-c", strings.Join(lines, "\n")).Output()
		if string(out) != "<a name with spaces><it's $HOME><*>" || err != nil || (len(lines) == 1) != (width == 0) {
			t.Errorf("%q prints %s, %v", lines, out, err)
		}
	}
}

func TestFurtherChoicesFollowTheNextStepWithLetters(t *testing.T) {
	step := advice.Do("mount the disk").Or(advice.Change("restore it", advice.Run("b")), advice.Change("give up", advice.Run("c")))
	step.Why, step.About = "a disk is missing", []string{"t-0", "t-1"}
	const want = `A disk is missing. For t-0 and t-1, take the first choice that applies, while the broker is stopped:
next: (A) mount the disk
(B) Restore it:
  b
(C) Give up:
  c`
	if got := strings.Join(New(io.Discard, io.Discard, Options{}).NextLines(step), "\n"); got != want {
		t.Error(got)
	}
}

func TestNoLossFollowsANextStepWithoutACommand(t *testing.T) {
	restore := advice.Change("restore it", advice.Run("b"))
	giveUp := advice.Change("give up", advice.Kafsck("repair", "--apply").With(advice.AcceptLoss("t-0")...))
	const want = `Take the first choice that applies, while the broker is stopped:
(A) Mount the disk.
(B) Restore it:
  b
(C) Give up:
  kafsck repair --apply --accept-loss t-0
next: begin with (A), because a later choice gives up records`
	step := advice.Do("mount the disk").Or(restore, giveUp)
	if got := strings.Join(New(io.Discard, io.Discard, Options{}).NextLines(step), "\n"); got != want {
		t.Error(got)
	}
}
