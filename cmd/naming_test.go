//go:build unix

package cmd

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/logdir"
)

// saidAbout runs a command, and returns its JSON objects of some types that mention the
// partition, with the path of the log dir taken out.
func saidAbout(t *testing.T, partition, logDir string, args ...string) []string {
	t.Helper()
	var out, notes bytes.Buffer
	if code := Run(t.Context(), append(args, "-f", "json"), Streams{Out: &out, Err: &notes}); code != 0 && code != 3 {
		t.Fatalf("%v: exit %d: %s", args, code, &notes)
	}
	var said []string
	for line := range strings.Lines(strings.ReplaceAll(out.String(), logDir, "DIR")) {
		var o struct{ Type, Code, Severity, Partition string }
		if err := json.Unmarshal([]byte(line), &o); err != nil {
			t.Fatal(line, err)
		}
		switch {
		case o.Type == "finding" && strings.Contains(line, partition):
			said = append(said, line)
		case o.Code != "" && o.Partition == partition: // its command depends on the path
			said = append(said, o.Type+" "+o.Severity+" "+o.Code)
		}
	}
	slices.Sort(said)
	return said
}

// harm damages a file of the partition, or the partition's entry in a checkpoint.
func harm(t *testing.T, random *rand.Rand, partition string) {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(partition, "*"))
	path := files[random.IntN(len(files))]
	data, err := os.ReadFile(path)
	switch how := random.IntN(6); {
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
	names := []string{"many-0", "compacted-0", "full-index-0"}
	found := 0
	for seed := range uint64(24) {
		random := rand.New(rand.NewPCG(seed, 0))
		dir := filepath.Join(t.TempDir(), "data")
		files := append([]string{"__cluster_metadata-0", "meta.properties", "cleaner-offset-checkpoint", ".kafka_cleanshutdown"}[seed%2:3+seed/2%2], names...)
		for _, name := range files {
			if err := errors.Join(os.MkdirAll(dir, 0o755), fixture.CopyTo(filepath.Join(dir, name), "kafka-4.4.0/closed/"+name)); err != nil {
				t.Fatal(err)
			}
		}
		name := names[seed%3]
		for range 1 + random.IntN(3) {
			harm(t, random, filepath.Join(dir, name))
		}
		archive := filepath.Join(t.TempDir(), "data.tar")
		tarOf(t, archive, dir)
		pattern, _ := filepath.Glob(filepath.Join(dir, "[a-z]*-0"))
		for _, command := range []string{"sanity-check", "status"} {
			want := saidAbout(t, name, dir, command, dir)
			found += len(want)
			for how, got := range map[string][]string{
				"by itself":     saidAbout(t, name, dir, command, filepath.Join(dir, name)),
				"by a pattern":  saidAbout(t, name, dir, append([]string{command}, pattern...)...),
				"in an archive": saidAbout(t, name, archive, command, archive),
			} {
				if !slices.Equal(got, want) {
					t.Errorf("seed %d, %s of %s %s:\n%v\nby its log dir:\n%v", seed, command, name, how, got, want)
				}
			}
		}
	}
	if found < 30 {
		t.Errorf("only %d findings were compared", found)
	}
}

// tarOf packs a log dir without the preallocated indexes of its metadata log.
func tarOf(t *testing.T, archive, dir string) {
	t.Helper()
	indexes, _ := filepath.Glob(filepath.Join(dir, "__cluster_metadata-0", "*index"))
	for _, index := range indexes {
		if err := os.Truncate(index, 0); err != nil {
			t.Fatal(err)
		}
	}
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	if err := errors.Join(w.AddFS(os.DirFS(dir)), w.Close(), os.WriteFile(archive, packed.Bytes(), 0o644)); err != nil {
		t.Fatal(err)
	}
}
