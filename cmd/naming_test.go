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
	code := Run(t.Context(), slices.Concat(strings.Fields(args[0]), args[1:], []string{"-f", "json"}), Streams{Out: &out, Err: &notes})
	lacksLog := code == exitFailed && strings.Contains(notes.String(), "without a .log")
	if code != exitOK && code != exitDamage && !lacksLog {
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
	fixture.SkipIfShort(t)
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
		tarOf(t, archive, dir)
		pattern, _ := filepath.Glob(filepath.Join(dir, "*[a-z]-[01]"))
		everything, _ := filepath.Glob(filepath.Join(dir, "[^.]*"))
		some := slices.DeleteFunc(slices.Clone(everything), func(path string) bool { return strings.Contains(path, logdir.MetadataTopic) })
		inside, _ := filepath.Glob(filepath.Join(dir, name, "*"))
		link := filepath.Join(t.TempDir(), "link")
		if err := os.Symlink(dir, link); err != nil {
			t.Fatal(err)
		}
		for _, command := range []string{"sanity-check", "status", "rebuild-index --only-damaged"} {
			want := saidAbout(t, name, dir, command, dir)
			found += len(want)
			for how, got := range map[string][]string{
				"by itself":               saidAbout(t, name, dir, command, filepath.Join(dir, name)),
				"by a pattern":            saidAbout(t, name, dir, append([]string{command}, pattern...)...),
				"by DIR/*":                saidAbout(t, name, dir, append([]string{command}, everything...)...),
				"by some of DIR/*":        saidAbout(t, name, dir, append([]string{command}, some...)...),
				"by all its files":        saidAbout(t, name, dir, append([]string{command}, inside...)...),
				"beside another spelling": saidAbout(t, name, dir, command, filepath.Join(dir, name), filepath.Join(link, names[(seed/4+1)%4])),
				"in an archive":           saidAbout(t, name, archive, command, archive),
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

// Links and spellings change neither the settings of a topic nor the verdict on its log dir.
func TestEverySpellingLeadsToTheLogDir(t *testing.T) {
	const log = "00000000000000000000.log"
	dir, top := fixture.Copy(t, "kafka-4.4.0/closed"), t.TempDir()
	t.Chdir(top)
	if err := errors.Join(os.Symlink(dir, "data"), os.Symlink(filepath.Join(dir, "full-index-0"), "link"),
		os.WriteFile("server.properties", []byte("log.dirs="+dir), 0o644)); err != nil {
		t.Fatal(err)
	}
	const settings = "index.interval.bytes 64 and segment.index.bytes 100 from the topic's config"
	for _, c := range []struct{ in, command, want string }{
		{".", "rebuild-index link", settings},
		{".", "rebuild-index link/" + log, settings},
		{".", "rebuild-index link/00000000000000000000.*", ": 2 are healthy"},
		{".", "rebuild-index link/../full-index-0", settings},
		{".", "rebuild-index data/*", "31 segments"},
		{"link", "rebuild-index .", settings},
		{"link", "rebuild-index " + log, settings},
		{"link", "rebuild-index *", ": 10 are healthy"},
		{".", "status link/..", "20 partitions are healthy"},
		{".", "status link data", "20 partitions are healthy"},
		{".", "status link data/many-0", "no damage found in 2 partitions"},
		{".", "status --config server.properties data/many-0", "no damage found in 1 partition"},
		{".", "status --config server.properties link/" + log, "no damage in what was read"},
		{"data", "status *", "20 partitions are healthy"},
		{"data", "usage *", "20 partition directories"},
		{"data", "groups *", "3 groups"},
	} {
		t.Chdir(filepath.Join(top, c.in))
		var args []string
		for word := range strings.FieldsSeq(c.command) {
			matches, _ := filepath.Glob(word)
			if !strings.Contains(word, "*") {
				matches = []string{word}
			}
			args = append(args, matches...)
		}
		var out bytes.Buffer
		if code := Run(t.Context(), args, Streams{Out: &out, Err: &out}); code != 0 || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), c.want) {
			t.Errorf("in %s, %s: exit %d, want %q:\n%s", c.in, c.command, code, c.want, &out)
		}
	}

	t.Chdir(top)
	indexes := []string{"link/00000000000000000000.index", "data/many-0/00000000000000000000.index"}
	for _, index := range indexes {
		if err := os.WriteFile(index, []byte("no index at all"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, command := range []string{"repair link data/many-0 --apply --keep-in kept", "sanity-check data"} {
		var out bytes.Buffer
		if code := Run(t.Context(), strings.Fields(command), Streams{Out: &out, Err: &out}); code != 0 {
			t.Errorf("%s: exit %d:\n%s", command, code, &out)
		}
	}
}
