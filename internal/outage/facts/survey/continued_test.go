package survey

import (
	"fmt"
	"testing"
)

func TestWhatContinuesALog(t *testing.T) {
	continuesPast2 := func(c *Cluster) string { return fmt.Sprint(drawnPartition(c).ContinuesPast(2)) }
	checkExamples(t, continuesPast2, []example{
		{"nothing", "ab ab", nil, "false"},
		{"a longer copy", "ab abc", nil, "true"},
		{"a partition without a leader", "ab ab", after(only("1"), leaders(-1, 1)), "false"},
		{"a running leader", "ab ab", after(only("0"), leaders(1, 1)), "true"},
		{"a running leader with the id 0", "ab ab", after(only("1"), leaders(0, 0)), "true"},
	})
}
