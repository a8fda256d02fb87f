package groupsteps

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/facts/groups"
)

// groupWith returns a group that consumes partitions with the offsets 10 to 49.
func groupWith(name string, partitions ...groups.Progress) groups.Group {
	g := groups.Group{Name: name}
	for i, p := range partitions {
		p.Group = name
		p.Topic = "t"
		p.Partition = int32(i)
		p.Log = groups.Extent{Start: 10, End: 50}
		g.Offsets = append(g.Offsets, groups.Offset{Progress: &p})
	}
	return g
}

func cutAt(offset int64) groups.Progress {
	return groups.Progress{Offset: 90, FirstUnread: offset, HasNewRecords: true, MayLag: true}
}

var mayLag = groups.Progress{Offset: 90, FirstUnread: 90, MayLag: true}

func TestTheResetForACopyThatMayLagComesAfterAQuestion(t *testing.T) {
	step := Continue([]groups.Group{groupWith("g", mayLag)}, nil)
	if len(step.Later) != 1 || !strings.HasPrefix(step.Later[0].Instruction, "only if") || !strings.Contains(step.Later[0].Line(), "t:0 --to-offset 50") {
		t.Errorf("%+v", step)
	}
}

func TestTheResetFitsWhatHappened(t *testing.T) {
	type partitions = []groups.Progress
	const lagging, repeats = "may only be lagging", "may repeat old ones"
	for name, c := range map[string]struct {
		partitions  partitions
		want, doubt string
	}{
		"in range":                       {partitions{{Offset: 50, FirstUnread: 50}, {Offset: 10, FirstUnread: 10}}, "", ""},
		"in range, with a doubt":         {partitions{{Offset: 40, FirstUnread: 10}}, "", ""},
		"the new records are gone":       {partitions{{Offset: 10, FirstUnread: 5, HasNewRecords: true}}, "", ""},
		"before the log start":           {partitions{{Offset: 9, FirstUnread: 9, MayLag: true}}, "t:0 --shift-by 0", ""},
		"the log began again":            {partitions{cutAt(10)}, "t:0 --to-earliest", ""},
		"it may have begun again":        {partitions{{Offset: 90, FirstUnread: 10}}, "t:0 --to-earliest", repeats},
		"the log lost its end":           {partitions{{Offset: 51, FirstUnread: 51}}, "t:0 --to-offset 50", ""},
		"it has grown again":             {partitions{{Offset: 40, FirstUnread: 20, HasNewRecords: true}}, "t:0 --to-offset 20", ""},
		"perhaps a lagging copy":         {partitions{mayLag}, "", ""},
		"that, and a certain cause":      {partitions{mayLag, cutAt(10)}, "t:0 --to-offset 50; t:1 --to-earliest", lagging},
		"a share group before the start": {partitions{{Share: true, Offset: 5, FirstUnread: 5}}, "", ""},
		"a share group past the end":     {partitions{{Share: true, Offset: 90, FirstUnread: 10}}, "t:0 --to-earliest", repeats},
		"no coordinator can reset it":    {partitions{{Offset: 90, LoadFails: true}}, "", ""},
		"one command for a cause":        {partitions{cutAt(10), cutAt(30), cutAt(10)}, "t:0,2 --to-earliest; t:1 --to-offset 30", ""},
	} {
		var got []string
		step := Continue([]groups.Group{groupWith("g", c.partitions...)}, nil)
		for _, command := range step.Commands {
			tool, choice, _ := strings.Cut(command.Line(), "--topic ")
			got = append(got, strings.TrimSuffix(choice, " --execute"))
			if strings.HasPrefix(tool, "kafka-share-groups.sh") != c.partitions[0].Share {
				t.Errorf("%s: %s", name, tool)
			}
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		for _, doubt := range []string{lagging, repeats} {
			if strings.Contains(step.Why, doubt) != (doubt == c.doubt) {
				t.Errorf("%s: %s", name, step.Why)
			}
		}
	}
}

func TestTheMostUrgentGroupsComeFirst(t *testing.T) {
	beforeStart := groups.Progress{Offset: 5}
	all := slices.Repeat([]groups.Group{groupWith("unused", beforeStart)}, mostGroups)
	all = append(all, groupWith("stuck", beforeStart, cutAt(20)))
	step := Continue(all, nil)
	if len(step.Commands) != mostGroups+1 || !strings.Contains(step.Commands[0].Line(), "--group stuck") || len(step.More) != 1 {
		t.Errorf("%s; %+v", step.Line(), step.More)
	}
	all = append(all, groups.Group{LoadFailure: &groups.LoadFailure{}})
	if step := Continue(all, []string{"data"}); step.Line("data") != "kafsck repair data" || len(step.Later) != 1 {
		t.Errorf("%+v", step)
	}
}
