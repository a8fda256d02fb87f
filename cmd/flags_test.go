package cmd

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/ui"
)

// parseSelection parses the shared flags as a command would.
func parseSelection(line string) (*request, error) {
	c := new(cobra.Command)
	r := &request{flagSet: &flagSet{command: c, set: c.Flags()}}
	(withSelection | withSettings).declare(r)
	return r, c.ParseFlags(strings.Fields(line))
}

func TestSelection(t *testing.T) {
	home, err := os.UserHomeDir()
	if err != nil {
		t.Skip(err)
	}
	r, err := parseSelection("--topic a*,b --topic c --partition 1-3 --partition 07 --newest 5 --newest 2 --modified-since 2026-01-31T09:00:00Z --rate-limit 100MB/s --config=~/x")
	private := cmp.AllowUnexported(logdir.Filter{})
	want := logdir.Filter{Topic: "a*,b,c", Partitions: []int32{1, 2, 3, 7}, Newest: 2, ModifiedSince: time.Date(2026, 1, 31, 9, 0, 0, 0, time.UTC)}
	if err != nil || !cmp.Equal(r.Filter, want, private) || r.Rate != 100e6 || r.Config != home+"/x" {
		t.Errorf("%+v, %v", r.Options, err)
	}
	if notes := r.notes(); !slices.Equal(notes, []string{"--newest takes one value: 2 replaces 5"}) {
		t.Errorf("notes: %q", notes)
	}
	if r, err = parseSelection(""); err != nil || !cmp.Equal(r.Filter, logdir.Filter{}, private) || r.Rate != 0 {
		t.Errorf("without flags: %+v, %v", r.Options, err)
	}
}

func TestSelectionRefuses(t *testing.T) {
	for _, line := range []string{
		"--topic [a", "--topic a,", "--partition -1", "--partition x", "--partition 0-", "--newest -1",
		"--modified-since yesterday", "--rate-limit fast", "--rate-limit 0",
	} {
		if _, err := parseSelection(line); err == nil {
			t.Errorf("%s is accepted", line)
		}
	}
}

// Every flag of every command has one of the shared kinds, and takes the forms of it.
func TestNoFlagParsesByItself(t *testing.T) {
	forms := map[string][]string{
		"number": {"00000000000000000009", "1,000"}, "size": {"0999999", "1MiB", "1Mi", "1,048,576"}, "sizes": {"1KiB,0900"}, "rate": {"50Mi/s"},
		"period": {"2w", "1d12h"}, "time": {"2026-01-31 09:00:00,500"}, "moment": {"2026-01-31", "0900"}, "release": {"v3.9.0"},
		"range": {"0900-1,000"}, "ranges": {"0-3,09"},
		"path": nil, "paths": nil, "name": nil, "names": nil, "regexp": nil, "choice": nil, "choices": nil,
	}
	measured := regexp.MustCompile("`(N|ID|OFFSET|BYTES|RATE|PERIOD|TIME|MOMENT|VERSION)[`,-]")
	root, kinds := NewRootCommand(Streams{}), map[string]string{}
	for _, c := range append(root.Commands(), root) {
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if kind := f.Value.Type(); kind == "synonym" || kind == "boolfunc" {
				return // a guess passes its value on to another flag
			}
			kind := f.Value.Type()
			if kind == "bool" {
				return
			}
			_, ours := f.Value.(*flagValue)
			if samples, known := forms[kind]; !ours || !known || samples == nil && measured.MatchString(f.Usage) {
				t.Errorf("%s --%s parses its %s by itself", c.Name(), f.Name, kind)
			}
			for _, s := range forms[kind] {
				if err := f.Value.Set(s); err != nil {
					t.Errorf("%s --%s %s: %v", c.Name(), f.Name, s, err)
				}
			}
			if err := f.Value.Set(""); err == nil {
				t.Errorf("%s --%s takes an empty value", c.Name(), f.Name)
			}
			kinds[f.Name] = kind
		})
	}
	if len(kinds) < 40 {
		t.Errorf("only %d flags were seen", len(kinds))
	}
}

func storeOf(t *testing.T, paths []string, filter logdir.Filter) *store.Store {
	t.Helper()
	s, err := store.Open(t.Context(), paths, store.Options{Filter: filter, Repeats: true})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Holes are not read, and not counted in the total: the bar is full when the work is done.
func TestProgressPassesOverHoles(t *testing.T) {
	log := filepath.Join(fixture.Copy(t, "seed/log-demo-0"), "00000000000000000000.log")
	if err := os.Truncate(log, 64<<20); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(log); err != nil || logdir.StatOnDisk(info).Bytes > 1<<20 {
		t.Skip("no sparse files here")
	}
	s := storeOf(t, []string{log}, logdir.Filter{})
	err := runSanityCheck(t.Context(), s, ui.New(io.Discard, io.Discard, ui.Options{}), sanityDefaults())
	if total, read := allBytes(s), s.FS().Counts().Bytes; total > 1<<20 || read > 8<<20 || read < 263 || err != nil {
		t.Errorf("%d bytes to read, %d read, %v", total, read, err)
	}
}

// The total of a bar is the number of bytes that will be read: all, or those the
// filter chooses.
func TestTotalBytes(t *testing.T) {
	totalBytes := func(paths []string, filter logdir.Filter) int64 { return allBytes(storeOf(t, paths, filter)) }
	dir := fixture.CaptureDir(t, "kafka-4.4.0")
	partition, err := logdir.Disk.Partition(dir + "/closed/many-0")
	if err != nil || len(partition.Segments) < 2 {
		t.Fatalf("%d segments, %v", len(partition.Segments), err)
	}
	var all, newest int64
	last := partition.Segments[len(partition.Segments)-1].BaseOffset
	for _, e := range partition.Files() {
		all += e.Size
		if !e.ParsedName.Kind.IsSegment() || e.ParsedName.BaseOffset == last {
			newest += e.Size
		}
	}
	if got := totalBytes([]string{partition.Path}, logdir.Filter{}); got != all {
		t.Errorf("all: %d, want %d", got, all)
	}
	if got := totalBytes([]string{partition.Path}, logdir.Filter{Newest: 1}); got != newest || newest >= all {
		t.Errorf("newest: %d, want %d of %d", got, newest, all)
	}
	older, log := partition.Segments[0].Log, partition.Newest().Log
	if got := totalBytes([]string{older.Path, log.Path, log.Path, dir + "/nothing"}, logdir.Filter{Newest: 1}); got != 2*log.Size {
		t.Errorf("files: %d, want %d", got, 2*log.Size)
	}
	whole := totalBytes([]string{dir + "/closed"}, logdir.Filter{})
	if got := totalBytes([]string{dir + "/closed"}, logdir.Filter{Topic: "many"}); got < all || got >= whole {
		t.Errorf("one topic: %d of %d", got, whole)
	}
}
