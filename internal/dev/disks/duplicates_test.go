//go:build unix

package disks

import (
	"os"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestBothChecksAgreeOnWhatADuplicateIs(t *testing.T) {
	const uniqueID = ".0123456789abcdef0123456789abcdef"
	type prediction struct{ isDuplicate, failsStartup bool }
	fails, isSetAside, none := prediction{true, true}, prediction{true, false}, prediction{}
	removeID := func(b *broker, dir string) { b.Remove(dir + "/partition.metadata") }
	giveOtherID := func(b *broker, _, second string) {
		b.Write(second+"/partition.metadata", string(batchtest.PartitionMetadata(cluster.UUID{7})))
	}
	for name, c := range map[string]struct {
		change func(b *broker, first, second string)
		flags  string
		want   prediction
	}{
		"two copies":              {want: fails},
		"one has no topic id":     {change: func(b *broker, _, second string) { removeID(b, second) }, want: isSetAside},
		"the first has none":      {change: func(b *broker, first, _ string) { removeID(b, first) }, want: isSetAside},
		"neither has one":         {change: func(b *broker, first, second string) { removeID(b, first); removeID(b, second) }, want: isSetAside},
		"an empty directory":      {change: func(b *broker, _, second string) { b.Remove(second); b.Must(os.Mkdir(second, 0o755)) }, want: isSetAside},
		"no topic id, before 3.7": {change: func(b *broker, _, second string) { removeID(b, second) }, flags: " --kafka-version 3.6", want: fails},
		"of a deleted topic":      {change: giveOtherID, want: none},
		"the same, before 3.7":    {change: giveOtherID, flags: " --kafka-version 3.6", want: fails},
		"one is named -delete":    {change: func(b *broker, _, second string) { b.Rename(second, second+uniqueID+"-delete") }, want: none},
		"one is named -stray":     {change: func(b *broker, _, second string) { b.Rename(second, second+uniqueID+"-stray") }, want: none},
		"a move by Kafka":         {change: func(b *broker, _, second string) { b.Rename(second, second+futureName) }, want: none},
		"a move onto itself":      {change: func(b *broker, first, second string) { b.Rename(second, first+futureName) }, want: fails},
		"two moves": {change: func(b *broker, first, second string) {
			b.Rename(first, first+futureName)
			b.Rename(second, second+futureName)
		}, want: fails},
	} {
		t.Run(name, func(t *testing.T) {
			b := generate(t, 0, history{"copied", func(b *broker, t *topic) {
				b.writeLog(t.home, t, 0, t.acknowledged)
				b.writeLog(t.other, t, 0, t.acknowledged)
			}})
			if topic := b.topics[0]; c.change != nil {
				c.change(b, topic.dirOn(topic.home), topic.dirOn(topic.other))
			}
			checked, _ := b.operator().kafsck("sanity-check -f json"+c.flags, b.paths()...)
			status, _ := b.operator().kafsck("status -f json"+c.flags, b.paths()...)
			const code = `"code":"partition-duplicate"`
			if n := strings.Count(checked, code); n > 1 || n == 1 != c.want.isDuplicate {
				t.Errorf("sanity-check:\n%s", checked)
			}
			got := prediction{strings.Contains(status, code), strings.Contains(status, code+`,"ifStarted":{"outcome":"startup-fails"`)}
			if got != c.want {
				t.Errorf("status: got %+v, want %+v:\n%s", got, c.want, status)
			}
		})
	}
}
