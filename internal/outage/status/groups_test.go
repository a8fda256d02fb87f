package status

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/facts/groups"
)

func TestTheCautionAboutGroups(t *testing.T) {
	const pastEnd = "a group has committed an offset past the end of t-0, so it may skip or repeat records"
	commits := []CommitObject{{Partition: "t-0"}}
	for name, c := range map[string]struct {
		object Object
		want   string
	}{
		"all groups can continue":        {},
		"a bundle of an earlier release": {object: Object{CommitsPastEnd: commits}, want: pastEnd + "; see kafsck groups"},
		"a repair may keep the end":      {object: Object{CommitsPastEnd: commits, State: Damaged}, want: "without a repair, " + pastEnd},
		"the repair doesn't help the group": {
			object: Object{Stranded: []groups.Stranded{{Reason: groups.Unloadable}}, State: Damaged},
			want:   "the coordinator can't load a group; see kafsck groups",
		},
	} {
		if got := (&Screen{Object: c.object}).GroupCaution(); got != c.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestOnlyTheHighestCommitPastTheEndOfAPartitionIsKept(t *testing.T) {
	first := CommitObject{Partition: "t-0", Offset: 7}
	lower := CommitObject{Partition: "t-0", Offset: 6}
	higher := CommitObject{Partition: "t-0", Offset: 8}
	elsewhere := CommitObject{Partition: "t-1", Offset: 6}
	for added, want := range map[CommitObject][]CommitObject{
		lower:     {first},
		higher:    {higher},
		elsewhere: {first, elsewhere},
	} {
		screen := &Screen{CommitsPastEnd: []CommitObject{first}}
		screen.addCommitPastEnd(added)
		if !slices.Equal(screen.CommitsPastEnd, want) {
			t.Errorf("after %+v: got %+v", added, screen.CommitsPastEnd)
		}
	}
}
