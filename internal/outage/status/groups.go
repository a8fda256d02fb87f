package status

import (
	"slices"

	"github.com/kafsck/kafsck/internal/outage/facts/groups"
)

// addStranded lists the groups that can't continue after startup.
func (screen *Screen) addStranded(all []groups.Continuation, names Names, withGroupNames bool) {
	for i, s := range groups.Summaries(all) {
		s.Partition = names.Partition(s.Partition)
		s.Offset = names.Number(s.Offset)
		s.ContinueAt = names.Number(s.ContinueAt)
		if !withGroupNames {
			s.Group = ""
		}
		screen.Stranded = append(screen.Stranded, s)
		if s.Reason == groups.PastEnd {
			screen.addCommitPastEnd(CommitObject{s.Partition, s.Offset, names.Number(all[i].Log.End)})
		}
	}
}

// addCommitPastEnd keeps only the highest commit of each partition.
func (screen *Screen) addCommitPastEnd(c CommitObject) {
	i := slices.IndexFunc(screen.CommitsPastEnd, func(o CommitObject) bool { return o.Partition == c.Partition })
	if i < 0 {
		screen.CommitsPastEnd = append(screen.CommitsPastEnd, c)
	} else if c.Offset > screen.CommitsPastEnd[i].Offset {
		screen.CommitsPastEnd[i] = c
	}
}

// GroupCaution says which groups can't continue after startup, or is "".
func (screen *Screen) GroupCaution() string {
	stranded := screen.Stranded
	if stranded == nil { // a bundle of an earlier release only has these commits
		for _, c := range screen.CommitsPastEnd {
			stranded = append(stranded, groups.Stranded{Partition: c.Partition, Reason: groups.PastEnd})
		}
	}
	switch {
	case stranded == nil:
		return ""
	case screen.State == Damaged && len(screen.CommitsPastEnd) > 0: // a repair may keep the end of the log
		return "without a repair, " + groups.Describe(stranded)
	}
	return groups.Describe(stranded) + "; see kafsck groups"
}
