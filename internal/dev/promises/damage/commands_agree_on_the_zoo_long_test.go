//go:build long

package damage

import (
	"bytes"
	"fmt"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// The five commands and the Go API agree on every input of the zoo, however its files are named.
// Each seed gives each input one of the namings; with KAFSCK_SEEDS=8 it gets them all.
func TestCommandsAgreeOnTheZoo(t *testing.T) {
	for i, input := range zoo.Inputs() {
		t.Run(input.Name, func(t *testing.T) {
			t.Parallel()
			paths := input.Write(t)
			plain := runAll(t, paths, paths[0])
			if !plain.commands["sanity-check"].passes() {
				shallow, _ := check(t, paths, sanity.Checksums)
				plain.byChecksums = shallow.errors
			}
			plain.agree(t)
			if !input.Portable {
				return
			}
			for seed := range fixture.Seeds(t, 1) {
				partition := input.Write(t)[0]
				folder := []string{filepath.Dir(partition)}
				switch n := (i + int(seed)) % (len(faithfulNamings) + len(renamings) + 1); {
				case n < len(faithfulNamings):
					lookupPath := faithfulNamings[n].apply(t, partition)
					runAll(t, folder, lookupPath).equal(t, plain, faithfulNamings[n].name)
				case n < len(faithfulNamings)+len(renamings):
					renameSegments(t, partition, renamings[n-len(faithfulNamings)])
					runAll(t, folder, "").noticeDamageOf(t, plain)
				default:
					nothingPassesWithoutALog(t, partition)
				}
			}
		})
	}
}

// outcomes are those of all commands for one input.
type outcomes struct {
	// commands has the findings of the Go API for sanity-check, with the command's exit code.
	commands map[string]reported
	// byChecksums has the errors that show without decoding any record.
	byChecksums codesByFile
}

// runAll also compares the verdict of the Go API with that of sanity-check. The lookup is for
// offset 0, and is left out without a path.
func runAll(t *testing.T, paths []string, lookupPath string) *outcomes {
	api, summary := check(t, paths, sanity.Records)
	command, text := runForFindings(t, "sanity-check", paths...)
	api.exit = command.exit
	calledHealthy := bytes.HasPrefix(text, []byte("healthy")) || bytes.Contains(text, []byte("\nhealthy"))
	if summary.Healthy() != calledHealthy || summary.Healthy() && command.exit != 0 {
		t.Errorf("Healthy is %v, but sanity-check exits with %d and says\n%s", summary.Healthy(), command.exit, text)
	}
	commands := map[string]reported{"sanity-check": api}
	commands["dump"], _ = runForFindings(t, "dump -f json --only-damaged --deep-iteration", paths...)
	commands["index"], _ = runForFindings(t, "index -f json", paths...)
	rebuild, plans := runForFindings(t, "rebuild-index -f json --only-damaged", paths...)
	if bytes.Contains(plans, []byte(`"damaged":true`)) { // an index may need a rebuild without having an error
		rebuild.errors.add("an index to rebuild", "")
	}
	commands["rebuild-index"] = rebuild
	if lookupPath != "" {
		commands["lookup"], _ = runForFindings(t, "lookup -f json --verify --offset 0", lookupPath)
	}
	return &outcomes{commands: commands}
}

// agree tests that no command blames a file that the check finds intact, and that none passes
// an error in a file for which it answers.
func (all *outcomes) agree(t *testing.T) {
	reference := all.commands["sanity-check"]
	for name, o := range all.commands {
		for file := range o.errors {
			intact := reference.errors[file] == nil && reference.warnings[file] == nil
			if intact && logdir.ParseName(file).Kind != logdir.KindUnknown {
				t.Errorf("only %s has an error in %s: %v\nsanity-check: %v", name, file, o, reference)
			}
		}
		if o.exit == 3 && reference.passes() && len(reference.warnings) == 0 {
			t.Errorf("only %s finds damage: %v", name, o)
		}
		for file, code := range all.errorsFor(name) {
			if o.passes() {
				t.Errorf("%s passes %s in %s: %v", name, code, file, o)
			}
		}
	}
}

// noticeDamageOf tests renamed segments. Each is read by itself, so a torn end may be that of
// the newest segment and is only a warning. For the same reason its indexes may be preallocated,
// and nothing shows that an index was ever there.
func (all *outcomes) noticeDamageOf(t *testing.T, plain *outcomes) {
	for name, o := range all.commands {
		for file, code := range plain.errorsFor(name) {
			legalInNewest := code == finding.TimeIndexMissing || code == finding.TimeIndexPreallocated
			if o.passes() && len(o.warnings) == 0 && !legalInNewest {
				t.Errorf("renamed, %s passes %s in %s: %v", name, code, file, o)
			}
		}
	}
}

// errorsFor yields the errors in logs and indexes that a command reads enough to notice.
func (all *outcomes) errorsFor(command string) iter.Seq2[string, sanity.Code] {
	return func(yield func(string, sanity.Code) bool) {
		for file, codes := range all.commands["sanity-check"].errors {
			for _, code := range codes {
				if all.answersFor(command, file, code) && !yield(file, code) {
					return
				}
			}
		}
	}
}

func (all *outcomes) answersFor(command, file string, code sanity.Code) bool {
	name := logdir.ParseName(file)
	inSegment := name.Kind.IsSegment() && (code.Area() == finding.AreaLog || code.Area() == finding.AreaIndex)
	needsRecords := !slices.Contains(all.byChecksums[file], code)
	switch {
	case !inSegment, code == finding.LoadFails: // only a replay of the whole partition shows that
		return false
	case command == "rebuild-index":
		return name.Kind.IsIndex()
	case command == "lookup":
		usedForOffsetZero := name.BaseOffset == 0 && (name.Kind == logdir.KindLog || name.Kind == logdir.KindOffsetIndex)
		return usedForOffsetZero && !needsRecords
	case command == "index":
		return !needsRecords
	}
	return true
}

func (all *outcomes) equal(t *testing.T, plain *outcomes, naming string) {
	for name, got := range all.commands {
		want := plain.commands[name]
		if got.exit != want.exit || !maps.EqualFunc(got.errors, want.errors, slices.Equal) {
			t.Errorf("%s, %s: %v\nplain: %v", naming, name, got, want)
		}
	}
}

// nothingPassesWithoutALog removes the newest log that has an index, as .gitignore would.
func nothingPassesWithoutALog(t *testing.T, partition string) {
	for _, log := range slices.Backward(logsIn(t, partition)) {
		if _, err := os.Stat(logdir.SiblingPath(log, logdir.KindOffsetIndex)); err != nil {
			continue
		}
		filetest.Must(t, os.Remove(log))
		commands := runAll(t, []string{filepath.Dir(partition)}, "").commands
		commands["lookup"], _ = runForFindings(t, fmt.Sprint("lookup --offset ", logdir.ParseName(filepath.Base(log)).BaseOffset), partition)
		for name, o := range commands {
			if o.exit != 1 && o.exit != 3 {
				t.Errorf("without %s, %s: %v", filepath.Base(log), name, o)
			}
		}
		return
	}
}
