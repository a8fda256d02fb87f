package place_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/disk/place/placetest"
)

func TestState(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	d, err := place.OpenState(dir)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := place.OpenState(dir); err == nil {
		t.Error("a second run at the same time")
	}
	for _, text := range []string{"one", "two"} {
		if err := errors.Join(d.WriteFile("metrics.prom", []byte(text), 0o644), d.Append("journal", []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if err := d.WriteFile("../x", nil, 0o644); err == nil {
		t.Error("a file outside of the directory")
	}
	for name, want := range map[string]string{"metrics.prom": "two", "journal": "onetwo"} {
		if got, err := os.ReadFile(filepath.Join(dir, name)); string(got) != want {
			t.Errorf("%s holds %q, want %q, %v", name, got, want, err)
		}
	}
	elsewhere := filepath.Join(t.TempDir(), "elsewhere")
	write(t, elsewhere, "mine")
	write(t, filepath.Join(dir, "other"), "mine")
	for name, to := range map[string]string{"a": elsewhere, "b": "other"} {
		if err := os.Symlink(to, filepath.Join(dir, name)); err != nil {
			t.Skip(err)
		}
		if d.WriteFile(name, []byte("x"), 0o644) == nil || d.Append(name, []byte("x"), 0o644) == nil {
			t.Errorf("written by way of a link to %s", to)
		}
		if got, err := os.ReadFile(filepath.Join(dir, name)); string(got) != "mine" {
			t.Errorf("the file elsewhere holds %q, %v", got, err)
		}
	}
	if err := d.Close(); err != nil {
		t.Error(err)
	}
	if d, err = place.OpenState(dir); err != nil {
		t.Fatal("a second run afterwards:", err)
	}
	_ = d.Close()
}

// Whatever fails, there is the old file or the complete new one.
func TestStateFailsAtEveryOperation(t *testing.T) {
	for at := 1; ; at++ {
		dir := t.TempDir()
		write(t, filepath.Join(dir, "metrics.prom"), "old")
		f := &placetest.Faults{At: at}
		d, err := place.Open(dir, place.Options{Resume: true, Own: func(string) bool { return true }, System: f.System})
		if err == nil {
			err = errors.Join(d.WriteFile("metrics.prom", []byte("new!"), 0o644), d.Close())
		}
		got := names(t, dir)
		b, readErr := os.ReadFile(filepath.Join(dir, "metrics.prom"))
		if string(b) != "new!" && (err == nil || string(b) != "old") || len(got) != 1 {
			t.Errorf("operation %d: %q in %v, %v, %v", at, b, got, err, readErr)
		}
		if f.Operations() < at {
			if err != nil || at < 8 {
				t.Errorf("%d operations, %v", at, err)
			}
			return
		}
		if !errors.Is(err, placetest.ErrInjected) {
			t.Errorf("operation %d: %v", at, err)
		}
	}
}
