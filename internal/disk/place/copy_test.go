//go:build unix

package place_test

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/disk/place"
)

// copyOfPartition fills t-0 with every kind of node, and describes a copy of it.
func (e *edited) copyOfPartition(t *testing.T, to string, link bool) place.Copy {
	from := e.changeDir("t-0")
	write(t, filepath.Join(from, "0.index"), "entries"+strings.Repeat("\x00", 1<<20))
	write(t, filepath.Join(from, "empty"), "")
	write(t, filepath.Join(from, "read-only", "file"), "kept")
	must(t, errors.Join(
		os.Symlink("0.log", filepath.Join(from, "link")),
		os.Chmod(filepath.Join(from, "0.log"), 0o640),
		os.Chtimes(filepath.Join(from, "0.log"), time.Time{}, time.Unix(1_700_000_000, 0)),
		os.Chmod(filepath.Join(from, "read-only"), 0o555),
	))
	t.Cleanup(func() { must(t, errors.Join(e.RemoveAll(from), e.RemoveAll(to))) })
	tree, err := place.Scan(from)
	must(t, err)
	c := place.Copy{Path: to, Tree: tree, Sources: map[string]place.Source{}}
	for _, n := range tree {
		c.Sources[n.Name] = place.Source{Path: n.In(from), Link: link}
	}
	return c
}

func sameFile(t *testing.T, a, b string) bool {
	first, err := os.Stat(a)
	must(t, err)
	second, err := os.Stat(b)
	must(t, err)
	return os.SameFile(first, second)
}

// Retention reads the modification time of a log, so a copy must keep it, like its owner and mode.
func TestCopyEqualsItsSource(t *testing.T) {
	for _, c := range []struct {
		name       string
		link       bool
		fails      string
		wantLinked bool
	}{
		{name: "copied"},
		{name: "linked", link: true, wantLinked: true},
		{name: "copied where links fail", link: true, fails: "link"},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := newEdited(t)
			e.fails = c.fails
			wanted := e.copyOfPartition(t, e.changeDir("t-1"), c.link)
			var reported int64
			must(t, e.Make(t.Context(), wanted, func(bytes int64) { reported += bytes }))

			got, err := place.Scan(wanted.Path)
			must(t, err)
			if !reflect.DeepEqual(got, wanted.Tree) {
				t.Errorf("the copy is %+v, want %+v", got, wanted.Tree)
			}
			for _, name := range []string{"0.log", "0.index", "empty", "read-only/file"} {
				if contentOf(t, e.changeDir("t-1/"+name)) != contentOf(t, e.changeDir("t-0/"+name)) {
					t.Errorf("%s differs", name)
				}
			}
			if linked := sameFile(t, e.changeDir("t-0/0.log"), e.changeDir("t-1/0.log")); linked != c.wantLinked {
				t.Errorf("the log is a hard link: %t", linked)
			}
			if reported != wanted.Tree.Size() {
				t.Errorf("progress reported %d of %d bytes", reported, wanted.Tree.Size())
			}
		})
	}
}

// A private copy may be on a file system that stores no owners, modes or times, so none is set.
func TestPrivateCopyBelongsToItsUser(t *testing.T) {
	e := newEdited(t)
	c := e.copyOfPartition(t, filepath.Join(e.keep, "t-0"), false)
	c.Private = true
	must(t, e.Make(t.Context(), c, func(int64) {}))
	for name, want := range map[string]fs.FileMode{".": 0o700, "read-only": 0o700, "0.log": 0o600} {
		if got := nodeAt(t, filepath.Join(c.Path, name)).Mode.Perm(); got != want {
			t.Errorf("%s has the mode %v, want %v", name, got, want)
		}
	}
	if nodeAt(t, filepath.Join(c.Path, "0.log")).Modified == nodeAt(t, e.changeDir("t-0/0.log")).Modified {
		t.Error("the time of the copy was set")
	}
}

// A link shares its access with its source. For a broker, the source gets the wanted access first.
// For a private copy it must not change.
func TestAccessOfALinkedCopy(t *testing.T) {
	for private, want := range map[bool]fs.FileMode{false: 0o604, true: 0o640} {
		e := newEdited(t)
		source := e.changeDir("t-0/0.log")
		must(t, os.Chmod(source, 0o640))
		node := nodeAt(t, source)
		node.Mode = 0o604
		c := place.Copy{Path: e.changeDir("t-0/1.log"), Tree: place.Tree{node}, Private: private}
		c.Sources = map[string]place.Source{".": {Path: source, Link: true}}
		must(t, e.Make(t.Context(), c, func(int64) {}))
		if got := nodeAt(t, c.Path).Mode; got != want || !sameFile(t, source, c.Path) {
			t.Errorf("private: %t: the link has the mode %v, want %v", private, got, want)
		}
	}
}

func TestBeforeLastComesBeforeTheLastNode(t *testing.T) {
	e := newEdited(t)
	c := e.copyOfPartition(t, e.changeDir("t-1"), false)
	stop := errors.New("stop")
	c.BeforeLast = func() error { return stop }
	if err := e.Make(t.Context(), c, func(int64) {}); !errors.Is(err, stop) {
		t.Fatalf("Make returned %v", err)
	}
	if got, err := place.Scan(c.Path); err != nil || len(got) != len(c.Tree)-1 {
		t.Errorf("%d of %d nodes were made: %v", len(got), len(c.Tree), err)
	}
}

func TestCopyOfAPartOfAFile(t *testing.T) {
	e := newEdited(t)
	log := e.changeDir("t-0/0.log")
	for _, c := range []struct {
		name   string
		source place.Source
		size   int64
		want   string
		err    error
	}{
		{"its first bytes", place.Source{Path: log}, 3, "rec", nil},
		{"new content", place.Source{Data: []byte("new")}, 3, "new", nil},
		{"a source that has become shorter", place.Source{Path: log}, 8, "", io.EOF},
	} {
		node := nodeAt(t, log)
		node.Size = c.size
		to := e.changeDir("t-0/" + c.name)
		err := e.Make(t.Context(), place.Copy{Path: to, Tree: place.Tree{node}, Sources: map[string]place.Source{".": c.source}}, func(int64) {})
		if !errors.Is(err, c.err) || contentOf(t, to) != c.want {
			t.Errorf("%s: got %q and %v", c.name, contentOf(t, to), err)
		}
	}
}

func TestCopyStopsInsideAFileWhenInterrupted(t *testing.T) {
	e := newEdited(t)
	c := e.copyOfPartition(t, e.changeDir("t-1"), false)
	ctx, interrupt := context.WithCancel(t.Context())
	calls := 0
	err := e.Make(ctx, c, func(int64) {
		calls++
		interrupt()
	})
	if !errors.Is(err, context.Canceled) || calls != 1 {
		t.Errorf("Make returned %v after %d parts", err, calls)
	}
}

func TestCopyReportsEveryFailure(t *testing.T) {
	whole := newEdited(t)
	must(t, whole.Make(t.Context(), whole.copyOfPartition(t, whole.changeDir("t-1"), false), func(int64) {}))
	for _, operation := range slices.Compact(slices.Sorted(slices.Values(whole.operations))) {
		e := newEdited(t)
		c := e.copyOfPartition(t, e.changeDir("t-1"), false)
		e.fails = operation
		if err := e.Make(t.Context(), c, func(int64) {}); !errors.Is(err, syscall.EIO) {
			t.Errorf("%q failed, and Make returned %v", operation, err)
		}
		e.fails = ""
	}
}

func TestScan(t *testing.T) {
	top := filepath.Join(t.TempDir(), "t-0")
	tree, err := place.Scan(top)
	if len(tree) != 0 || err != nil || tree.IsDir() {
		t.Fatalf("a path that doesn't exist gives %v and %v", tree, err)
	}
	write(t, filepath.Join(top, "closed", "file"), "secret")
	write(t, filepath.Join(top, "log"), "records")
	must(t, os.Symlink("nowhere", filepath.Join(top, "link")))
	must(t, os.Chmod(filepath.Join(top, "closed"), 0))
	defer os.Chmod(filepath.Join(top, "closed"), 0o700)

	tree, err = place.Scan(top)
	must(t, err)
	named := func(name string) place.Node {
		return tree[slices.IndexFunc(tree, func(n place.Node) bool { return n.Name == name })]
	}
	if !tree.IsDir() || named(".").Size != 0 || named("log").Size != 7 || named("link").Target != "nowhere" {
		t.Errorf("the tree is %+v", tree)
	}
	if unread := named("closed").Unread; unread != (os.Geteuid() != 0) {
		t.Errorf("the closed directory is unread: %t", unread)
	}
	if file, _ := place.Scan(filepath.Join(top, "log")); file.IsDir() {
		t.Error("a file is a directory")
	}
	if _, err := place.Scan(filepath.Join(top, "log", "below")); err == nil {
		t.Error("a path below a file gives no error")
	}
	if err := (place.Tree{named("log"), named("link")}).ReadAttributes(top); err != nil {
		t.Error("reading attributes follows a link:", err)
	}
}

func TestSameOwnerAndMode(t *testing.T) {
	node := place.Node{UID: 1, GID: 2, Mode: 0o644}
	for _, c := range []struct {
		other place.Node
		want  bool
	}{
		{place.Node{UID: 1, GID: 2, Mode: 0o644, Size: 9}, true},
		{place.Node{UID: 9, GID: 2, Mode: 0o644}, false},
		{place.Node{UID: 1, GID: 9, Mode: 0o644}, false},
		{place.Node{UID: 1, GID: 2, Mode: 0o600}, false},
	} {
		if got := node.SameOwnerAndMode(c.other); got != c.want {
			t.Errorf("%+v: got %t", c.other, got)
		}
	}
}

func TestAttributesAreNotReadThroughLinks(t *testing.T) {
	dir := t.TempDir()
	must(t, os.Symlink(".", filepath.Join(dir, "link")))
	tree, err := place.Scan(dir)
	must(t, err)
	must(t, tree.ReadAttributes(dir))
	if link := tree[1]; link.Attributes != nil {
		t.Errorf("got %+v", link)
	}
}
