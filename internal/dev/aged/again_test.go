package aged_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
)

// These tests are about what a later run makes of an earlier repair, or of a backup.

func (d *day) apply(dirs []string, flags ...string) answer {
	return d.on(dirs, append([]string{"repair", "--apply", "--keep-in", d.TempDir()}, flags...)...)
}

// The backup is of a leader that was deposed. Its high watermark shows where the doubt begins.
func TestTheUncommittedEndOfABackupNeedsADecision(t *testing.T) {
	const partition, committed = "plain-0", 605
	d := newDay(t, aged.Copy{Life: aged.Elections, Name: "clean"}.Lay(t))
	for _, r := range d.Replicas[partition] {
		r.Remove("")
	}
	from := []string{"--from", aged.Copy{Life: aged.Elections, Name: "diverged"}.LayNode(t, 1).Dirs(1)[0], "--topic", "plain"}
	if asked := d.apply(d.Dirs(), from...).of("repair-decision"); len(asked) != 1 || asked[0].Kind != "conflict" {
		t.Fatal(asked)
	}
	losses := d.apply(d.Dirs(), append(from, "--accept-loss", partition)...).of("repair-loss")
	if len(losses) == 0 || losses[0].FirstOffset != committed {
		t.Errorf("the losses are %+v", losses)
	}
}
