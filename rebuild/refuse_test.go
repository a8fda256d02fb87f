package rebuild_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/disk/place/placetest"
	"github.com/kafsck/kafsck/rebuild"
)

func TestDamagedLog(t *testing.T) {
	dir := spoiled(t)
	path := filepath.Join(dir, "00000000000000000010.log")
	log := read(t, path)
	log[3000] ^= 1
	if err := os.WriteFile(path, log, 0o600); err != nil {
		t.Fatal(err)
	}
	o := defaults()
	o.InPlace, o.Interval = true, 100
	plans, err := run(t, dir, o)
	if err := errorsOf(plans, err); !errors.Is(err, rebuild.ErrDamaged) {
		t.Fatal(err)
	}
	for _, name := range indexes(t, dir) {
		refused := strings.HasPrefix(name, "00000000000000000010")
		if is := bytes.Equal(read(t, dir, name), bytes.Repeat([]byte{1}, 80)); is != refused {
			t.Errorf("%s: untouched %v", name, is)
		}
	}
	o.Prefix, o.Verify = true, true
	plans = mustRun(t, dir, o)
	damage := plans[1].Damage
	if damage == nil || damage.Thrown == nil || damage.Position <= 0 || damage.Position > 3000 || damage.Left != int64(len(log))-damage.Position {
		t.Fatalf("%+v", damage)
	}
	// The part that a broker would keep gets the same indexes when it is
	// recovered by itself.
	prefix := fixture.Copy(t, "kafka-4.4.0/closed/txn-0")
	if err := os.WriteFile(filepath.Join(prefix, "00000000000000000010.log"), log[:damage.Position], 0o600); err != nil {
		t.Fatal(err)
	}
	// The valid .txnindex knows more than that part, so it would be kept.
	if err := os.Remove(filepath.Join(prefix, "00000000000000000010.txnindex")); err != nil {
		t.Fatal(err)
	}
	mustRun(t, prefix, o)
	for _, name := range indexes(t, dir) {
		if !bytes.Equal(read(t, dir, name), read(t, prefix, name)) {
			t.Errorf("%s differs from that of the part before the damage", name)
		}
	}
}

func TestFullIndex(t *testing.T) {
	dir := spoiled(t)
	fixture.RequireUnchanged(t, dir)
	o := defaults()
	o.InPlace, o.Interval, o.MaxIndexSize = true, 0, 24
	plans, err := run(t, dir, o)
	err = errorsOf(plans, err)
	if !errors.Is(err, rebuild.ErrFull) || !strings.Contains(err.Error(), "more than the 24 bytes that segment.index.bytes allows") {
		t.Errorf("got %v", err)
	}
	if thrown, ok := errors.AsType[*indexfile.KafkaError](err); !ok || thrown.Message != "Attempt to append to a full time index (size = 1)." {
		t.Errorf("got the exception %v", thrown)
	}
}

func TestSymbolicLinks(t *testing.T) {
	dir := spoiled(t)
	elsewhere := filepath.Join(t.TempDir(), "x.index")
	name := filepath.Join(dir, "00000000000000000010.index")
	if err := errors.Join(os.Rename(name, elsewhere), os.Symlink(elsewhere, name)); err != nil {
		t.Fatal(err)
	}
	o := defaults()
	o.InPlace = true
	if err := errorsOf(run(t, dir, o)); !errors.Is(err, place.ErrRefused) {
		t.Errorf("a link to elsewhere: %v", err)
	}
	if got := read(t, elsewhere); len(got) != 80 {
		t.Errorf("written through the link: %d bytes", len(got))
	}
	// The output is a link to the log itself, or to another segment's index.
	for _, to := range []string{"00000000000000000010.log", "00000000000000000000.index"} {
		before := read(t, dir, to)
		if err := errors.Join(os.Remove(name), os.Symlink(to, name)); err != nil {
			t.Fatal(err)
		}
		if err := errorsOf(run(t, dir, o)); !errors.Is(err, place.ErrRefused) {
			t.Errorf("a link to %s: %v", to, err)
		}
		if filepath.Ext(to) == ".log" && !bytes.Equal(read(t, dir, to), before) {
			t.Errorf("%s was written", to)
		}
	}
	inside := filepath.Join(dir, "kept.index")
	if err := errors.Join(os.Remove(name), os.Rename(elsewhere, inside), os.Symlink("kept.index", name)); err != nil {
		t.Fatal(err)
	}
	mustRun(t, dir, o)
	if link, err := os.Readlink(name); err != nil || link != "kept.index" {
		t.Errorf("the link became %q, %v", link, err)
	}
	if !bytes.Equal(read(t, inside), recovered(t)["00000000000000000010.index"]) {
		t.Error("the file behind the link is not the new one")
	}
}

// beforeFirst calls a function before the first file is created.
func beforeFirst(do func()) func(place.System) place.System {
	return (&placetest.Faults{Before: func(operation, _ string) {
		if first := do; first != nil && operation == "create" {
			do = nil
			first()
		}
	}}).System
}

func TestLogThatChangesMeanwhile(t *testing.T) {
	path := func(dir string) string { return filepath.Join(dir, "00000000000000000000.log") }
	for name, change := range map[string]func(t *testing.T, dir string){
		"grows": func(t *testing.T, dir string) {
			f, err := os.OpenFile(path(dir), os.O_APPEND|os.O_WRONLY, 0)
			if err != nil {
				t.Fatal(err)
			}
			_, err = f.Write([]byte("more"))
			if err := errors.Join(err, f.Close()); err != nil {
				t.Fatal(err)
			}
		},
		"is rewritten with the same size and time": func(t *testing.T, dir string) {
			info, err := os.Stat(path(dir))
			if err != nil {
				t.Fatal(err)
			}
			log := read(t, path(dir))
			log[len(log)-1] ^= 1
			if err := errors.Join(os.WriteFile(path(dir), log, 0o600), os.Chtimes(path(dir), info.ModTime(), info.ModTime())); err != nil {
				t.Fatal(err)
			}
		},
		"is replaced": func(t *testing.T, dir string) {
			log := read(t, path(dir))
			if err := errors.Join(os.Remove(path(dir)), os.WriteFile(path(dir), log, 0o600)); err != nil {
				t.Fatal(err)
			}
		},
		"is deleted": func(t *testing.T, dir string) {
			if err := os.Remove(path(dir)); err != nil {
				t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := spoiled(t)
			o := defaults()
			o.InPlace, o.Workers = true, 1
			o = o.WithSystem(beforeFirst(func() { change(t, dir) }))
			plans, err := run(t, dir, o)
			if err := errorsOf(plans, err); !errors.Is(err, rebuild.ErrChanged) {
				t.Errorf("got %v", err)
			}
			for _, index := range []string{"00000000000000000000.index", "00000000000000000000.timeindex"} {
				if got := read(t, dir, index); len(got) != 80 {
					t.Errorf("%s was written", index)
				}
			}
		})
	}
}
