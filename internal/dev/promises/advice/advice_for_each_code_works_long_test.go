//go:build long

package advice

import (
	"flag"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/advicetest"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// The advice of kafsck explain works on the zoo. For each code, this carries out the first step that runs kafsck, and
// every step that repairs. A step that shows damage must show it, and a step that repairs must remove the finding.
// KAFSCK_SEEDS sets how many inputs each code gets.
func TestAdviceOfEachCodeWorks(t *testing.T) {
	most := fixture.Seeds(t, 3)
	tried := map[sanity.Code]uint64{}
	var carriedOut sync.Map // the codes whose first step wasn't skipped
	t.Cleanup(func() {
		for _, code := range advicetest.Codes(advicetest.Zoo) {
			if _, done := carriedOut.Load(code); !done && !isFiltered() {
				t.Errorf("%s: its first step wasn't carried out", code)
			}
		}
	})
	try := func(code sanity.Code, input zoo.Input) {
		tried[code]++
		for i, step := range stepsToTry(code) {
			t.Run(fmt.Sprintf("%s/%s/%s", code, input.Name, step.Command), func(t *testing.T) {
				t.Parallel()
				newTrial(t, input).carryOut(code, finding.CallOf(step))
				if i == 0 {
					carriedOut.Store(code, true)
				}
			})
		}
	}
	anyInput := map[sanity.Code]zoo.Input{}
	for _, input := range zoo.Inputs() {
		x := newTrial(t, input)
		for _, f := range x.findings {
			anyInput[f.Code] = input
		}
		for _, code := range x.worstCodes() {
			if tried[code] < most {
				try(code, input)
			}
		}
	}
	for _, code := range advicetest.Codes(advicetest.Zoo) {
		if input, exists := anyInput[code]; exists && tried[code] == 0 { // a worse finding always comes with it
			try(code, input)
		}
	}
}

// isFiltered reports whether the flag -run selects subtests.
func isFiltered() bool { return strings.Contains(flag.Lookup("test.run").Value.String(), "/") }

func stepsToTry(code sanity.Code) (steps []finding.Step) {
	explanation, _ := finding.Explain(code)
	for _, step := range explanation.Next {
		call := finding.CallOf(step)
		if call == nil || hasFlag(call, "FOLDER") { // that is a download from remote storage, which no input has
			continue
		}
		if call.Subcommand != "" && (steps == nil || repairs(code, call)) {
			steps = append(steps, step)
		}
	}
	return steps
}
