//go:build long

package aged_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
)

// Without the checkpoints and the metadata, less is known about a replica. That is no reason
// for a warning: not in a copy of its directory, and not once the broker has set it aside.
func TestAReplicaAloneIsQuiet(t *testing.T) {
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

// Operators delete cleaner-offset-checkpoint to revive a cleaner. The broker makes an empty one.
func TestCleanersWithoutTheirLinesLoseNothing(t *testing.T) {
	o := operator{t, aged.Copy{Life: aged.BusyKRaft, Name: "22-stopped"}.Lay(t)}
	o.emptyCleanerCheckpoints()
	o.sanityCheckIsQuiet()
	o.statusIsQuiet()
}
