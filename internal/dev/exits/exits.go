// Package exits tells a command that has done its work from one that has failed, for tests that accept any result.
package exits

import (
	"regexp"

	"github.com/kafsck/kafsck/internal/base/outcome"
)

var (
	lacksEvidence = regexp.MustCompile(`"start":"later"|start\? +not yet|is running already|"doubts":\d|"reason":"don't start the broker yet`)
	couldNotRead  = regexp.MustCompile(`not everything could be read|"unchecked":[1-9]`)
)

// HasAnswered reports whether a command has done its work, whatever it has found. The exit code 1 only counts if the output
// shows that kafsck lacks evidence, or that status has found the broker running.
func HasAnswered(code int, stdout []byte) bool {
	if code == outcome.Incomplete.ExitCode() {
		return lacksEvidence.Match(stdout) && !couldNotRead.Match(stdout)
	}
	return code == outcome.Fine.ExitCode() || code == outcome.Damage.ExitCode()
}
