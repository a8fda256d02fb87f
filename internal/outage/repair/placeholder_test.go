package repair

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// transactionLog makes __transaction_state-0 from a picture. The drawn value of a record becomes its transactional id.
func transactionLog(picture string) *batchtest.Partition {
	segments := notation.Parse(picture).Encode(func(b notation.Batch) batchtest.Batch {
		if b.Empty {
			return batchtest.EmptyBatch(b.Offset, 0, -1) // the placeholder of earlier versions
		}
		return b.Build(1<<42+b.Offset, batchtest.Record{Key: []byte{0, 0, 0, 1, b.Value[0]}})
	})
	return &batchtest.Partition{Topic: "__transaction_state", TopicID: [16]byte{7}, Segments: segments}
}

func (c *testCluster) transactionLogs(node int) []string {
	logs, err := filepath.Glob(filepath.Join(c.Dirs[node], "__transaction_state-0", "*.log"))
	c.Must(err)
	return logs
}

// loadTransactions follows the loader of Kafka 2.8 to 3.9, which advances only past records.
// It returns the transactional ids that it meets, and the offset that it reaches.
func (c *testCluster) loadTransactions(node int) (ids string, reached int64) {
	c.Helper()
	for _, log := range c.transactionLogs(node) {
		data := c.Read(log)
		reached = max(reached, raw.BaseOf(log))
		end := reached
		for b, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
			c.Must(err)
			end = b.LastOffset() + 1
			for r, err := range new(recordbatch.Decoder).Records(b) {
				c.Must(err)
				ids += string(r.Key[4:])
				reached = end
			}
		}
		if reached < end {
			c.Fatalf("the coordinator hangs at offset %d of %s", reached, log)
		}
	}
	return ids, reached
}

func (c *testCluster) needsNothing() {
	c.Helper()
	again, err := Read(c.Context(), c.Open(), unasked)
	if c.Must(err); len(again.Steps)+len(again.Decisions)+len(again.Losses) > 0 {
		c.Fatalf("the next plan has %s", describe(again))
	}
}

func TestEmptyPlaceholdersOfEarlierVersionsAreReplacedUnasked(t *testing.T) {
	for _, test := range []struct {
		picture, ids string
		end          int64
		steps        int
	}{
		{"ab._", "ab", 4, 1},
		{"ab_", "ab", 3, 1},
		{"a._|de", "ade", 5, 1},
		{"ab|._|ef", "abef", 6, 1},
		{"a_|c_|", "ac", 4, 1},
		{".._", "", 3, 1},
		{"a._d|e", "ade", 5, 0}, // the record after it lets the loader go on
	} {
		for replicas := 1; replicas <= 2; replicas++ {
			t.Run(test.picture, func(t *testing.T) {
				c := newCluster(t)
				for range replicas {
					c.Add(transactionLog(test.picture))
				}
				applied := c.apply(unasked)
				if len(applied.Steps) != replicas*test.steps || applied.LeavesDamage() {
					t.Fatalf("the plan has %s, and the losses %v", describe(applied.Plan), applied.Losses)
				}
				for node := range replicas {
					if ids, end := c.loadTransactions(node); ids != test.ids || end != test.end {
						t.Errorf("broker %d loads %q up to offset %d", node, ids, end)
					}
				}
				c.needsNothing()
			})
		}
	}
}

// A replica can also get an old placeholder from another one, or lose the record that follows its own.
func TestNoRepairHangsTheTransactionCoordinator(t *testing.T) {
	for seed := range fixture.Seeds(t, 30) {
		random := rand.New(rand.NewPCG(seed, 0))
		picture := []byte("abc|def|ghi|j")
		for i, char := range picture {
			if char != '|' && random.IntN(5) == 0 {
				picture[i] = '_'
			}
		}
		c := newCluster(t)
		for range 1 + random.IntN(2) {
			c.Add(transactionLog(string(picture)))
		}
		log := c.transactionLogs(0)[random.IntN(3)]
		data := c.Read(log)
		clear(data[random.IntN(len(data)-30):])
		c.Must(os.WriteFile(log, data, 0o600))
		t.Logf("seed %d: %s, with zeros at the end of %s", seed, picture, filepath.Base(log))

		c.apply(Options{AcceptLoss: []string{"*"}})
		for node := range c.Dirs {
			if _, end := c.loadTransactions(node); end != 10 {
				t.Fatalf("broker %d ends at offset %d", node, end)
			}
		}
		c.needsNothing()
	}
}
