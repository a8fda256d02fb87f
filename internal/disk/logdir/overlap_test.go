package logdir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

func TestHowLongALastingFaultIsWaitedFor(t *testing.T) {
	const longAgo, lately = time.Hour, 700 * time.Millisecond
	for name, c := range map[string]struct {
		isFirst, isBusy bool
		dirAge, logAge  time.Duration
		want            time.Duration
	}{
		"the first one, whatever the times say": {isFirst: true, dirAge: longAgo, logAge: longAgo, want: maxRereadTime},
		"an idle partition":                     {dirAge: longAgo, logAge: longAgo},
		"a recent append":                       {dirAge: longAgo, logAge: lately, want: maxRereadTime - lately + rereadPause},
		"a recent roll":                         {dirAge: lately, logAge: longAgo, want: maxRereadTime - lately + rereadPause},
		"times in the future":                   {dirAge: -longAgo, logAge: -longAgo, want: maxRereadTime},
		"further appends":                       {isBusy: true, dirAge: longAgo, want: (minRereads - 1) * rereadPause},
		"further appends during a roll":         {isBusy: true, want: maxRereadTime},
	} {
		synctest.Test(t, func(t *testing.T) {
			path := written(t, log0)
			locktest.Hold(t, filepath.Dir(path))
			fsys := NewFS(t.Context(), FSOptions{})
			touch := func(path string, age time.Duration) error { return os.Chtimes(path, time.Time{}, time.Now().Add(-age)) }
			log := filepath.Join(path, log0)
			fails := func() bool {
				return c.isBusy && touch(log, 0) != nil
			}
			waits := map[string]func(*Partition){
				"Await": func(p *Partition) { p.Await(t.Context(), fails) },
				"View": func(p *Partition) {
					p.View(t.Context(), func(*View) error {
						fails()
						return ErrChanged
					})
				},
			}
			for how, wait := range waits {
				fsys.vainWaits.Store(0)
				earlier, err := fsys.Partition(path)
				if !c.isFirst {
					wait(earlier)
				}
				p, listErr := fsys.Partition(path)
				if err := errors.Join(err, listErr, touch(path, c.dirAge), touch(log, c.logAge)); err != nil {
					t.Fatal(err)
				}
				began := time.Now()
				if wait(p); time.Since(began) != c.want {
					t.Errorf("%s, %s: it waits %v, want %v", name, how, time.Since(began), c.want)
				}
			}
		})
	}
}

func TestConfirmSeesAChangeThatIsOlderThanASecond(t *testing.T) {
	for name, c := range map[string]struct {
		change func(dir string) error
		want   error
	}{
		"none":         {func(string) error { return nil }, nil},
		"an append":    {func(dir string) error { return os.Truncate(filepath.Join(dir, log5), 100) }, nil},
		"a truncation": {func(dir string) error { return os.Truncate(filepath.Join(dir, log5), 1) }, ErrChanged},
		"a deletion": {func(dir string) error {
			return errors.Join(os.Remove(filepath.Join(dir, log0)), os.Chtimes(dir, time.Time{}, time.Now()))
		}, ErrChanged},
	} {
		synctest.Test(t, func(t *testing.T) {
			path := written(t, log0, log5)
			locktest.Hold(t, filepath.Dir(path))
			if err := os.Chtimes(path, time.Time{}, time.Now().Add(-time.Hour)); err != nil {
				t.Fatal(err)
			}
			p := partitionAt(t, path, FSOptions{})
			p.FS().noteVainWait(maxRereadTime)
			var got error
			err := p.View(t.Context(), func(v *View) error {
				err := c.change(path)
				time.Sleep(time.Minute)
				began := time.Now()
				if got = v.Confirm(); got == nil && time.Since(began) > 0 {
					t.Errorf("%s: it waits %v", name, time.Since(began))
				}
				return err
			})
			if err != nil || got != c.want {
				t.Errorf("%s: %v, %v", name, got, err)
			}
		})
	}
}
