//go:build long && unix

package verdicts

import (
	"math/rand/v2"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

func TestACopyGetsOneVerdictHoweverItIsNamed(t *testing.T) {
	commands := [][]string{{"sanity-check"}, {"index"}, {"dump", "--verify-index-only"}, {"rebuild-index", "--only-damaged"}}
	failing := 0
	for seed := range fixture.Seeds(t, 40) {
		random := rand.New(rand.NewPCG(seed, 0))
		repo, partition := copyOfPartition(t, random)
		damage := damageOneFile(t, random, partition)
		archive := repo + ".tar"
		filetest.PackLogDir(t, archive, repo)
		for _, command := range commands {
			want, _ := exitAndOutputOn(t, command, partition)
			if want != 0 {
				failing++
			}
			redate(t, random, repo)
			for _, name := range []string{partition, filepath.Dir(partition), repo, archive} {
				if got, out := exitAndOutputOn(t, command, name); got != want {
					t.Errorf("seed %d, %s: %v %s exits with %d, but with %d for the partition:\n%s", seed, damage, command, name, got, want, out)
				}
			}
		}
	}
	if failing == 0 {
		t.Error("no command noticed any damage")
	}
}
