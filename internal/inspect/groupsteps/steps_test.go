package groupsteps

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/facts/groups"
)

func TestTheResetFitsWhatHappened(t *testing.T) {
	log := &groups.Extent{Start: 10, End: 50}
	pastEnd := func(partition int32, at int64, certain bool) groups.Offset {
		return groups.Offset{Topic: "t", Partition: partition, Offset: 90, Log: log, Truncation: &groups.Truncation{At: at, Certain: certain}}
	}
	for name, c := range map[string]struct {
		offsets []groups.Offset
		want    []string
	}{
		"in range":                {[]groups.Offset{{Topic: "t", Offset: 50, Log: log}}, nil},
		"pending":                 {[]groups.Offset{{Topic: "t", Offset: 5, Log: log, Pending: true}}, nil},
		"before the log start":    {[]groups.Offset{{Topic: "t", Offset: 5, Log: log}}, []string{"t:0 --shift-by 0"}},
		"the log began again":     {[]groups.Offset{pastEnd(0, 10, true)}, []string{"t:0 --to-earliest"}},
		"the log lost its end":    {[]groups.Offset{pastEnd(0, 50, true)}, []string{"t:0 --to-offset 50"}},
		"perhaps a lagging copy":  {[]groups.Offset{pastEnd(0, 50, false)}, []string{"t:0 --shift-by 0"}},
		"one command for a cause": {[]groups.Offset{pastEnd(0, 10, true), pastEnd(1, 30, true), pastEnd(2, 10, true)}, []string{"t:0,2 --to-earliest", "t:1 --to-offset 30"}},
	} {
		var got []string
		for _, command := range IntoRange([]groups.Group{{Name: "g", Offsets: c.offsets}}).Commands {
			_, choice, _ := strings.Cut(command.Line(), "--topic ")
			got = append(got, strings.TrimSuffix(choice, " --execute"))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestGroupsPastTheEndComeFirst(t *testing.T) {
	log := &groups.Extent{Start: 10, End: 50}
	all := slices.Repeat([]groups.Group{{Name: "unused", Offsets: []groups.Offset{{Topic: "t", Offset: 5, Log: log}}}}, mostGroups)
	all = append(all, groups.Group{Name: "stuck", Offsets: []groups.Offset{{Topic: "t", Offset: 90, Log: log, Truncation: &groups.Truncation{}}}})
	step := IntoRange(all)
	if len(step.Commands) != mostGroups || !strings.Contains(step.Commands[0].Line(), "--group stuck") || len(step.More) != 1 {
		t.Errorf("%s; %+v", step.Line(), step.More)
	}
}
