//go:build kafka

package compare

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// A producer of Kafka 3.9.1 delivers batches to the wrong topic, and kafsck finds
// them.
func TestMisplacedByKafka(t *testing.T) {
	root := t.TempDir()
	n1, n2 := filepath.Join(root, "n1"), filepath.Join(root, "n2")
	oracle.Earlier(t, "3.9.1").Misplace(oracle.Open(t), n1, n2)
	list := misplaced(t, fingerprintsAtOnce, n1, n2)
	if len(list) == 0 {
		t.Fatal("no batch is in two topics")
	}
	for _, s := range list {
		if !strings.HasPrefix(s.Sides[0].Partition, "public-") || !strings.HasPrefix(s.Sides[1].Partition, "secret-") || s.Batches != 1 {
			t.Errorf("%+v", s)
		}
	}
}
