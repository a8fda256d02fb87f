package facts

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

// The log ends at offset 2 after startup.
func TestWhichDamageStopsConsumers(t *testing.T) {
	expect := rule(t, func(s *scene) bool { return s.StopsConsumers() }, has(finding.BatchCRCMismatch))
	expect("at the last offset", true, atOffsets(1, 1))
	expect("at the log end offset", false, atOffsets(2, 2))
	expect("at offset 0", true, atOffsets(0, 0))
	expect("after the last batch", false, atOffsets(-1, -1))
	expect("in a closed segment", true, atOffsets(-1, -1), inFile(0, ".log"))
}
