//go:build unix

package status_test

import (
	"fmt"
	"os"
	"testing"
	"testing/synctest"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const (
	activeLog     = "/orders-0/00000000000000000002.log"
	activeBatches = 4 // with two records each
)

// withFlushedFirstSegment gives the active segment more batches, and returns their size.
func (s *scene) withFlushedFirstSegment() (batchSize int) {
	var log []byte
	for i := range int64(activeBatches) {
		log = append(log, batchtest.NewBatch(2+2*i, scenes.Written.UnixMilli(), batchtest.KV("a", "1"), batchtest.KV("b", "2")).Encode()...)
	}
	s.Write("data"+activeLog, string(log))
	s.Remove("data/.kafka_cleanshutdown")
	s.Write("data/recovery-point-offset-checkpoint", "0\n1\norders 0 2\n")
	return len(log) / activeBatches
}

func (s *scene) spoil(path string, position int, harm func(batch []byte)) {
	log := []byte(s.Read(path))
	harm(log[position:])
	s.Write(path, string(log))
}

func (s *scene) costOfKill() *status.KillObject {
	_, release := locktest.Hold(s.T, s.At("data"))
	defer release()
	return s.status(facts.Options{}).Screen(status.Verbatim, status.WithCommands).IfKilled
}

// runWithoutPauses is t.Run with a fake clock, because a check waits a second for a running broker to finish a damaged batch.
func runWithoutPauses(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

func wrongChecksum(batch []byte) { batch[17] ^= 1 }

func TestTheCostOfAKillIsExactOrHasNoFigure(t *testing.T) {
	for name, c := range map[string]struct {
		harm        func(batch []byte)
		needsFigure bool
	}{
		"a checksum": {wrongChecksum, true},
		"a length":   {func(batch []byte) { batch[11] = 1 }, false},
		"zeros":      {func(batch []byte) { clear(batch[:61]) }, false},
	} {
		for batch := range activeBatches - 1 {
			runWithoutPauses(t, fmt.Sprint(name, " in batch ", batch), func(t *testing.T) {
				s := newScene(t)
				s.spoil("data"+activeLog, batch*s.withFlushedFirstSegment(), c.harm)
				want := int64(2 * (activeBatches - batch))
				switch got := s.costOfKill(); {
				case got == nil, got.Records == nil && c.needsFigure:
					t.Errorf("got %+v", got)
				case got.Records != nil && *got.Records != want:
					t.Errorf("%d records, want %d", *got.Records, want)
				}
			})
		}
	}
}

func TestAKillCostsNothingIfRecoveryKeepsTheDamage(t *testing.T) {
	for name, change := range map[string]func(*scene){
		"a flushed segment": func(s *scene) { s.spoil("data/orders-0"+scenes.FirstLog, 0, wrongChecksum) },
		"a wrong magic":     func(s *scene) { s.spoil("data"+activeLog, 0, func(batch []byte) { batch[16] = 7 }) },
		"a stopped broker": func(s *scene) {
			s.Must(os.CopyFS(s.At("other"), os.DirFS(s.At("data"))))
			s.EditMeta("other", "node.id=1", "node.id=2")
			s.EditMeta("other", "directory.id=.*", "directory.id="+scenes.OtherID)
			s.Given = []string{"data", "other"}
			s.spoil("other"+activeLog, 0, wrongChecksum)
		},
	} {
		runWithoutPauses(t, name, func(t *testing.T) {
			s := newScene(t)
			s.withFlushedFirstSegment()
			change(s)
			if got := s.costOfKill(); got != nil {
				t.Errorf("got %+v", got)
			}
		})
	}
}

func TestAllEmptiedLogsOfARunningBrokerAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t)
		s.Remove("data/.kafka_cleanshutdown")
		s.Write("data/orders-0"+scenes.FirstLog, "")
		s.Write("data"+activeLog, "")
		s.Write("data/orders-0/00000000000000000004.log", string(batchtest.NewBatch(4, scenes.Written.UnixMilli(), batchtest.KV("a", "1")).Encode()))
		_, release := locktest.Hold(t, s.At("data"))
		defer release()
		if got := s.status(facts.Options{}).Problems[0].Stake(); got != (facts.RecordCount{Records: 4}) {
			t.Errorf("got %s", got.Text())
		}
	})
}
