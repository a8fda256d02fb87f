//go:build long

package replay

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
)

// What Kafka itself has made of a replica is never refused.
func TestUnharmedReplicasPass(t *testing.T) {
	for _, each := range aged.UnharmedCopies(t) {
		t.Run(each.String(), func(t *testing.T) {
			c := each.Lay(t)
			for _, name := range c.Names() {
				p := loadPartition(c, name)
				for _, r := range c.Replicas[name] {
					if err := Check(t.Context(), p.unchanged(r)); err != nil {
						t.Errorf("%s: %v", r.Path, err)
					}
				}
			}
		})
	}
}
