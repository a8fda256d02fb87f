package aged_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// Without the checkpoints and the metadata, less is known about a replica. That is no reason
// for a warning: not in a copy of its directory, and not once the broker has set it aside.
func TestAReplicaAloneIsQuiet(t *testing.T) {
	fixture.SkipIfShort(t)
	o := operator{t, aged.Copy{Life: aged.BusyZooKeeper, Name: "09-stopped"}.Lay(t)}
	for _, name := range o.Names() {
		for _, r := range o.Replicas[name] {
			copied := filepath.Join(t.TempDir(), name)
			if err := os.CopyFS(copied, os.DirFS(r.Path)); err != nil {
				t.Fatal(err)
			}
			o.requireNoWarning(copied)
			if err := os.Rename(r.Path, r.Path+".0123456789abcdef0123456789abcdef-delete"); err != nil {
				t.Fatal(err)
			}
		}
	}
	o.emptyCleanerCheckpoints()
	for _, dir := range o.Dirs() {
		o.requireNoWarning(dir)
	}
}

func (o operator) requireNoWarning(path string) {
	o.Helper()
	isTrue := func(l line) bool {
		return l.Severity == "info" || isLegal(l) || l.Code == "txnindex-mismatch" && aged.HidesAnAbort(l.File)
	}
	o.complain([]string{path}, slices.DeleteFunc(o.on([]string{path}, "sanity-check").of("finding"), isTrue))
}

// Operators delete cleaner-offset-checkpoint to revive a cleaner. The broker makes an empty one.
func TestCleanersWithoutTheirLinesLoseNothing(t *testing.T) {
	fixture.SkipIfShort(t)
	o := operator{t, aged.Copy{Life: aged.BusyKRaft, Name: "22-stopped"}.Lay(t)}
	o.emptyCleanerCheckpoints()
	o.sanityCheckIsQuiet()
	o.statusIsQuiet()
}

func (o operator) emptyCleanerCheckpoints() {
	for _, dir := range o.Dirs() {
		if err := os.WriteFile(filepath.Join(dir, "cleaner-offset-checkpoint"), []byte("0\n0\n"), 0o644); err != nil {
			o.Fatal(err)
		}
	}
}
