package remote_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/outage/facts/remote"
)

func TestWhichOfTwoDigestsOfABrokerIsUsed(t *testing.T) {
	at := func(epoch int32, offset int64) *inventory.Broker {
		return &inventory.Broker{Node: 2, MetadataEpoch: epoch, MetadataOffset: offset}
	}
	otherContent := at(1, 10)
	otherContent.Unusable = []string{"t-0"}
	for name, c := range map[string]struct {
		a, b *inventory.Broker
		want string // the offset of the metadata in the digest that is used, and the number of notes
	}{
		"they are equal":            {at(1, 10), at(1, 10), "10, 0"},
		"one has a later offset":    {at(1, 10), at(1, 20), "20, 1"},
		"one has a later epoch":     {at(2, 10), at(1, 20), "10, 1"},
		"nothing shows their order": {at(1, 10), otherContent, "error"},
		"each may be of one disk":   {at(1, 10), at(-1, -1), "error"},
	} {
		s := storetest.Open(t, drawn.New(t, "a").Dirs...)
		a, b := digestFile(t, c.a), digestFile(t, c.b)
		for _, paths := range [][]string{{a, b}, {b, a}} {
			got, notes := "error", 0
			if brokers, err := remote.Load(s, paths, func(string, ...any) { notes++ }); err == nil {
				got = fmt.Sprintf("%d, %d", brokers[0].MetadataOffset, notes)
			}
			if got != c.want {
				t.Errorf("%s: got %q, want %q", name, got, c.want)
			}
		}
	}
}

// digestFile writes a digest that has only an inventory, and returns its path.
func digestFile(t *testing.T, b *inventory.Broker) string {
	var content bytes.Buffer
	if err := digest.Write(&content, &digest.Header{BrokerID: b.Node, Stopped: true, Inventory: b}, nil); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "digest.kfd")
	if err := os.WriteFile(path, content.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}
