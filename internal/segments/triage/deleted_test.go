package triage

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestTheCommandForManyDeletedDirectoriesIsLimited(t *testing.T) {
	var warnings []*finding.Finding
	for n := 1; n <= 25; n++ {
		warnings = append(warnings, new(finding.At(finding.PartitionDelete, fmt.Sprintf("t-%d.x-delete", n))))
		step := saveDeleted(&fault{peers: warnings})
		if named := strings.Count(step.Line(), ".x-delete"); named != min(n, 20) {
			t.Errorf("the command names %d of %d directories", named, n)
		}
		if saysSo := strings.Contains(step.Instruction, fmt.Sprintf("first 20 of the %d", n)); saysSo != (n > 20) {
			t.Errorf("the instruction for %d directories is %q", n, step.Instruction)
		}
	}
}
