package finding

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAFindingKnowsItsPartitionFromInside(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "__cluster_metadata-0")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	for _, path := range []string{filepath.Join(dir, "0.log"), "0.log", "./0.log", "../__cluster_metadata-0//0.log"} {
		f := At(LogGarbage, path)
		if got := f.EffectOnReaders(); f.DirName != "__cluster_metadata-0" || got != "the cluster's metadata is at risk" {
			t.Errorf("%s is in %q, and has the effect %q", path, f.DirName, got)
		}
	}
	var stored Finding
	if stored.SetStoredFile("0.log"); !stored.Readers().AreConsumers() {
		t.Errorf("a file of a bundle is in %q", stored.DirName)
	}
}

func TestEveryConsequenceNamesTheReadersOfItsLog(t *testing.T) {
	for _, e := range Explanations() {
		for partition, wrongWords := range map[string][]string{"orders-0": {"{"}, "__consumer_offsets-0": {"{", "consumers"}} {
			local := At(e.Code, filepath.Join(partition, "0.log"))
			remote := local
			RestateAsRemote(&remote)
			said := strings.ReplaceAll(local.Broker+"; "+remote.Broker, "read_committed consumers", "")
			for _, word := range wrongWords {
				if strings.Contains(said, word) {
					t.Errorf("%s in %s: %s", e.Code, partition, said)
				}
			}
		}
	}
}
