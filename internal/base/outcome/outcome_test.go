package outcome

import (
	"encoding/json"
	"strconv"
	"testing"
)

func TestExitCodeOfSeveralParts(t *testing.T) {
	for name, c := range map[string]struct {
		run  Outcome
		want int
	}{
		"nothing applies":               {max(Damage.If(false), Failed.If(false)), 0},
		"nothing was found":             {max(Fine, NotFound), 4},
		"it may be in what is lacking":  {max(NotFound, Incomplete), 1},
		"a doubt beside damage":         {max(Incomplete, Damage.If(true)), 3},
		"an unreadable file and damage": {max(Damage, Failed), 1},
		"a wrong flag":                  {max(Failed, Misuse), 2},
		"an interrupt":                  {max(Damage, Failed, Interrupted), 130},
	} {
		if got := c.run.ExitCode(); got != c.want {
			t.Errorf("%s: exit code %d, want %d", name, got, c.want)
		}
	}
}

func TestStoredExitCodeStays(t *testing.T) {
	for o := Fine; o <= Interrupted; o++ {
		if got := OfExitCode(o.ExitCode()); got.ExitCode() != o.ExitCode() || got < o {
			t.Errorf("the exit code %d of outcome %d gives outcome %d", o.ExitCode(), o, got)
		}
	}
	if got := OfExitCode(77); got != Failed {
		t.Errorf("an unknown exit code gives outcome %d", got)
	}
}

func TestJSONHasTheExitCode(t *testing.T) {
	for o := Fine; o <= Interrupted; o++ {
		written, err := json.Marshal(o)
		if err != nil || string(written) != strconv.Itoa(o.ExitCode()) {
			t.Errorf("outcome %d is written as %s: %v", o, written, err)
		}
		var read Outcome
		if err := json.Unmarshal(written, &read); err != nil || read.ExitCode() != o.ExitCode() {
			t.Errorf("%s is read as outcome %d: %v", written, read, err)
		}
	}
}
