package damage

import (
	"bytes"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// These are the claims of docs/reference/paths.md about dates.
func TestOnlyALogDirExcusesItsFirstSegmentOnceRetentionIsDue(t *testing.T) {
	for name, c := range map[string]struct {
		prepare      func(*scenes.Scene) (path string)
		today, later int
	}{
		"a log dir":                   {func(*scenes.Scene) string { return "data" }, 3, 0},
		"a log dir without retention": {withoutRetention, 3, 3},
		"a copied partition":          {copyOfOrders, 0, 0},
	} {
		s := scenes.New(t)
		for _, file := range s.Glob("data/orders-0/00000000000000000000.*") {
			s.Remove(file)
		}
		args := []string{"sanity-check", s.At(c.prepare(s))}
		for _, want := range []int{c.today, c.later} {
			var out bytes.Buffer
			if got := cmd.Run(s.Context(), args, cmd.Streams{Out: &out, Err: &out}); got != want {
				t.Errorf("%s in %d: exit %d\n%s", name, s.Now.Year(), got, &out)
			}
			s.Now = s.Now.AddDate(3, 0, 0)
		}
	}
}

func withoutRetention(s *scenes.Scene) (path string) {
	onlyHere := &cluster.Partition{Replicas: []int32{1}, ISR: []int32{1}, Leader: 1}
	s.WriteMetadata(21, cluster.TopicRecord("orders", scenes.OrdersID), cluster.PartitionRecord(scenes.OrdersID, 0, onlyHere),
		cluster.TopicConfigRecord("orders", "retention.ms", "-1"))
	return "data"
}

func copyOfOrders(s *scenes.Scene) (path string) {
	s.Rename("data/orders-0", "orders-0")
	return "orders-0"
}
