//go:build linux

package previous

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// reach is what the days have shown of the old program.
type reach struct {
	sync.Mutex
	days, calls, applied int
	// counts has the JSON lines by type and kind, as in "repair-step rebuild".
	counts map[string]int
	codes  map[string]bool
}

func newReach() *reach { return &reach{counts: map[string]int{}, codes: map[string]bool{}} }

func (r *reach) add(calls []call) {
	r.Lock()
	defer r.Unlock()
	r.days++
	r.calls += len(calls)
	for _, c := range calls {
		if strings.Contains(c.line, "--apply") {
			r.applied++
		}
		for _, l := range decode([]byte(c.stdout)) {
			r.counts[l.Type+" "+l.Kind]++
			if l.Code != "" && l.Type != "explanation" {
				r.codes[l.Code] = true
			}
		}
	}
}

func (r *reach) report(t *testing.T) {
	fmt.Printf("%d days, %d calls of each program, %d of them with --apply; %d finding codes\n", r.days, r.calls, r.applied, len(r.codes))
	isPart := strings.Contains(flag.Lookup("test.run").Value.String(), "/")
	program, err := os.ReadFile(*oldProgram)
	check(t, err)
	for _, kind := range kindsInSource(t) {
		_, name, _ := strings.Cut(kind, " ")
		if isNewer := !bytes.Contains(program, []byte(name)); isNewer {
			continue
		}
		fmt.Printf("%6d %s\n", r.counts[kind], kind)
		if r.counts[kind] == 0 && !isPart {
			t.Errorf("no day reaches %s: add one to rareDays", kind)
		}
	}
}

var kindConstant = regexp.MustCompile(`Kind += "([^"]+)"`)

// kindsInSource returns the kinds of step and decision that a repair can have.
func kindsInSource(t *testing.T) []string {
	kinds := map[string]bool{}
	for objectType, file := range map[string]string{"repair-step": "planned/step.go", "repair-decision": "decision/decision.go"} {
		source, err := os.ReadFile(filepath.Join(fixture.Root(), "..", "internal", "outage", "repair", file))
		check(t, err)
		for _, found := range kindConstant.FindAllStringSubmatch(string(source), -1) {
			kinds[objectType+" "+found[1]] = true
		}
	}
	return slices.Sorted(maps.Keys(kinds))
}

func TestKindsAreFound(t *testing.T) {
	kinds := kindsInSource(t)
	for _, kind := range []string{"repair-step write-log", "repair-decision conflict"} {
		if !slices.Contains(kinds, kind) {
			t.Errorf("%s is not among %v", kind, kinds)
		}
	}
}
