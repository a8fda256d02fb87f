//go:build kafka

package salvage

import (
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// Records finds the same committed records as a consumer with
// isolation.level=read_committed receives, up to the first open transaction.
func TestCommittedAreWhatConsumersGet(t *testing.T) {
	k := oracle.Open(t)
	root := t.TempDir()
	broker := k.BrokerUp(root, oracle.BusyOpts())
	stop := broker.Busy()
	oracle.Wait(t, "some clients have aborted transactions and left one open", func() bool {
		aborted := int64(0)
		indexes, _ := filepath.Glob(filepath.Join(root, "transactions-0", "*.txnindex"))
		for _, name := range indexes {
			if info, err := os.Stat(name); err == nil {
				aborted += info.Size() / indexfile.TxnEntrySize
			}
		}
		return aborted >= 30
	})
	stop()
	broker.Stop()
	served := k.BrokerCheck(root, oracle.BrokerOpts{Topics: []string{"transactions", "compacted", "stamped"}, ReadCommitted: true})
	aborted, open := 0, 0
	for name, want := range served.Partitions {
		digest, records := sha256.New(), int64(0)
		visitRecords(t, call{Paths: []string{filepath.Join(root, name)}}, false, func(f *Found) error {
			switch {
			case f.Batch.IsControl() || f.Record.Offset < want.BeginningOffset:
			case f.Aborted == nil:
				open++
			case *f.Aborted:
				aborted++
			case f.Record.Offset < want.Position:
				records++
				digest.Write(servedAs(f.Record))
			}
			return nil
		})
		if sum := hex.EncodeToString(digest.Sum(nil)); records != want.Records || sum != want.Digest {
			t.Errorf("%s: %d records, digest %s, want %+v", name, records, sum, want)
		}
	}
	if aborted < 100 || open == 0 {
		t.Errorf("%d aborted records, %d of open transactions", aborted, open)
	}
	t.Log(aborted, "aborted records,", open, "of open transactions")
}
