package place_test

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/disk/place/placetest"
)

const (
	offsetIndex = "00000000000000000000.index"
	timeIndex   = "00000000000000000000.timeindex"
	txnIndex    = "00000000000000000000.txnindex"
	log         = "00000000000000000000.log"
)

// before are the files before each run: one index is missing.
var before = map[string]string{offsetIndex: "old offsets", timeIndex: "old times", log: "log"}

// after are the files that a run writes: two files replaced, one new, and a new
// directory.
var after = map[string]string{offsetIndex: "new offsets!", timeIndex: "", txnIndex: "new transactions", "u-0/a": "a", "u-0/b": "b"}

func openMemory(t *testing.T, m *memory) *place.Dir {
	t.Helper()
	d, err := place.Open(t.TempDir(), place.Options{System: m.System, Resume: true, Own: func(string) bool { return true }})
	if err != nil {
		t.Fatal(err)
	}
	m.ops = 0
	return d
}

// putAll writes all files of after.
func putAll(t *testing.T, m *memory) (files map[string]*place.File, err error) {
	t.Helper()
	k := m.failAt
	m.failAt = -1
	d := openMemory(t, m)
	defer d.Close()
	m.failAt = k
	set, err := d.Begin()
	if err != nil {
		t.Fatal(err)
	}
	files = map[string]*place.File{}
	for _, name := range slices.Sorted(maps.Keys(after)) {
		begin := set.Replace
		if strings.Contains(name, "/") {
			begin = set.Create
		}
		f, err := begin(name)
		if err == nil {
			files[name] = f
			_, err = f.Write([]byte(after[name]))
		}
		if err != nil {
			return files, errors.Join(err, set.Discard())
		}
	}
	return files, set.Commit(func() error { return nil })
}

// judge returns what is wrong with the files after an interrupted run. Each index
// must be the old or the complete new one, the log unchanged, and the new directory
// complete. Every other file must be a complete backup or, if left is allowed, an
// unfinished file.
func judge(files map[string]string, leftAllowed bool) (wrong []string) {
	for name, old := range before {
		got, there := files[name]
		if !there {
			wrong = append(wrong, name+" is absent")
		} else if got != old && (name == log || got != after[name]) {
			wrong = append(wrong, name+" is "+got)
		}
	}
	if got, there := files[txnIndex]; there && got != after[txnIndex] {
		wrong = append(wrong, txnIndex+" is "+got)
	}
	if _, there := files["u-0/"]; there && (files["u-0/a"] != "a" || files["u-0/b"] != "b") {
		wrong = append(wrong, "u-0 is not complete")
	}
	kept := map[string]bool{}
	for name, content := range files {
		parsed := logdir.ParseName(name)
		switch {
		case before[name] != "" || after[name] != "" || name == "u-0/":
		case parsed.Suffix == logdir.Backup:
			original, _, _ := strings.Cut(name, ".bak-")
			if content != before[original] {
				wrong = append(wrong, name+" is "+content)
			}
			kept[original] = true
		case parsed.Suffix == logdir.Rebuilding || strings.HasPrefix(name, "u-0.partial/"):
			if !leftAllowed {
				wrong = append(wrong, name+" was left")
			}
		default:
			wrong = append(wrong, name+" is of nobody")
		}
	}
	for _, name := range []string{offsetIndex, timeIndex} {
		if files[name] != before[name] && !kept[name] {
			wrong = append(wrong, "the old "+name+" is lost")
		}
	}
	return wrong
}

func TestCommit(t *testing.T) {
	for _, noLinks := range []bool{false, true} {
		m := newMemory(before)
		m.noLinks = noLinks
		began := time.Now()
		files, err := putAll(t, m)
		if err != nil {
			t.Fatal(err)
		}
		if len(m.pending) > 0 {
			t.Errorf("%d changes of names are not durable", len(m.pending))
		}
		for durable := range m.afterCrash() {
			for name, want := range after {
				if got, there := durable[name]; !there || got != want {
					t.Errorf("%s: %q, want %q", name, got, want)
				}
			}
			if wrong := judge(durable, false); wrong != nil {
				t.Error(wrong)
			}
			if len(durable) != 9 { // three indexes, two backups, the log, a directory with two files
				t.Errorf("%v", slices.Sorted(maps.Keys(durable)))
			}
		}
		backup, timed := strings.CutPrefix(files[offsetIndex].Backup(), offsetIndex+".bak-")
		at, err := time.Parse("20060102T150405.000000000Z", backup)
		if !timed || err != nil || at.Before(began) || at.After(time.Now()) {
			t.Errorf("the backup is %q", files[offsetIndex].Backup())
		}
		if !files[offsetIndex].Placed() || !files["u-0/a"].Placed() || files[txnIndex].Backup() != "" {
			t.Errorf("%+v, %+v", files[offsetIndex], files[txnIndex])
		}
	}
}

// If any operation fails, the run returns an error and leaves everything as it was,
// unless the failure is in restoring it. Only a failed link is no error, because a copy takes its place.
func TestCommitFailsAtEveryOperation(t *testing.T) {
	for _, noLinks := range []bool{false, true} {
		for k := 0; ; k++ {
			m := newMemory(before)
			m.failAt, m.noLinks = k, noLinks
			files, err := putAll(t, m)
			if m.ops <= k {
				if k < 40 {
					t.Errorf("only %d operations", k)
				}
				break
			}
			if m.linkFailed {
				if wrong := judge(m.now(), false); err != nil || wrong != nil || !files[offsetIndex].Placed() {
					t.Errorf("the link in operation %d failed: %v, %v", k, err, wrong)
				}
				continue
			}
			if !errors.Is(err, errInjected) {
				t.Errorf("operation %d: the error is %v", k, err)
			}
			now := m.now()
			if wrong := judge(now, false); wrong != nil {
				t.Errorf("operation %d failed (links %v): %v", k, !noLinks, wrong)
			}
			if !maps.Equal(now, before) {
				t.Errorf("operation %d failed (links %v): there is %v", k, !noLinks, now)
			}
			for name, f := range files {
				if f.Placed() {
					t.Errorf("operation %d: %s: placed", k, name)
				}
			}
		}
	}
}

// If the file system fails permanently, only unfinished files may remain.
func TestCommitFailsForGood(t *testing.T) {
	for k := 0; ; k++ {
		m := newMemory(before)
		m.failAt, m.sticky = k, true
		files, err := putAll(t, m)
		if m.ops <= k {
			break
		}
		if !errors.Is(err, errInjected) {
			t.Errorf("operation %d: the error is %v", k, err)
		}
		now := m.now()
		if wrong := judge(now, true); wrong != nil {
			t.Errorf("from operation %d on: %v", k, wrong)
		}
		for name, f := range files {
			if got, there := now[name]; f.Placed() != (there && got == after[name]) {
				t.Errorf("operation %d: %s: placed %v", k, name, f.Placed())
			}
		}
	}
}

// After a crash at any operation there are old or new files, whichever names had
// become durable, and with only the synced content.
func TestCommitCrashesAtEveryOperation(t *testing.T) {
	states := 0
	for _, noLinks := range []bool{false, true} {
		for k := 0; ; k++ {
			m := newMemory(before)
			m.failAt, m.crash, m.noLinks = k, true, noLinks
			if _, err := putAll(t, m); err == nil {
				break
			}
			for files := range m.afterCrash() {
				states++
				if wrong := judge(files, true); wrong != nil {
					t.Errorf("crash at operation %d (links %v): %v", k, !noLinks, wrong)
				}
			}
		}
	}
	if states < 500 {
		t.Errorf("only %d states after a crash", states)
	}
}

// Files that change meanwhile are never replaced.
func TestCommitRefuses(t *testing.T) {
	refused := errors.New("refused")
	for name, spoil := range map[string]func(m *memory) (still error){
		"the caller refuses":       func(*memory) error { return refused },
		"the old file changed":     func(m *memory) error { m.root.names[offsetIndex].time = time.Unix(2e9, 0); return nil },
		"the old file grew":        func(m *memory) error { m.root.names[offsetIndex].data = []byte("old and more"); return nil },
		"the old file is another":  func(m *memory) error { m.root.names[offsetIndex] = &inode{data: []byte("x")}; return nil },
		"the old file is gone":     func(m *memory) error { delete(m.root.names, offsetIndex); return nil },
		"there is one all at once": func(m *memory) error { m.root.names[txnIndex] = &inode{data: []byte("x")}; return nil },
	} {
		m := newMemory(before)
		d := openMemory(t, m)
		set, err := d.Begin()
		if err != nil {
			t.Fatal(err)
		}
		var files []*place.File
		for _, name := range []string{offsetIndex, txnIndex} {
			f, err := set.Replace(name)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, f)
		}
		want := 0
		err = set.Commit(func() error {
			err := spoil(m)
			want = len(m.root.names) - 2 // without the two new ones
			return err
		})
		if err == nil || files[0].Placed() || files[1].Placed() {
			t.Errorf("%s: placed, %v", name, err)
		}
		if len(m.root.names) != want {
			t.Errorf("%s: left %v", name, slices.Sorted(maps.Keys(m.root.names)))
		}
	}
}

// Without links an old file is copied, but not if it is huge.
func TestCommitCopiesNoHugeFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, offsetIndex)
	if err := errors.Join(os.WriteFile(path, []byte("old"), 0o600), os.Truncate(path, 1<<40)); err != nil {
		t.Skip(err) // the file system has no sparse files
	}
	faults := placetest.Faults{NoLinks: true}
	d, err := place.OpenPartition(dir, place.Options{System: faults.System, Own: func(string) bool { return true }})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	set, err := d.Begin()
	if err != nil {
		t.Fatal(err)
	}
	f, err := set.Replace(offsetIndex)
	if err != nil {
		t.Fatal(err)
	}
	if err := set.Commit(nil); err == nil || f.Placed() {
		t.Error(err)
	}
	if info, err := os.Lstat(path); err != nil || info.Size() != 1<<40 {
		t.Error(info, err)
	}
}
