//go:build unix

package paths

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// packers write the working directory to stdout. Those that this machine lacks are skipped.
var packers = []string{
	"tar -cf - .", "tar -cf - --format=v7 data", "tar -cf - --sparse --format=pax data", "tar -cf - --sparse --label=backup data",
	"tar -cf - --incremental data", "tar -cf - data data", "tar -cf - data | gzip -1", "tar -cf - data | bzip2 -1", "tar -cf - data | xz -0",
	"tar -cf - data | zstd", "tar -cf - data | zstd --long=31", "tar -cf - data | pzstd -q", "zip -qr - data", "zip -qr -Z bzip2 - data",
}

// An archive in the place of a directory gives the same output, fingerprints included.
// Its name doesn't show what it is.
func TestAnArchiveIsADirectory(t *testing.T) {
	answers := func(t *testing.T) (all []string) {
		for _, line := range []string{"sanity-check -f json", "sanity-check -f sarif", "dump -f json", "index -f json", "transactions -f json"} {
			var out bytes.Buffer
			code := cmd.Run(t.Context(), append(strings.Fields(line), "copy"), cmd.Streams{Out: &out, Err: &out})
			all = append(all, out.String(), text.Int(code))
		}
		return all
	}
	for _, packer := range packers {
		seed := slices.Index(packers, packer)
		t.Run(packer, func(t *testing.T) {
			dir := t.TempDir()
			for _, name := range []string{"meta.properties", "eight-0", "txn-0"} {
				if err := fixture.CopyTo(filepath.Join(dir, "copy", "data", name), "kafka-4.4.0/closed/"+name); err != nil {
					t.Fatal(err)
				}
			}
			t.Chdir(dir)
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			files, _ := filepath.Glob("copy/data/*/0*")
			for _, name := range files {
				if data, _ := os.ReadFile(name); len(data) > 0 && (strings.HasSuffix(name, ".log") || random.IntN(3) == 0) {
					data[random.IntN(len(data))] ^= 0x55
					if err := errors.Join(os.WriteFile(name, data, 0o600), os.Truncate(name, int64(len(data)+random.IntN(2)*24_000))); err != nil {
						t.Fatal(err)
					}
				}
			}
			archive, err := exec.CommandContext(t.Context(), "sh", "-c", "cd copy && "+packer).Output()
			if err != nil {
				t.Skip(err)
			}
			want := answers(t)
			if !strings.Contains(want[2], "partialFingerprints") {
				t.Fatalf("no finding: %s", want[0])
			}
			if err := errors.Join(os.RemoveAll("copy"), os.WriteFile("copy", archive, 0o600)); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, answers(t)); diff != "" {
				t.Errorf("-directory +archive:\n%s", diff)
			}
		})
	}
}
