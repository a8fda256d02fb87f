package groups

import (
	"testing"
)

func TestTheMostUrgentGroupIsDescribed(t *testing.T) {
	lagging := Stranded{Group: "a", Partition: "t-0", Reason: BeforeStart}
	for want, list := range map[string][]Stranded{
		`the coordinator can't load a group`:                                        {{Reason: Unloadable}},
		`the coordinator can't load group "a"`:                                      {lagging, {Group: "a", Reason: Unloadable}},
		`the coordinator can't load group "b" (1 more group can't continue either)`: {lagging, {Group: "b", Reason: Unloadable}},
	} {
		if got := Describe(list); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
