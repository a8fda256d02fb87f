package dumps

import (
	"bytes"
	"regexp"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
)

// firstDifference returns the first lines in which two texts differ, for a readable
// message.
func firstDifference(got, want []byte) (g, w []byte) {
	at := 0
	for at < len(got) && at < len(want) && got[at] == want[at] {
		at++
	}
	start := bytes.LastIndexByte(got[:at], '\n') + 1
	line := func(b []byte) []byte {
		b = b[min(start, len(b)):]
		if end := bytes.IndexByte(b, '\n'); end >= 0 {
			return b[:end]
		}
		return b
	}
	return line(got), line(want)
}

// partialCheck is the note that Kafka's short check of an index gets.
var partialCheck = regexp.MustCompile(`^kafsck: checked in part: .*--verify-index-only.*\n`)

// The output equals that of Kafka 4.4.0's own tool, byte for byte, and stderr is
// empty: all of these files are intact, even if Kafka's tool complains about some.
func TestDumpIsKafkas(t *testing.T) {
	byCapture := map[string][]fixture.Golden{}
	for g := range fixture.Goldens(t, fixture.ModeBatches, fixture.ModeDeep, fixture.ModeData, fixture.ModeDump, fixture.ModeSanity, fixture.ModeDecoded) {
		if g.Exit == 0 {
			byCapture[g.Capture] = append(byCapture[g.Capture], g)
		}
	}
	cases := 0
	for capture, goldens := range byCapture {
		t.Chdir(fixture.CaptureDir(t, capture))
		for _, g := range goldens {
			cases++
			args := slices.Concat([]string{"dump"}, g.Flags, []string{"--files", g.File})
			stdout, stderr, code := cmdtest.Run(t, args...)
			if !bytes.Equal(stdout, g.Stdout) {
				got, want := firstDifference(stdout, g.Stdout)
				t.Errorf("%s:\n got %q\nwant %q", g.Name(), got, want)
			}
			if slices.Contains(g.Flags, "--index-sanity-check") {
				stderr = partialCheck.ReplaceAll(stderr, nil)
			}
			if code != cmdtest.ExitOK || len(stderr) > 0 {
				t.Errorf("%s: exit %d, stderr %q", g.Name(), code, stderr)
			}
		}
	}
	if cases < 450 {
		t.Errorf("only %d cases", cases)
	}
}

func TestDumpFlagsAreKafkas(t *testing.T) {
	t.Chdir(fixture.CaptureDir(t, "kafka-4.4.0"))
	cases := 0
	for c := range fixture.FlagCases(t) {
		cases++
		stdout, stderr, code := cmdtest.Run(t, append([]string{"dump"}, c.Args...)...)
		if !bytes.Equal(stdout, c.Stdout) {
			got, want := firstDifference(stdout, c.Stdout)
			t.Errorf("%v:\n got %q\nwant %q", c.Args, got, want)
		}
		if code != cmdtest.ExitOK || len(stderr) > 0 {
			t.Errorf("%v: exit %d, stderr %q", c.Args, code, stderr)
		}
	}
	if cases < 20 {
		t.Errorf("only %d cases", cases)
	}
}

func TestDumpOfOldLogsIsKafkas(t *testing.T) {
	byVersion := map[string][]fixture.LegacyDump{}
	for d := range fixture.LegacyExpected(t) {
		if d.Tool == "4.4.0" {
			byVersion[d.Version] = append(byVersion[d.Version], d)
		}
	}
	cases := 0
	for version, dumps := range byVersion {
		t.Chdir(fixture.Copy(t, "legacy/"+version+"/closed"))
		for _, d := range dumps {
			cases++
			stdout, stderr, code := cmdtest.Run(t, "dump", "--deep-iteration", "--print-data-log", "--files", d.File)
			if !bytes.Equal(stdout, d.Stdout) {
				got, want := firstDifference(stdout, d.Stdout)
				t.Errorf("%s %s:\n got %q\nwant %q", version, d.File, got, want)
			}
			if code != cmdtest.ExitOK || len(stderr) > 0 {
				t.Errorf("%s %s: exit %d, stderr %q", version, d.File, code, stderr)
			}
		}
	}
	if cases < 200 {
		t.Errorf("only %d cases", cases)
	}
}
