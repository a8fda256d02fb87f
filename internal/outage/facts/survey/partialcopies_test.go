package survey

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

func TestWhichGapsOfABackupAreUncopiedSegments(t *testing.T) {
	before := inventory.Segment{Base: 10, End: 18, Size: 100}
	after := inventory.Segment{Base: 30}
	for name, c := range map[string]struct {
		bases []int64
		size  int64
		want  offsets.Spans
	}{
		"the same segments":                {[]int64{10, 30}, 100, nil},
		"one more segment":                 {[]int64{10, 20, 30}, 100, offsets.Between(20, 30)},
		"the witness is compacted further": {[]int64{10, 20, 30}, 70, offsets.Between(20, 30)},
		"the backup is compacted further":  {[]int64{10, 20, 30}, 150, nil},
		"the backup has merged segments":   {[]int64{10, 15, 20, 30}, 70, nil},
		"another broker's segments":        {[]int64{10, 20, 35}, 100, nil},
	} {
		var witness logdir.Partition
		for _, base := range c.bases {
			witness.Segments = append(witness.Segments, logdir.Segment{BaseOffset: base, Log: &logdir.Entry{Size: c.size}})
		}
		if got := uncopiedBetween(before, after, &witness); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
