//go:build unix

package paths

import (
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// In every command that has the selecting flags, they choose the same partitions and segments however those are named. Each
// index of the log dir is broken, so a run that reads too much also writes too much.

// modesByFlag has the further arguments with which a command that has a flag is run. OUT is a new directory.
var modesByFlag = []struct{ flag, args string }{
	{"format", "--format json"},
	{"offset", "--format json --offset 1"},
	{"in-place", "--in-place --only-damaged"},
	{"apply", "--apply --keep-in OUT/kept"},
	{"out-dir", "--out-dir OUT/written"},
	{"out", "--out OUT/bundle.tar.gz"},
}

// effects is what a run has reported and done.
type effects struct {
	exit int
	// partitions are those that its JSON mentions, or for which it has written something.
	partitions []string
	// written has the names and checksums of the logs and indexes that it has created or changed.
	written []string
}

func (e effects) equal(other effects) bool {
	return e.exit == other.exit && slices.Equal(e.partitions, other.partitions) && slices.Equal(e.written, other.written)
}

var (
	lawPartitionName = regexp.MustCompile(`(apples|pears)-\d`)
	lawSegmentFile   = regexp.MustCompile(`(apples|pears)-\d/\d{20}\.(log|index|timeindex|txnindex)$`)
	// mayNameExcluded finds the example of what was left out, and a suggested command, which keeps the paths that were given.
	mayNameExcluded = regexp.MustCompile(`"example":"[^"]*"|"kafsck [^"]*"`)
)

// brokenLogDir runs one mode of a command, and restores the files after each run that has changed them.
type brokenLogDir struct {
	t     *testing.T
	seed  uint64
	top   string // has the log dir "data", and "data.tar"
	out   string
	line  string
	files map[string]string // the state of all of them before a run
}

func (d *brokenLogDir) reset() {
	t := d.t
	filetest.Must(t, os.RemoveAll(d.top), os.RemoveAll(d.out), os.Mkdir(d.out, 0o700))
	parent := d.parent()
	writeLawLogDir(t, parent, d.seed, batchtest.Plain())
	for _, index := range expand(parent, "data/*/*.index") {
		filetest.Put(t, index, append(filetest.Content(t, index), 1, 2, 3))
	}
	dateSegments(t, parent)
	filetest.Put(t, filepath.Join(d.top, "data.tar"), filetest.TarOf(t, parent, "data"))
	d.files = d.state()
}

func (d *brokenLogDir) state() map[string]string {
	files, err := fixture.HashTree(filepath.Dir(d.top))
	filetest.Must(d.t, err)
	return files
}

// parent returns the directory that has nothing but the log dir.
func (d *brokenLogDir) parent() string { return filepath.Join(d.top, "disk") }

func (d *brokenLogDir) run(flags, paths []string) (e effects) {
	t, root := d.t, filepath.Dir(d.top)
	args := slices.Concat(strings.Fields(strings.ReplaceAll(d.line, "OUT", d.out)), flags, paths)
	stdout, _, exit := cmdtest.Run(t, args...)

	var mentions []string
	if slices.Contains(args, "json") {
		mentions = []string{mayNameExcluded.ReplaceAllString(string(stdout), "")}
	}
	isChanged := false
	for name, state := range d.state() {
		if d.files[name] == state {
			continue
		}
		isChanged = true
		mentions = append(mentions, name)
		if path := filepath.Join(root, name); lawSegmentFile.MatchString(name) {
			e.written = append(e.written, fmt.Sprintf("%s %x", lawSegmentFile.FindString(name), crc32.ChecksumIEEE(filetest.Content(t, path))))
		} else if strings.HasSuffix(name, ".tar.gz") {
			mentions = slices.AppendSeq(mentions, maps.Keys(membersOf(t, path, ".")))
		}
	}
	if isChanged {
		d.reset()
	}
	slices.Sort(e.written)
	names := lawPartitionName.FindAllString(strings.Join(mentions, " "), -1)
	slices.Sort(names)
	e.exit, e.partitions = exit, slices.Compact(names)
	return e
}

// checkSelection reports whether the mode has worked on the chosen partitions, and wasn't just refused.
func (d *brokenLogDir) checkSelection(s lawSelection) (hasWorked bool) {
	parent := d.parent()
	ofLogDir := d.run(s.flags(), expand(parent, "data"))
	if ofLogDir.exit == cmdtest.ExitUsage {
		return false
	}
	// Naming partitions or logs asks less than naming their log dir, so the reference is then to name only the chosen ones.
	ofPartitions, ofLogs := d.run(s.segmentFlags, s.directories(parent)), d.run(nil, s.logs(parent))
	for pattern, want := range map[string]effects{
		"disk/data/*": ofLogDir, "disk": ofLogDir, "data.tar": ofLogDir,
		"disk/data/*/": ofPartitions, "disk/data/*/*": ofPartitions,
		"disk/data/*/*.log": ofLogs,
	} {
		paths := expand(d.top, pattern)
		got := d.run(s.flags(), paths)
		isOther := func(partition string) bool { return !slices.Contains(s.partitions, partition) }
		isRefused := got.partitions == nil && (got.exit == cmdtest.ExitUsage || got.exit == cmdtest.ExitFailed)
		switch {
		case slices.ContainsFunc(got.partitions, isOther):
			d.t.Errorf("%s %q %s is also about other partitions: %+v", d.line, s.flags(), pattern, got)
		case got.equal(want):
		case isRefused && d.run(nil, paths).equal(got): // it takes no such paths, for example because it can't write to an archive
		default:
			d.t.Errorf("%s %q %s:\n got %+v\nwant %+v", d.line, s.flags(), pattern, got, want)
		}
		if got := d.run([]string{"--topic", "aples"}, paths); got.partitions != nil || got.exit != cmdtest.ExitFailed && !isRefused {
			d.t.Errorf("%s with a misspelt topic and %s: %+v", d.line, pattern, got)
		}
	}
	return ofLogDir.exit != cmdtest.ExitFailed
}

func checkSelectionsOf(t *testing.T, command string, hasFlag func(name string) bool, seed uint64) {
	root := t.TempDir()
	d := &brokenLogDir{t: t, seed: seed, top: filepath.Join(root, "top"), out: filepath.Join(root, "out")}
	d.reset()
	selection := drawLawSelection(seed, hasFlag("newest"))
	hasWorked := false
	for _, mode := range modesByFlag {
		if hasFlag(mode.flag) {
			d.line = command + " " + mode.args
			hasWorked = d.checkSelection(selection) || hasWorked
		}
	}
	if !hasWorked {
		t.Error("the command refuses all modes, so add the flags that it needs to modesByFlag")
	}
}

func TestASelectionChoosesTheSameFilesHoweverTheyAreNamed(t *testing.T) {
	selecting := 0
	for _, command := range cmd.NewRootCommand(cmd.Streams{}).Commands() {
		hasFlag := func(name string) bool {
			flag := command.Flag(name)
			return flag != nil && !flag.Hidden
		}
		if !hasFlag("topic") || !hasFlag("partition") {
			continue
		}
		selecting++
		t.Run(command.Name(), func(t *testing.T) {
			t.Parallel()
			for seed := range fixture.Seeds(t, 3) {
				t.Run(fmt.Sprint(seed), func(t *testing.T) { checkSelectionsOf(t, command.Name(), hasFlag, seed) })
			}
		})
	}
	if selecting == 0 {
		t.Fatal("no command has a selection")
	}
}
