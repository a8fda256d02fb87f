//go:build unix

package transactions

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// If a segment is deleted while the previous one is scanned, it may contain the
// marker of a transaction, which would look open without it.
func TestMarkerThatIsDeletedMeanwhile(t *testing.T) {
	data := batchtest.NewBatch(0, 1000, batchtest.KV("k", "v")).WithProducer(7, 0, 0).WithAttributes(batchtest.AttrTransactional).Encode()
	marker := batchtest.Marker(1, 1000, 7, 0, true, 0).Encode()
	for _, live := range []bool{true, false} {
		path := locktest.Partition(t, live, map[string][]byte{"00000000000000000000.log": data, "00000000000000000001.log": marker})
		s, err := readOne(t, path, storetest.AtFirstRead(func() { locktest.Remove(t, filepath.Join(path, "00000000000000000001.log")) }))
		if live && (err != nil || s.Open != 0 || s.Committed != 1) || !live && err == nil {
			t.Errorf("broker %v: %+v %v", live, s, err)
		}
	}
}

// If a transaction ends while the broker's state is determined, both the state and the
// scan are without its marker. Otherwise it would look like a transaction that only the
// broker believes to be open.
func TestMarkerThatArrivesMeanwhile(t *testing.T) {
	data := batchtest.NewBatch(0, 1000, batchtest.KV("k", "v")).WithProducer(7, 0, 0).WithAttributes(batchtest.AttrTransactional).Encode()
	path := locktest.Partition(t, true, map[string][]byte{"00000000000000000000.log": data})
	s, err := readOne(t, path, storetest.AtFirstRead(func() {
		marker := batchtest.Marker(1, 1000, 7, 0, true, 0).Encode()
		if err := os.WriteFile(filepath.Join(path, "00000000000000000000.log"), slices.Concat(data, marker), 0o600); err != nil {
			t.Error(err)
		}
	}))
	if err != nil || s.Open != 1 || s.Committed != 0 || s.Ghosts != 0 || s.LogEndOffset != 1 {
		t.Errorf("%+v %v", s, err)
	}
}
