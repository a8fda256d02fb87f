package salvage

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// If a topic was created again, the epochs begin at 0; for the same topic they
// continue.
func TestFitInto(t *testing.T) {
	source := batchtest.GeneratePartition(3, batchtest.Transactional(), 2)
	source.Topic, source.TopicID = "t", [16]byte{1}
	dir, err := source.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		id      byte
		restart bool
	}{"the same topic": {1, false}, "another one": {2, true}} {
		t.Run(name, func(t *testing.T) {
			logDir := t.TempDir()
			there := filepath.Join(logDir, "t-0")
			if err := os.Mkdir(there, 0o755); err != nil {
				t.Fatal(err)
			}
			id := statefile.UUID{c.id}
			for name, content := range map[string][]byte{
				filepath.Join(there, "partition.metadata"): statefile.AppendPartitionMetadata(nil, statefile.PartitionMetadata{TopicID: id}),
				filepath.Join(logDir, "meta.properties"):   nil,
			} {
				if err := os.WriteFile(name, content, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			out := salvage(t, call{Paths: []string{dir}, Request: Request{For: logDir}}).dir
			m, err := fixture.Parse(filepath.Join(out, "partition.metadata"), statefile.ReadPartitionMetadata)
			if err != nil || m.TopicID != id {
				t.Errorf("%v, %v", m, err)
			}
			epochs, err := fixture.Parse(filepath.Join(out, "leader-epoch-checkpoint"), statefile.ReadLeaderEpochs)
			if err != nil || c.restart && (len(epochs.Entries) != 1 || epochs.Entries[0].Epoch != 0) || !c.restart && len(epochs.Entries) < 2 {
				t.Errorf("%+v, %v", epochs, err)
			}
			for _, s := range source.Segments {
				data, err := os.ReadFile(filepath.Join(out, batchtest.FileName(s.Layout.BaseOffset, ".log")))
				if err != nil {
					t.Fatal(err)
				}
				for b, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
					if err != nil || c.restart && b.PartitionLeaderEpoch != 0 {
						t.Fatalf("%+v, %v", b, err)
					}
				}
			}
		})
	}
}
