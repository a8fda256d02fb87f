package statusview

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/status"
)

func TestOnlyAHoleInTheStatesOfTransactionsGetsAWarning(t *testing.T) {
	for _, c := range []struct {
		loss  survey.Loss
		warns bool
	}{
		{survey.Loss{Partition: "__transaction_state-0"}, true},
		{survey.Loss{Partition: "__transaction_state-0", AtEnd: true}, false},
		{survey.Loss{Partition: "__transaction_state-copy-0"}, false},
	} {
		if got := LostStatesText(status.Losses{c.loss}); strings.Contains(got, "may hang") != c.warns {
			t.Errorf("%+v: got %q", c.loss, got)
		}
	}
}

func TestAnyLossOfShareStatesNamesTheCheck(t *testing.T) {
	other := survey.Loss{Partition: "__share_group_state-copy-0"}
	for _, c := range []struct {
		losses status.Losses
		warns  bool
	}{
		{status.Losses{other, {Partition: "__share_group_state-7"}}, true},
		{status.Losses{{Partition: "__share_group_state-0", AtEnd: true}}, true},
		{status.Losses{other}, false},
	} {
		if got := LostSharesText(c.losses); strings.Contains(got, "--describe --all-groups --offsets") != c.warns {
			t.Errorf("%+v: got %q", c.losses, got)
		}
	}
}

func TestTheWarningOfLostCommits(t *testing.T) {
	row := func(afterRepair impact.Outcome, now, after []string) *status.DamageRow {
		return &status.DamageRow{AfterRepair: impact.Impact{Outcome: afterRepair}, Groups: &status.GroupsAtRisk{IfStarted: now, AfterRepair: after}}
	}
	none, five := []string{}, strings.Fields("a b c d e")
	restored, unread := row(impact.KeepsAll, five[:1], none), row(impact.Loses, nil, nil)
	for name, c := range map[string]struct {
		rows       status.Damage
		isRepaired bool
		want       string // with … for any text
	}{
		"no such row":       {rows: status.Damage{{}}},
		"the first few":     {rows: status.Damage{row(impact.Loses, five, five)}, want: `groups "a", "b", "c" and 2 more (see --format json) may go back…other groups may lose theirs`},
		"a repair helps":    {rows: status.Damage{restored}, want: `without a repair, group "a" may go back…theirs`},
		"after the repair":  {rows: status.Damage{row(impact.Loses, five, five)}, isRepaired: true, want: `groups "a", "b", "c" and 2 more (see kafsck groups)…`},
		"it has helped":     {rows: status.Damage{restored}, isRepaired: true},
		"it helps some":     {rows: status.Damage{restored, row(impact.CutsEnd, five, five[4:])}, want: `group "e" may go back…theirs`},
		"later commits":     {rows: status.Damage{row(impact.Loses, none, none)}, want: "any group may lose offsets…in the missing records"},
		"a quick check":     {rows: status.Damage{unread}, want: "groups may go back…--full names the groups"},
		"some weren't read": {rows: status.Damage{unread, row(impact.Loses, five, five[:1])}, want: `group "a" may go back…--full names more`},
		"a bundle":          {rows: status.Damage{row(impact.Loses, none, []string{"", ""})}, want: "2 groups may go back…theirs"},
	} {
		got := LostCommitsText(c.rows, c.isRepaired)
		begin, end, _ := strings.Cut(c.want, "…")
		if !strings.HasPrefix(got, begin) || !strings.HasSuffix(got, end) || c.want == "" && got != "" {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
