//go:build unix

package verdicts

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

// remedy is what a chain of next steps has the user do with the files in the end.
type remedy string

const (
	remedyNone    remedy = "do nothing"
	remedyStart   remedy = "start the broker"
	remedyIndex   remedy = "rebuild an index"
	remedyReplace remedy = "replace a log"
	remedyRepair  remedy = "apply the repair plan" // which rebuilds indexes and replaces logs
	remedyOther   remedy = "do something else"
)

var (
	nextLine = regexp.MustCompile(`(?m)^next: (.*)`)
	// furtherCheck matches a step that only looks at the files again.
	furtherCheck = regexp.MustCompile(`^kafsck ((?:status|sanity-check|repair)(?: --full)?) (\S+)$`)
	remedies     = []struct {
		step   *regexp.Regexp
		remedy remedy
	}{
		{regexp.MustCompile(`^start the broker`), remedyStart},
		{regexp.MustCompile(`^kafsck rebuild-index`), remedyIndex},
		{regexp.MustCompile(`^kafsck repair .*--(accept-loss|from)|^kafsck salvage|^capture|^put the missing`), remedyReplace},
		{regexp.MustCompile(`^kafsck repair .*--apply`), remedyRepair},
	}
	// contradictions are the pairs of which at most one can be right about a single fault.
	contradictions = [][2]remedy{
		{remedyStart, remedyIndex}, {remedyStart, remedyReplace}, {remedyStart, remedyRepair}, {remedyIndex, remedyReplace},
	}
)

// followAdvice runs a command, and then each further check that is advised. It returns the screens of all of them.
func followAdvice(t *testing.T, command, path string) (last remedy, screens []string) {
	t.Helper()
	for {
		_, screen := exitAndOutputOn(t, strings.Fields(command), path)
		screen = fmt.Sprintf("$ kafsck %s %s\n%s", command, path, screen)
		if slices.Contains(screens, screen) {
			t.Fatalf("the advice goes round in a circle:\n%s", strings.Join(screens, ""))
		}
		screens = append(screens, screen)
		steps := nextLine.FindAllStringSubmatch(screen, -1)
		if len(steps) == 0 {
			return remedyNone, screens
		}
		if len(steps) > 1 {
			t.Errorf("several next steps:\n%s", screen)
		}
		check := furtherCheck.FindStringSubmatch(steps[0][1])
		if check == nil {
			return remedyOf(steps[0][1], screen), screens
		}
		command = check[1]
		path = check[2]
	}
}

func remedyOf(step, screen string) remedy {
	if strings.Contains(screen, "Startup would also rebuild these indexes") {
		return remedyOther
	}
	for _, r := range remedies {
		if r.step.MatchString(step) {
			return r.remedy
		}
	}
	return remedyOther
}

// turnIntoLogDir adds the files of a broker that has crashed or was shut down to the folder of a partition.
func turnIntoLogDir(t *testing.T, partition string, clean bool) {
	t.Helper()
	dir := filepath.Dir(partition)
	filetest.Put(t, filepath.Join(dir, "meta.properties"), []byte("version=0\nbroker.id=1\n"))
	filetest.Put(t, filepath.Join(dir, "recovery-point-offset-checkpoint"), []byte("0\n0\n"))
	if clean {
		filetest.Put(t, filepath.Join(dir, ".kafka_cleanshutdown"), nil)
	}
}

// Whichever command a user begins with, its advice leads to a remedy that fits the place of the files, and that no other
// command's advice contradicts.
func TestCommandsNeverContradictEachOther(t *testing.T) {
	seen := map[remedy]int{}
	for seed := range fixture.Seeds(t, 90) {
		random := rand.New(rand.NewPCG(seed, 0))
		_, partition := copyOfPartition(t, random)
		place := []string{"a copy", "a crashed log dir", "a stopped log dir"}[seed%3]
		unsuitable := "while the broker is stopped"
		if place != "a copy" {
			turnIntoLogDir(t, partition, place == "a stopped log dir")
			unsuitable = "Capture "
		}
		damage := damageOneFile(t, random, partition)
		chains := map[remedy]string{}
		for _, command := range []string{"sanity-check", "status", "dump -f table", "index -f table", "rebuild-index", fmt.Sprint("lookup --verify --offset ", random.IntN(40))} {
			last, screens := followAdvice(t, command, partition)
			chains[last] = fmt.Sprintf("%s leads to %s:\n%s", command, last, strings.Join(screens, ""))
			seen[last]++
			assumesBroker := command == "status" && place == "a copy" // it asks whether a broker could start on the copy
			if strings.Contains(screens[0], unsuitable) && !assumesBroker {
				t.Errorf("seed %d, %s: this doesn't suit %s: %s", seed, damage, place, chains[last])
			}
			if isDeadEnd := last == remedyNone && len(screens) > 1 && place != "a copy"; isDeadEnd {
				t.Errorf("seed %d, %s in %s: %s", seed, damage, place, chains[last])
			}
		}
		for _, pair := range contradictions {
			if one, other := chains[pair[0]], chains[pair[1]]; one != "" && other != "" {
				t.Errorf("seed %d, %s in %s: %s\nbut %s", seed, damage, place, one, other)
			}
		}
	}
	if seen[remedyIndex] == 0 || seen[remedyReplace] == 0 || seen[remedyStart] == 0 {
		t.Errorf("the damage leads to too few kinds of advice: %v", seen)
	}
}
