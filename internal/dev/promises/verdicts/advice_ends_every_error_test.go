package verdicts

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/sanity"
)

// Every error of sanity-check has advice that ends it. Once status says yes, nothing makes the operator look again, so an error
// that is left then must be one that startup removes.

func TestTheAdviceEndsEveryErrorOfTheZoo(t *testing.T) {
	for _, input := range zoo.Inputs() {
		t.Run(input.Name, func(t *testing.T) {
			t.Parallel()
			logDir := filetest.LogDirOf(t, input.Write(t)[0])
			if _, err := os.Stat(filepath.Join(logDir, "meta.properties")); err != nil {
				makeZooKeeperBroker(t, logDir)
			}
			checkAdviceEnds(t, logDir)
		})
	}
}

func TestTheAdviceEndsAFlippedBitInEachSnapshot(t *testing.T) {
	for _, segment := range exampleSegments[1:] {
		logDir := stoppedExample(t)
		snapshot := filepath.Join(logDir, filetest.OrdersPartition, logdir.FileName(segment.First, logdir.KindProducerSnapshot))
		content, err := os.ReadFile(snapshot)
		filetest.Must(t, err)
		content[len(content)-1] ^= 4
		filetest.Must(t, os.WriteFile(snapshot, content, 0o644))
		requireAnswer(t, 0, logDir)
		checkAdviceEnds(t, logDir)
		if exit, said := cmdtest.ExitAndOutput(t, "sanity-check", logDir); exit != 0 {
			t.Errorf("exit %d after the advice: %s", exit, said)
		}
	}
}

var nextKafsck = regexp.MustCompile(`(?m)^next: kafsck ((?:status|sanity-check|repair|rebuild-index) .*)$`)

// checkAdviceEnds runs the commands on the next: lines. If an error stays, they must end at a step that kafsck can't take itself,
// and not at a yes.
func checkAdviceEnds(t *testing.T, logDir string) {
	var screens []string
	for args := []string{"sanity-check", logDir}; args != nil; {
		_, said := cmdtest.ExitAndOutput(t, "", args...)
		if slices.Contains(screens, said) {
			t.Fatalf("the advice goes round in a circle:\n%s", strings.Join(append(screens, said), "\n"))
		}
		screens = append(screens, said)
		switch next := nextKafsck.FindStringSubmatch(said); {
		case next != nil:
			args = cmdtest.ShellWords(strings.Replace(next[1], " OUT", " "+filepath.Join(t.TempDir(), "old"), 1))
		case args[0] == "repair" && strings.Contains(said, "\n  - "): // status names the recommended one of a plan's choices
			args = []string{"status", logDir}
		default:
			args = nil
		}
	}
	lasting := errorsAfterStartup(t, logDir)
	if len(lasting) == 0 {
		return
	}
	_, exit := answerOf(t, logDir)
	if hasStepByHand := strings.Contains(screens[len(screens)-1], "\nnext: "); exit == 0 || !hasStepByHand {
		t.Errorf("the advice doesn't end %v:\n%s", lasting, strings.Join(screens, "\n"))
	}
}

// errorsAfterStartup returns the errors in the files that startup neither replaces nor removes.
func errorsAfterStartup(t *testing.T, logDir string) (lasting []string) {
	isChanged := map[string]bool{}
	_, forecast := cmdtest.ExitAndOutput(t, "recovery -f json", logDir)
	for line := range strings.Lines(forecast) {
		var o struct{ Type, File string }
		if json.Unmarshal([]byte(line), &o) == nil && o.Type == "recovery-decision" {
			isChanged[o.File] = true
		}
	}
	_, _ = sanity.CheckPaths(t.Context(), []string{logDir}, sanity.Options{}, func(f *sanity.Finding) error { // some inputs can't be read
		isInRecoveredSegment := logdir.ParseName(filepath.Base(f.File)).Kind.IsSegment() && isChanged[logdir.SiblingPath(f.File, logdir.KindLog)]
		if f.Severity == sanity.Error && !isChanged[f.File] && !isInRecoveredSegment {
			lasting = append(lasting, string(f.Code)+" "+f.File)
		}
		return nil
	})
	return lasting
}
