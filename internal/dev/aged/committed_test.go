//go:build long

package aged_test

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
)

// dump --committed prints what a real consumer got from each replica while that led.
func TestCommitted(t *testing.T) {
	consumed := []aged.Copy{{Life: aged.Quiet2, Name: "02-stopped"}, {Life: aged.BusyZooKeeper, Name: "10-read"}, {Life: aged.BusyKRaft, Name: "23-read"}}
	for _, each := range consumed {
		t.Run(each.String(), func(t *testing.T) {
			o := operator{t, each.Lay(t)}
			if len(o.Consumed) == 0 {
				t.Fatal("no consumer was recorded")
			}
			for node, partitions := range o.Consumed {
				dumped := o.dumpCommitted(node)
				for name, consumed := range partitions {
					begin := int64(0) // followers adopt the log start of their leader
					for _, other := range o.Consumed {
						begin = max(begin, other[name].Begin)
					}
					want := slices.DeleteFunc(slices.Clone(consumed.Records), func(r aged.Sum) bool { return r.Offset < begin })
					if consumed.Error == nil && !slices.Equal(dumped[name], want) {
						t.Errorf("%s of broker %d: %d records, but the consumer got %d", name, node, len(dumped[name]), len(want))
					}
				}
			}
		})
	}
}

func (o operator) dumpCommitted(node int32) map[string][]aged.Sum {
	shown := func(hex *string) string {
		if hex == nil {
			return "-"
		}
		return *hex
	}
	sums := map[string][]aged.Sum{}
	for _, r := range o.run(append([]string{"dump", "--committed", "--print-data-log", "--value-format", "hex", "--topic", "[a-z]*"}, o.Dirs(node)...)...).of("record") {
		text := fmt.Sprintf("%d %s %s", r.Timestamp, shown(r.Key), shown(r.Value))
		for _, h := range r.Headers {
			text += " " + h.Key + "=" + shown(h.Value)
		}
		name, sum := filepath.Base(filepath.Dir(r.File)), sha256.Sum256([]byte(text))
		sums[name] = append(sums[name], aged.Sum{Offset: r.Offset, Hash: fmt.Sprintf("%x", sum[:3])})
	}
	return sums
}
