//go:build kafka

package histories

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/finding"
)

// reported is a JSON line of sanity-check.
type reported struct {
	Type, Severity, File, Message string
	Code                          finding.Code
}

// concerns reports whether the finding is about the partition with this name, or about the directory around it.
func (r reported) concerns(partition string) bool {
	for _, path := range []string{r.File, filepath.Dir(r.File)} {
		if name := filepath.Base(path); strings.HasSuffix(name, "-0") {
			return name == partition
		}
	}
	return true
}

// isAboutContent reports whether the finding is about the batches or entries of its file.
func (r reported) isAboutContent() bool {
	area := r.Code.Area()
	return r.Code != finding.RecordsMissing && (area == finding.AreaLog || area == finding.AreaIndex)
}

// findingsIn returns what sanity-check reports for a path.
func findingsIn(t *testing.T, path string) (all []reported) {
	t.Helper()
	var out, problems bytes.Buffer
	exit := cmd.Run(t.Context(), []string{"sanity-check", "--format", "json", path}, cmd.Streams{Out: &out, Err: &problems})
	for line := range bytes.Lines(out.Bytes()) {
		var r reported
		must(t, json.Unmarshal(line, &r))
		if r.Type == "finding" {
			all = append(all, r)
		}
	}
	isAboveNote := func(r reported) bool { return r.Severity != finding.Info.String() }
	if exit != 0 && !slices.ContainsFunc(all, isAboveNote) {
		t.Fatalf("sanity-check %s exits with %d, but reports no fault: %s", path, exit, &problems)
	}
	return all
}

func (r reported) isError() bool { return r.Severity == finding.Error.String() }

// errorsIn returns only the errors.
func errorsIn(t *testing.T, path string) []reported {
	t.Helper()
	return slices.DeleteFunc(findingsIn(t, path), func(r reported) bool { return !r.isError() })
}

// errorsInFuture is errorsIn with a clock that shows the year 2096.
func errorsInFuture(t *testing.T, path string) (all []reported) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2096, time.January, 1, 0, 0, 0, 0, time.UTC)))
		all = errorsIn(t, path)
	})
	return all
}

// exitCodes runs a command once for each path.
func exitCodes(t *testing.T, command string, paths ...string) (exits []int) {
	for _, path := range paths {
		args := append(strings.Fields(command), path)
		exits = append(exits, cmd.Run(t.Context(), args, cmd.Streams{Out: io.Discard, Err: io.Discard}))
	}
	return exits
}

// copyInto copies a partition into a folder, and returns the copy.
func copyInto(t *testing.T, folder, partition string) string {
	copied := filepath.Join(folder, filepath.Base(partition))
	must(t, os.CopyFS(copied, os.DirFS(partition)))
	return copied
}

// archiveOf packs the content of a directory, and returns the archive.
func archiveOf(t *testing.T, dir string) string {
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	must(t, archive.AddFS(os.DirFS(dir)))
	must(t, archive.Close())
	file := filepath.Join(t.TempDir(), "fixtures.zip")
	must(t, os.WriteFile(file, packed.Bytes(), 0o644))
	return file
}

// removeAllBut removes the other files in the directory of a file.
func removeAllBut(t *testing.T, file string) {
	others := slices.DeleteFunc(glob(t, filepath.Dir(file), "*"), func(f string) bool { return f == file })
	for _, other := range others {
		must(t, os.Remove(other))
	}
}

func glob(t *testing.T, dir, pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(dir, pattern))
	must(t, err)
	return paths
}

func read(t *testing.T, file string) []byte {
	content, err := os.ReadFile(file)
	must(t, err)
	return content
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
