//go:build unix

package advice

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

// newDisk formats another directory for the node of the captured log dir.
func newDisk(t *testing.T, id string) string {
	t.Helper()
	dir := t.TempDir()
	filetest.Put(t, filepath.Join(dir, "meta.properties"), []byte("version=1\nnode.id=1\ncluster.id=AAAAAAAAQACAAAAAAAAAAQ\ndirectory.id="+id+"AAAAAAAQACAAAAAAAAAAQ\n"))
	return dir
}

func configFile(t *testing.T, lines ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "server.properties")
	filetest.Put(t, path, []byte(strings.Join(lines, "\n")))
	return path
}

// Kafka 4.4.0 ignores partitions in a metadata.log.dir of its own.
func TestPartitionsAreNeverRestoredIntoMetadataLogDir(t *testing.T) {
	backup, metadata, data := fixture.Copy(t, "kafka-4.4.0/closed"), newDisk(t, "M"), newDisk(t, "D")
	if err := os.Rename(filepath.Join(backup, "__cluster_metadata-0"), filepath.Join(metadata, "__cluster_metadata-0")); err != nil {
		t.Fatal(err)
	}
	filetest.Put(t, filepath.Join(data, "replication-offset-checkpoint"), []byte("0\n0\n"))
	config := configFile(t, "process.roles=broker,controller", "node.id=1", "log.dirs="+data, "metadata.log.dir="+metadata)
	cmdtest.MustDo(t, "kafsck repair --config "+config+" --from "+backup+" --fill "+metadata+" --fill "+data+" --apply --keep-in "+filepath.Join(t.TempDir(), "kept"))
	cmdtest.MustDo(t, "kafsck compare "+filepath.Join(backup, "many-0")+" "+filepath.Join(data, "many-0"))
	if entries, err := os.ReadDir(metadata); err != nil || len(entries) != 2 {
		t.Errorf("metadata.log.dir has %v (%v)", entries, err)
	}
}

func TestRepairOfACopyLeavesTheOriginal(t *testing.T) {
	const index, stopped = "many-0/00000000000000000000.index", ".kafka_cleanshutdown"
	original := fixture.Copy(t, "kafka-4.4.0/closed")
	filetest.Put(t, filepath.Join(original, index), []byte("corrupt"))
	fixture.RequireUnchanged(t, original)
	config := configFile(t, "log.dirs="+original)
	for _, names := range [][]string{{"many-0"}, {"many-0", "meta.properties", stopped}, {"many-0", "meta.properties", stopped, "__cluster_metadata-0"}} {
		dir := t.TempDir()
		for _, name := range names {
			if err := fixture.CopyTo(filepath.Join(dir, name), "kafka-4.4.0/closed/"+name); err != nil {
				t.Fatal(err)
			}
		}
		filetest.Put(t, filepath.Join(dir, index), []byte("corrupt"))
		cmdtest.MustDo(t, "kafsck repair --topic many --config "+config+" "+dir+" --apply --keep-in "+filepath.Join(t.TempDir(), "kept"))
		cmdtest.MustDo(t, "kafsck sanity-check "+filepath.Join(dir, index))
	}
}

func TestANamedPartitionMeetsItsDuplicateButNotItself(t *testing.T) {
	dir, second := fixture.Copy(t, "kafka-4.4.0/closed"), newDisk(t, "D")
	config := configFile(t, "log.dirs="+dir+","+second)
	t.Chdir(dir)
	if v := cmdtest.VerdictOn(t, "--config", config, "many-0", second); v.Start != "yes" {
		t.Errorf("the only copy: %+v", v)
	}
	if err := os.CopyFS(filepath.Join(second, "many-0"), os.DirFS("many-0")); err != nil {
		t.Fatal(err)
	}
	if v := cmdtest.VerdictOn(t, "--config", config, "many-0"); v.Start != "no" || v.Command != "" {
		t.Errorf("a copy that wasn't read: %+v", v)
	}
}

func TestARenamedPartitionIsReadIfItIsNamed(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed")
	renamed := filepath.Join(dir, "many.bak")
	if err := os.Rename(filepath.Join(dir, "many-0"), renamed); err != nil {
		t.Fatal(err)
	}
	filetest.Put(t, filepath.Join(renamed, "00000000000000000000.index"), []byte("corrupt"))
	everything, _ := filepath.Glob(filepath.Join(dir, "*"))
	for _, paths := range [][]string{everything, {dir, renamed}} {
		if said := cmdtest.SaidAbout(t, "index-size", dir, append([]string{"sanity-check"}, paths...)...); len(said) != 1 {
			t.Errorf("%v: %v", paths, said)
		}
		if got, want := cmdtest.VerdictOn(t, paths...), cmdtest.VerdictOn(t, dir); got.Problems != want.Problems {
			t.Errorf("%v: %+v, by its log dir %+v", paths, got, want)
		}
	}
}

func TestSplittingACompactedLogShowsNoLoss(t *testing.T) {
	out := filepath.Join(t.TempDir(), "out")
	cmdtest.MustDo(t, "kafsck salvage --segment-bytes 1 "+fixture.Copy(t, "kafka-4.4.0/closed/compacted-0")+" --out-dir "+out)
	cmdtest.MustDo(t, "kafsck status "+out)
}
