package aged_test

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

// A key may lack its latest value only if that very offset was named as lost.
func TestJudgeExcusesOnlyNamedKeys(t *testing.T) {
	c := aged.Copy{Life: aged.Elections, Name: "clean"}.Lay(t)
	j, r := c.NewJudge("kvsolo-0"), c.Replica(2, "kvsolo-0")
	logs := raw.Files(r.Path, ".log")
	lost := offsets.Between(raw.BaseOf(logs[len(logs)-1]), r.Load().End)
	r.Remove(fmt.Sprint(lost[0].First, ".*"))
	j.TakeStock()
	if err := j.Verdict(lost); err != nil {
		t.Error(err)
	}
	if j.Verdict(offsets.Between(0, lost[0].First)) == nil {
		t.Error("the loss of other offsets excuses the keys")
	}
}

// Broker 1 has records that the later leader has replaced. Without a repair, consumers get the leader's.
func TestJudgeHoldsTheResultAgainstThePreferredCopy(t *testing.T) {
	c := aged.Copy{Life: aged.Elections, Name: "diverged"}.Lay(t)
	for _, name := range []string{"plain-0", "kv-0"} {
		j := c.NewJudge(name)
		j.Prefer(c.Replica(j.Leader, name).Path)
		if err := j.VerdictOnChoice(nil); err != nil {
			t.Error(err)
		}
		j.Prefer(c.Replica(1, name).Path)
		if j.VerdictOnChoice(nil) == nil {
			t.Errorf("%s passes without the records of broker 1", name)
		}
	}
}
