// Package failure keeps the files of a failed test, so that a failure that no seed repeats can still be examined.
//
// Each failed test gets a new directory kafsck-failed-NAME-*, below $KAFSCK_FAILURES or else in the system's temporary
// directory. Its file test.txt names the test, its arguments and seeds, and the origin of every other file.
// Nothing is written for a test that passes.
package failure

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
)

// root is read before fixture.Run moves the temporary directory into memory.
var root = cmp.Or(os.Getenv("KAFSCK_FAILURES"), os.TempDir())

// Keep keeps files and directories if the test has failed when it ends. A directory becomes a tar.gz, which has
// the owners and times of its files, and which kafsck can read. A path that doesn't exist by then is left out.
//
// Cleanups run in reverse order. So call Keep after you have created a temporary directory, and before you register
// the cleanup that stops the program which writes there.
func Keep(tb testing.TB, paths ...string) {
	r := recordOf(tb)
	tb.Cleanup(func() {
		if !tb.Failed() {
			return
		}
		if err := r.keep(tb, paths); err != nil {
			tb.Log("not all files were kept:", err)
		}
	})
}

// Seed notes the seed of a test's input, to be stored and printed with the files that Keep keeps.
func Seed(tb testing.TB, seed uint64) {
	r := recordOf(tb)
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.seeds = append(r.seeds, seed)
}

// record is what one test has asked for.
type record struct {
	mutex sync.Mutex
	seeds []uint64
	dir   string          // empty until the first path is kept
	kept  map[string]bool // a broker that is started several times names its log dir each time
}

// records has the record of each running test, by its name.
var records sync.Map

func recordOf(tb testing.TB) *record {
	r, isKnown := records.LoadOrStore(tb.Name(), &record{kept: map[string]bool{}})
	if !isKnown {
		tb.Cleanup(func() { records.Delete(tb.Name()) })
	}
	return r.(*record)
}

func (r *record) keep(tb testing.TB, paths []string) error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.dir == "" {
		if err := r.begin(tb); err != nil {
			return err
		}
	}
	var errs []error
	for _, path := range paths {
		errs = append(errs, r.add(path))
	}
	return errors.Join(errs...)
}

// unusualCharacters can't be in a file's name on every system, or in an upload to GitHub.
var unusualCharacters = regexp.MustCompile(`[^\w.-]+`)

// begin creates the test's directory, and says where it is.
func (r *record) begin(tb testing.TB) error {
	const longestName = 100
	name := unusualCharacters.ReplaceAllString(tb.Name(), "_")
	if err := os.MkdirAll(root, 0o755); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(root, "kafsck-failed-"+name[:min(len(name), longestName)]+"-")
	if err != nil {
		return err
	}
	r.dir = dir
	tb.Log("the files of this failure are in", dir)
	lines := []string{"test: " + tb.Name(), "command: " + strings.Join(os.Args, " ")}
	for _, variable := range os.Environ() {
		if strings.HasPrefix(variable, "KAFSCK_") {
			lines = append(lines, "variable: "+variable)
		}
	}
	for _, seed := range r.seeds {
		tb.Log("seed:", seed)
		lines = append(lines, fmt.Sprint("seed: ", seed))
	}
	// In CI, root may run the test, and another user uploads the files.
	return errors.Join(os.Chmod(dir, 0o755), r.describe(lines...))
}

// add copies a file, or archives a directory.
func (r *record) add(path string) error {
	info, err := os.Stat(path)
	if r.kept[path] || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	r.kept[path] = true
	name := fmt.Sprintf("%02d-%s", len(r.kept), unusualCharacters.ReplaceAllString(filepath.Base(path), "_"))
	write := copyFile
	if info.IsDir() {
		name += ".tar.gz"
		write = archive
	}
	file, err := os.Create(filepath.Join(r.dir, name))
	if err != nil {
		return err
	}
	return errors.Join(write(file, path), file.Close(), r.describe(name+": "+path))
}

// describe adds lines to test.txt.
func (r *record) describe(lines ...string) error {
	file, err := os.OpenFile(filepath.Join(r.dir, "test.txt"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	_, err = file.WriteString(strings.Join(lines, "\n") + "\n")
	return errors.Join(err, file.Close())
}
