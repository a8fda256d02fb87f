package paths

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

// garbageOnce matches the entry of log-garbage, or the headline of its block if that has only one place.
var garbageOnce = regexp.MustCompile(`(?m)^error (log-garbage: [^(\n]*|.*  log-garbage)$`)

// fixturesTree makes sound partitions and log dirs in random places below top, and returns
// all directories.
func fixturesTree(t *testing.T, random *rand.Rand, top string) []string {
	t.Helper()
	dirs := []string{top}
	for i := range 1 + random.IntN(6) {
		parent := dirs[random.IntN(len(dirs))]
		dir := filepath.Join(parent, []string{"more", fmt.Sprint("case-", i), strings.Repeat("deep/", 13)}[random.IntN(3)])
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		dirs = append(dirs, dir)
	}
	partition := filepath.Join(dirs[random.IntN(2)], "eight-0")
	err := fixture.CopyTo(partition, "kafka-4.4.0/closed/eight-0")
	if random.IntN(3) == 0 {
		err = errors.Join(err, os.WriteFile(filepath.Join(partition, "..", "cleaner-offset-checkpoint"), []byte("0\n0\n"), 0o644))
	}
	if err != nil {
		t.Fatal(err)
	}
	return append(dirs, partition)
}

// Wherever a damaged segment or an archive is below a PATH, the verdict isn't "healthy".
func TestNothingBelowAPathIsPassedOver(t *testing.T) {
	names := []string{"00000000000000009000.log", "00000000000000009000 (1).log", "00000000000000009000.log.gz", "case.tar.gz", "case.zip"}
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 0))
		top := filepath.Join(t.TempDir(), "fixtures")
		dirs := fixturesTree(t, random, top)
		file := filepath.Join(dirs[random.IntN(len(dirs))], names[seed%5])
		if err := os.WriteFile(file, bytes.Repeat([]byte("no batch "), 20), 0o644); err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		code := cmd.Run(t.Context(), []string{"sanity-check", "--quiet", "--fail-on", "warning", top}, cmd.Streams{Out: &out, Err: &out})
		if code == 0 || !regexp.MustCompile(regexp.QuoteMeta(file)+"(,|\n|  )").MatchString(out.String()) || strings.Contains(out.String(), "healthy") {
			t.Errorf("seed %d, %s: exit %d:\n%s", seed, file, code, &out)
		}
		if seed%5 == 0 && len(garbageOnce.FindAllString(out.String(), -1)) != 1 {
			t.Errorf("seed %d: %s isn't checked once:\n%s", seed, file, &out)
		}
	}
}

func TestOtherCommandsNameWhatTheyLeaveOut(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(fixture.CopyTo("fixtures/eight-0", "kafka-4.4.0/closed/eight-0"), os.Mkdir("fixtures/bad", 0o755),
		os.WriteFile("fixtures/00000000000000000000.log", nil, 0o644), os.WriteFile("fixtures/bad/case.tgz", nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"status", "recovery", "transactions"} {
		var out, notes bytes.Buffer
		cmd.Run(t.Context(), []string{command, "fixtures"}, cmd.Streams{Out: &out, Err: &notes})
		if !strings.Contains(notes.String(), "weren't checked: 00000000000000000000.log") || !strings.Contains(notes.String(), "case.tgz") {
			t.Errorf("%s: %s", command, &notes)
		}
	}
}

// Loose segments around a log dir change nothing in what is said about its broker.
func TestALooseFolderIsNoPartitionOfABroker(t *testing.T) {
	for _, folder := range []string{".", "loose", "broker", "broker/loose"} {
		t.Chdir(t.TempDir())
		if err := errors.Join(fixture.CopyTo("top/broker/data/eight-0", "kafka-4.4.0/closed/eight-0"), os.MkdirAll("top/"+folder, 0o755)); err != nil {
			t.Fatal(err)
		}
		ask := func(command string) (out, notes string) {
			var stdout, stderr bytes.Buffer
			cmd.Run(t.Context(), []string{command, "top"}, cmd.Streams{Out: &stdout, Err: &stderr})
			out, _, _ = strings.Cut(stdout.String(), "The disk that holds") // its free space changes
			return out, stderr.String()
		}
		want := map[string]string{}
		for _, command := range []string{"recovery", "usage"} {
			want[command], _ = ask(command)
		}
		filetest.Put(t, filepath.Join("top", folder, "00000000000000009000.log"), []byte("no batch"))
		for command := range want {
			if got, notes := ask(command); got != want[command] || !strings.Contains(notes, "00000000000000009000.log") {
				t.Errorf("%s with a segment in %s:\n%s%s\nwithout:\n%s", command, folder, notes, got, want[command])
			}
		}
	}
}

// A real archive is checked once, whatever its name, and whether it is named or not.
func TestAZipFileIsChecked(t *testing.T) {
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	damaged := fstest.MapFS{"t-0/00000000000000009000.log": {Data: bytes.Repeat([]byte("no batch "), 20)}}
	if err := errors.Join(w.AddFS(damaged), w.Close()); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"case.zip", "more/CASE.ZIP", "more/download", "eight-0/old.zip"} {
		t.Chdir(t.TempDir())
		if err := errors.Join(fixture.CopyTo("top/eight-0", "kafka-4.4.0/closed/eight-0"), os.Mkdir("top/more", 0o755)); err != nil {
			t.Fatal(err)
		}
		file := filepath.Join("top", name)
		filetest.Put(t, file, packed.Bytes())
		for _, paths := range [][]string{{"top"}, {"top", file}} {
			var out bytes.Buffer
			cmd.Run(t.Context(), append([]string{"sanity-check"}, paths...), cmd.Streams{Out: &out, Err: &out})
			if strings.Contains(out.String(), "file-unread") || !garbageOnce.MatchString(out.String()) {
				t.Errorf("%v:\n%s", paths, &out)
			}
		}
	}
}
