//go:build unix

package transactions

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/broker/kafkaversion"
	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// If a segment is deleted while the previous one is scanned, it may contain the
// marker of a transaction, which would look open without it.
func TestMarkerThatIsDeletedMeanwhile(t *testing.T) {
	data := batchtest.NewBatch(0, 1000, batchtest.KV("k", "v")).WithProducer(7, 0, 0).WithAttributes(batchtest.AttrTransactional).Encode()
	marker := batchtest.Marker(1, 1000, 7, 0, true, 0).Encode()
	for _, live := range []bool{true, false} {
		path := locktest.Partition(t, live, map[string][]byte{"00000000000000000000.log": data, "00000000000000000001.log": marker})
		p, err := logdir.OpenPartition(path)
		if err != nil {
			t.Fatal(err)
		}
		picture, err := p.Hold((*logdir.Partition).Logs)
		if err != nil {
			t.Fatal(err)
		}
		defer picture.Close()
		log := Of(picture)
		log.Reading = func(r io.ReaderAt) io.ReaderAt {
			locktest.Remove(t, filepath.Join(path, "00000000000000000001.log"))
			return r
		}
		s, err := Scan(t.Context(), log, Options{Ended: true})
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
	p, err := logdir.OpenPartition(path)
	if err != nil {
		t.Fatal(err)
	}
	plan, picture, err := startup.Pictured(t.Context(), p, startup.Options{
		Version: kafkaversion.Latest, Interval: 4096, MaxIndexSize: 10 << 20, Brief: true,
		Reading: func(r io.ReaderAt) io.ReaderAt {
			marker := batchtest.Marker(1, 1000, 7, 0, true, 0).Encode()
			if err := os.WriteFile(filepath.Join(path, "00000000000000000000.log"), append(data[:len(data):len(data)], marker...), 0o600); err != nil {
				t.Error(err)
			}
			return r
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer picture.Close()
	log := Of(picture)
	log.Start = plan
	if s, err := Scan(t.Context(), log, Options{}); err != nil || s.Open != 1 || s.Committed != 0 || s.Ghosts != 0 || s.LogEndOffset != 1 {
		t.Errorf("%+v %v", s, err)
	}
}
