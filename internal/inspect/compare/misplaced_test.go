package compare

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// misplaced searches log dirs with memory for so many fingerprints.
func misplaced(t *testing.T, most int, dirs ...string) []*Shared {
	t.Helper()
	failed := func(err error) { t.Error(err) }
	from := storetest.Open(t, dirs...)
	s, err := newSweep(from, openSets(t.Context(), from, failed), failed, func(f finding.Finding) { t.Error(f.Message) })
	if err != nil {
		t.Fatal(err)
	}
	s.most = most
	list, err := s.run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return list
}

// For any amount of memory and any order of times, the same batches are found.
// Batches that one topic has twice, or that only look alike, are not.
func TestMisplaced(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	root := t.TempDir()
	write := func(name string, batches [][]byte) {
		t.Helper()
		dir, log := filepath.Join(root, name), []byte(nil)
		for i, b := range batches {
			log = append(binary.BigEndian.AppendUint64(log, uint64(i)), b[8:]...)
		}
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "00000000000000000000.log"), log, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	topics := map[string][][]byte{}
	for _, name := range []string{"a-0", "a-1", "b-0", "c-0"} {
		for i := range 600 {
			topics[name] = append(topics[name], batchtest.NewBatch(0, 1_700_000_000_000+int64(i)*10+r.Int64N(5000), batchtest.KV(name, fmt.Sprint(i))).Encode())
		}
	}
	marker := batchtest.ControlBatch(0, 1_700_000_000_000, batchtest.KV("\x00\x00\x00\x01", "\x00\x00\x00\x00\x00\x00")).Encode()
	for _, name := range []string{"a-1", "b-0", "c-0"} {
		topics[name][5] = marker
	}
	topics["a-1"][7] = topics["a-0"][9] // the same topic
	want := map[string]int64{"a-0 b-0 100 60": 2, "b-0 c-0 599 0": 1}
	topics["b-0"][60], topics["b-0"][300] = topics["a-0"][100], topics["a-0"][301]
	// Kafka Streams does that on purpose. It must not hide that two other topics share one of these batches.
	write("a-store-changelog-0", topics["a-0"][100:103])
	write("0-join-repartition-0", topics["a-0"][301:302])
	write("copied-0", topics["c-0"]) // on purpose
	topics["c-0"][0] = topics["b-0"][599]
	for name, batches := range topics {
		write(name, batches)
	}
	for _, most := range []int{fingerprintsAtOnce, 1000, 50} {
		got := map[string]int64{}
		for _, s := range misplaced(t, most, root) {
			got[fmt.Sprint(s.Sides[0].Partition, " ", s.Sides[1].Partition, " ", s.Sides[0].First, " ", s.Sides[1].First)] = s.Batches
			if s.Sides[0].Batches != 600 {
				t.Errorf("%+v", s)
			}
		}
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("with %d fingerprints: %v, want %v", most, got, want)
		}
	}
}
