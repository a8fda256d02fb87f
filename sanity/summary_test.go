package sanity

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
)

func TestHealthy(t *testing.T) {
	without := func(extensions ...string) zoo.Tree {
		return zoo.Small(func(files zoo.Tree) {
			for path := range files {
				for _, extension := range extensions {
					if strings.HasSuffix(path, extension) {
						delete(files, path)
					}
				}
			}
		})
	}
	flipped := zoo.Small(nil)[zoo.Seg0+".log"]
	flipped[70]++
	for _, c := range []struct {
		name    string
		input   zoo.Exhibit
		options Options
		healthy bool
		leftOut string
	}{
		{"intact", zoo.Exhibit{Tree: zoo.Small(nil)}, Options{}, true, ""},
		{"only warnings", zoo.Exhibit{Tree: without(".index", ".timeindex")}, Options{}, true, ""},
		{"chosen segments", zoo.Exhibit{Tree: zoo.Small(nil)}, Options{Filter: Filter{Newest: 1}}, true, "not-chosen"},
		{"beside other files", zoo.Exhibit{Tree: zoo.Merged(zoo.Small(nil), zoo.Tree{"server.log": []byte("started"), "expected/a.txt": nil}), Targets: []string{"."}}, Options{}, true, ""},
		{"damaged", zoo.Exhibit{Tree: zoo.Merged(zoo.Small(nil), zoo.Tree{zoo.Seg0 + ".log": flipped})}, Options{}, false, ""},
		{"a damaged log with its own name", zoo.Exhibit{Tree: zoo.Merged(zoo.Small(nil), zoo.Tree{"bad-crc.log": flipped}), Targets: []string{"."}}, Options{}, false, ""},
		{"a damaged archive", zoo.Exhibit{Tree: zoo.Merged(zoo.Small(nil), zoo.Tree{"a.tgz": flipped}), Targets: []string{"."}}, Options{}, false, "not-read"},
		{"no logs", zoo.Exhibit{Tree: without(".log")}, Options{}, false, "log-absent"},
		{"only small files", zoo.Exhibit{Tree: without(".log", "index", ".snapshot")}, Options{}, false, "no-log"},
		{"an index alone", zoo.Exhibit{Tree: without(".log"), Targets: []string{zoo.Seg0 + ".index"}}, Options{}, false, "log-absent"},
		{"a log alone", zoo.Exhibit{Tree: zoo.Small(nil), Targets: []string{zoo.Seg0 + ".log"}}, Options{}, false, "not-named"},
		{"only checksums", zoo.Exhibit{Tree: zoo.Small(nil)}, Options{Depth: Checksums}, false, "checksums-only"},
		{"a path that doesn't exist", zoo.Exhibit{Tree: zoo.Small(nil), Targets: []string{"small-0", "other-0"}}, Options{}, false, ""},
	} {
		summary, _ := CheckPaths(t.Context(), c.input.Paths(c.input.Write(t)), c.options, nil)
		var reasons []string
		for _, files := range summary.LeftOut() {
			reasons = append(reasons, files.Reading.String())
		}
		if got := strings.Join(reasons, " "); summary.Healthy() != c.healthy || got != c.leftOut {
			t.Errorf("%s: healthy is %v, left out %q", c.name, summary.Healthy(), got)
		}
	}
}

func TestNoPathIsNotHealthy(t *testing.T) {
	if summary, _ := CheckPaths(t.Context(), nil, Options{}, nil); summary.Healthy() {
		t.Errorf("%+v", summary)
	}
}

func TestACheckThatEndsEarlyIsNotHealthy(t *testing.T) {
	partition := filepath.Join((&zoo.Exhibit{Tree: zoo.Small(nil)}).Write(t), "small-0")
	stop := Options{Done: func(Unit) error { return context.Canceled }}
	summary, err := CheckPaths(t.Context(), []string{partition}, stop, nil)
	var total Summary
	total.Add(summary)
	if !errors.Is(err, context.Canceled) || summary.Files == 0 || summary.Healthy() || total.Healthy() {
		t.Errorf("%+v, %v", summary, err)
	}
}

func TestOnePartMakesASumUnhealthy(t *testing.T) {
	var unchecked Summary
	unchecked.Count(&Finding{Code: Unsupported, Severity: Warning})
	for name, part := range map[string]Summary{"an error": {Errors: 1}, "unchecked": unchecked, "unfinished": {unfinished: true}} {
		var sum Summary
		sum.Add(part)
		sum.Add(Summary{Files: 1})
		if sum.Healthy() {
			t.Error(name)
		}
	}
}
