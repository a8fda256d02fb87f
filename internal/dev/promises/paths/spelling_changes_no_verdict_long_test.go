//go:build long && unix

package paths

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// harm damages a file of the partition, or the partition's entry in a checkpoint.
func harm(t *testing.T, random *rand.Rand, partition string) {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(partition, "*"))
	path := files[random.IntN(len(files))]
	data, err := os.ReadFile(path)
	switch how := random.IntN(8); {
	case how == 6:
		segments, _ := filepath.Glob(filepath.Join(partition, "0*[gx]")) // logs and indexes
		for _, file := range segments {
			err = errors.Join(err, os.Remove(file))
		}
	case how == 7:
		err = os.WriteFile(filepath.Join(partition, logdir.KindPartitionMetadata.String()), []byte("version: 0\ntopic_id: AAECAwQFBgcICQoLDA0ODw"), 0o644)
	case how == 0:
		err = os.Remove(path)
	case how == 1 || len(data) == 0:
		entry := fmt.Sprintf("0\n1\n%s 0 %d\n", strings.TrimSuffix(filepath.Base(partition), "-0"), random.IntN(9000))
		err = os.WriteFile(filepath.Join(partition, "..", logdir.Checkpoints[random.IntN(4)].String()), []byte(entry), 0o644)
	case how == 2:
		err = os.Truncate(path, random.Int64N(int64(len(data))))
	case how == 3:
		err = os.WriteFile(path, make([]byte, len(data)), 0o644)
	case err == nil:
		data[random.IntN(len(data))] ^= 1 << random.IntN(8)
		err = os.WriteFile(path, data, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// A partition gets the same findings whether it is named by itself, by its log dir, by a
// shell pattern or in an archive.
func TestFindingsDoNotDependOnTheName(t *testing.T) {
	names := []string{"many-0", "compacted-0", "full-index-0", "__consumer_offsets-1", "__consumer_offsets-0"}
	found := 0
	seeds := fixture.Seeds(t, 32)
	for seed := range seeds {
		random := rand.New(rand.NewPCG(seed, 0))
		dir := filepath.Join(t.TempDir(), "data")
		files := append([]string{"__cluster_metadata-0", "meta.properties", "cleaner-offset-checkpoint", ".kafka_cleanshutdown"}[seed%2:3+seed/2%2], names...)
		for _, name := range files {
			if err := errors.Join(os.MkdirAll(dir, 0o755), fixture.CopyTo(filepath.Join(dir, name), "kafka-4.4.0/closed/"+name)); err != nil {
				t.Fatal(err)
			}
		}
		name := names[seed/4%4]
		for range 1 + random.IntN(3) {
			harm(t, random, filepath.Join(dir, name))
		}
		archive := filepath.Join(t.TempDir(), "data.tar")
		filetest.PackLogDir(t, archive, dir)
		pattern, _ := filepath.Glob(filepath.Join(dir, "*[a-z]-[01]"))
		everything, _ := filepath.Glob(filepath.Join(dir, "[^.]*"))
		some := slices.DeleteFunc(slices.Clone(everything), func(path string) bool { return strings.Contains(path, logdir.MetadataTopic) })
		inside, _ := filepath.Glob(filepath.Join(dir, name, "*"))
		link := filepath.Join(t.TempDir(), "link")
		if err := os.Symlink(dir, link); err != nil {
			t.Fatal(err)
		}
		for _, command := range []string{"sanity-check", "status", "rebuild-index --only-damaged"} {
			want := cmdtest.SaidAbout(t, name, dir, command, dir)
			found += len(want)
			for how, got := range map[string][]string{
				"by itself":               cmdtest.SaidAbout(t, name, dir, command, filepath.Join(dir, name)),
				"by a pattern":            cmdtest.SaidAbout(t, name, dir, append([]string{command}, pattern...)...),
				"by DIR/*":                cmdtest.SaidAbout(t, name, dir, append([]string{command}, everything...)...),
				"by some of DIR/*":        cmdtest.SaidAbout(t, name, dir, append([]string{command}, some...)...),
				"by all its files":        cmdtest.SaidAbout(t, name, dir, append([]string{command}, inside...)...),
				"beside another spelling": cmdtest.SaidAbout(t, name, dir, command, filepath.Join(dir, name), filepath.Join(link, names[(seed/4+1)%4])),
				"in an archive":           cmdtest.SaidAbout(t, name, archive, command, archive),
			} {
				if !slices.Equal(got, want) {
					t.Errorf("seed %d, %s of %s %s:\n%v\nby its log dir:\n%v", seed, command, name, how, got, want)
				}
			}
		}
	}
	if found < int(seeds) {
		t.Errorf("only %d findings were compared", found)
	}
}
