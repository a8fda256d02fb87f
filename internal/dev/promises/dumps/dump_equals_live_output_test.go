//go:build kafka

package dumps

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
)

// dumpParity compares stdout with that of the real tool. If the real tool throws,
// it compares only the output before that.
func dumpParity(t *testing.T, k *oracle.Client, args ...string) {
	t.Helper()
	theirs := k.Dump(args...)
	if theirs.ExitStatus() != 0 {
		t.Fatalf("%v: Kafka exits %d: %v", args, theirs.ExitStatus(), theirs.Exception)
	}
	stdout, stderr, code := cmdtest.Run(t, append([]string{"dump"}, args...)...)
	if string(stdout) != theirs.Stdout {
		got, want := firstDifference(stdout, []byte(theirs.Stdout))
		t.Fatalf("%v:\n got %q\nwant %q", args, got, want)
	}
	if slices.Contains(args, "--index-sanity-check") {
		stderr = partialCheck.ReplaceAll(stderr, nil)
	}
	if code != cmdtest.ExitOK || len(stderr) > 0 && !listsKafkasGaps(string(stderr), theirs.Stderr) {
		t.Fatalf("%v: exit %d, stderr %q", args, code, stderr)
	}
}

// listsKafkasGaps reports whether stderr has nothing but gaps that Kafka's tool lists too. kafsck
// lists them where no file shows that compaction made them.
func listsKafkasGaps(stderr, ofKafka string) bool {
	for line := range strings.Lines(stderr) {
		if !strings.Contains(ofKafka, line) {
			return false
		}
	}
	return strings.HasPrefix(stderr, "Non-consecutive offsets in ")
}

// The dump of logs from Kafka's own builder, and of the indexes from its recovery,
// equals Kafka's in every mode.
func TestDumpOfGeneratedIsKafkas(t *testing.T) {
	k := oracle.Open(t)
	for _, profile := range oracle.Profiles {
		for seed := range int64(2) {
			g := k.Generate(filepath.Join(t.TempDir(), "topic-0"), 50+seed, oracle.GenerateOpts{Profile: profile})
			for _, s := range g.Segments {
				log := oracle.SegmentFile(g.Dir, s.Base, ".log")
				for _, mode := range [][]string{
					{}, {"--deep-iteration"}, {"--print-data-log"}, {"--print-data-log", "--skip-record-metadata"},
					{"--skip-record-metadata", "--deep-iteration"}, {"--deep-iteration", "--max-bytes", "700"},
				} {
					dumpParity(t, k, append(mode, "--files", log)...)
				}
				out := t.TempDir()
				rebuilt := k.Recover(g.Dir, s.Base, oracle.RecoverOpts{
					IndexInterval: new(200), OutDir: filepath.Join(out, "r"),
				})
				if rebuilt.Failure != nil {
					continue
				}
				for _, suffix := range []string{".index", ".timeindex"} {
					index := oracle.SegmentFile(filepath.Join(out, "r", "topic-0"), s.Base, suffix)
					for _, mode := range [][]string{{}, {"--verify-index-only"}, {"--index-sanity-check"}} {
						dumpParity(t, k, append(mode, "--files", index)...)
					}
				}
			}
		}
	}
}

// Several files in one call, with names as a shell passes them.
func TestDumpOfManyFilesIsKafkas(t *testing.T) {
	k := oracle.Open(t)
	dir := fixture.Copy(t, "kafka-4.4.0/closed/many-0")
	names, err := filepath.Glob(filepath.Join(dir, "*.log"))
	if err != nil || len(names) < 3 {
		t.Fatal(names, err)
	}
	dumpParity(t, k, "--files", names[0]+","+names[1]+","+names[2])
	dumpParity(t, k, "--deep-iteration", "--files", dir+"//"+filepath.Base(names[1]))
}
