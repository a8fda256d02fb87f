package logdir

import (
	"io/fs"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

func TestWhenARunNoticesThatABrokerHasStarted(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(d *Dir)
		notices   bool
	}{
		"not for each question": {func(*Dir) { time.Sleep(lockAnswerLifetime / 2) }, false},
		"after a while":         {func(*Dir) { time.Sleep(lockAnswerLifetime) }, true},
		"if it asks anew":       {func(d *Dir) { d.LockedNow() }, true},
		"if it lists anew":      {func(d *Dir) { d.FS().Forget() }, true},
		"if a file is gone":     {func(d *Dir) { d.FS().ExplainMissing(filepath.Join(d.Path, "t-0", log0), fs.ErrNotExist) }, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := NewFS(t.Context(), FSOptions{}).ListLogDir(filepath.Dir(written(t)))
			if d.Locked() {
				t.Fatal("locked without a broker")
			}
			locktest.Hold(t, d.Path)
			c.meanwhile(d)
			if d.Locked() != c.notices {
				t.Errorf("%s: locked is %t", name, !c.notices)
			}
		})
	}
}
