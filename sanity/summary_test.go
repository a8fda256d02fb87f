package sanity

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
)

func TestHealthy(t *testing.T) {
	without := func(extensions ...string) tree {
		return small(func(files tree) {
			for path := range files {
				for _, extension := range extensions {
					if strings.HasSuffix(path, extension) {
						delete(files, path)
					}
				}
			}
		})
	}
	flipped := small(nil)[seg0+".log"]
	flipped[70]++
	for _, c := range []struct {
		name    string
		input   exhibit
		healthy bool
		leftOut string
	}{
		{"intact", exhibit{tree: small(nil)}, true, ""},
		{"only warnings", exhibit{tree: without(".index", ".timeindex")}, true, ""},
		{"chosen segments", exhibit{tree: small(nil), options: Options{Filter: Filter{Newest: 1}}}, true, "not-chosen"},
		{"beside other files", exhibit{tree: merged(small(nil), tree{"server.log": []byte("started"), "expected/a.txt": nil}), targets: []string{"."}}, true, ""},
		{"damaged", exhibit{tree: merged(small(nil), tree{seg0 + ".log": flipped})}, false, ""},
		{"a damaged log with its own name", exhibit{tree: merged(small(nil), tree{"bad-crc.log": flipped}), targets: []string{"."}}, false, ""},
		{"a damaged archive", exhibit{tree: merged(small(nil), tree{"a.tgz": flipped}), targets: []string{"."}}, false, "not-read"},
		{"no logs", exhibit{tree: without(".log")}, false, "log-absent"},
		{"only small files", exhibit{tree: without(".log", "index", ".snapshot")}, false, "no-log"},
		{"an index alone", exhibit{tree: without(".log"), targets: []string{seg0 + ".index"}}, false, "log-absent"},
		{"a log alone", exhibit{tree: small(nil), targets: []string{seg0 + ".log"}}, false, "not-named"},
		{"only checksums", exhibit{tree: small(nil), options: Options{Depth: Checksums}}, false, "checksums-only"},
		{"a path that doesn't exist", exhibit{tree: small(nil), targets: []string{"small-0", "other-0"}}, false, ""},
	} {
		summary, _ := CheckPaths(t.Context(), c.input.paths(c.input.write(t)), c.input.options, nil)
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
	partition := filepath.Join((&exhibit{tree: small(nil)}).write(t), "small-0")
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
