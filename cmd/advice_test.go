//go:build unix

package cmd

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// adviceKind is what a next step would have the user do with the files.
type adviceKind string

const (
	adviceLook    adviceKind = "look further" // also for no step at all
	adviceStart   adviceKind = "start the broker"
	adviceIndex   adviceKind = "rebuild an index"
	adviceReplace adviceKind = "replace a log"
	adviceRepair  adviceKind = "apply the repair plan" // which rebuilds indexes and replaces logs
)

var (
	nextLine    = regexp.MustCompile(`(?m)^next: (.*)`)
	adviceKinds = []struct {
		step *regexp.Regexp
		kind adviceKind
	}{
		{regexp.MustCompile(`^start the broker`), adviceStart},
		{regexp.MustCompile(`^kafsck rebuild-index`), adviceIndex},
		{regexp.MustCompile(`^kafsck repair .*--(accept-loss|from)|^kafsck salvage|^capture|^put the missing`), adviceReplace},
		{regexp.MustCompile(`^kafsck repair .*--apply`), adviceRepair},
	}
	// contradictions are the pairs of which at most one can be right about a single fault. An index may be rebuilt before
	// a startup that would rebuild it too.
	contradictions = [][2]adviceKind{{adviceStart, adviceReplace}, {adviceIndex, adviceReplace}}
)

func kindOfAdvice(t *testing.T, screen string) adviceKind {
	t.Helper()
	steps := nextLine.FindAllStringSubmatch(screen, -1)
	if len(steps) > 1 {
		t.Errorf("several next steps:\n%s", screen)
	}
	for _, k := range adviceKinds {
		if len(steps) > 0 && k.step.MatchString(steps[0][1]) {
			return k.kind
		}
	}
	return adviceLook
}

// turnIntoLogDir adds the files of a broker that has crashed or was shut down to the folder of a partition.
func turnIntoLogDir(t *testing.T, partition string, clean bool) {
	t.Helper()
	dir := filepath.Dir(partition)
	putFile(t, filepath.Join(dir, "meta.properties"), []byte("version=0\nbroker.id=1\n"))
	putFile(t, filepath.Join(dir, "recovery-point-offset-checkpoint"), []byte("0\n0\n"))
	if clean {
		putFile(t, filepath.Join(dir, ".kafka_cleanshutdown"), nil)
	}
}

func TestCommandsNeverContradictEachOther(t *testing.T) {
	seen := map[adviceKind]int{}
	for seed := range fixture.Seeds(t, 60) {
		random := rand.New(rand.NewPCG(seed, 0))
		_, partition := copyOfPartition(t, random)
		place := []string{"a copy", "a crashed log dir", "a stopped log dir"}[seed%3]
		if place != "a copy" {
			turnIntoLogDir(t, partition, place == "a stopped log dir")
		}
		damage := damageOneFile(t, random, partition)
		screens := map[adviceKind]string{}
		for _, command := range []string{"sanity-check", "status", "index -f table", "rebuild-index", fmt.Sprint("lookup --verify --offset ", random.IntN(40))} {
			_, screen := exitAndOutput(t, strings.Fields(command), partition)
			kind := kindOfAdvice(t, screen)
			screens[kind] = fmt.Sprintf("%s says to %s:\n%s", command, kind, screen)
			seen[kind]++
			unsuitable := "Capture "
			if place == "a copy" {
				unsuitable = "while the broker is stopped"
			}
			assumesBroker := command == "status" && place == "a copy" // it asks whether a broker could start on the copy
			if strings.Contains(screen, unsuitable) && !assumesBroker {
				t.Errorf("seed %d, %s: this doesn't suit %s: %s", seed, damage, place, screens[kind])
			}
		}
		for _, pair := range contradictions {
			if one, other := screens[pair[0]], screens[pair[1]]; one != "" && other != "" {
				t.Errorf("seed %d, %s in %s: %s\nbut %s", seed, damage, place, one, other)
			}
		}
	}
	if seen[adviceIndex] == 0 || seen[adviceReplace] == 0 {
		t.Errorf("the damage leads to too few kinds of advice: %v", seen)
	}
}
