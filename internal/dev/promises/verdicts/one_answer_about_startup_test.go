package verdicts

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// These are the laws about the answer. For a stopped broker, status, recovery and the plan of repair have the same exit code,
// which is 0 exactly if status says yes. Otherwise, status only exits with 0 if the question isn't applicable.

// answerOf returns the answer of status, and its exit code.
func answerOf(t *testing.T, args ...string) (start string, exit int) {
	var out, complaints bytes.Buffer
	exit = cmd.Run(t.Context(), append([]string{"status", "-f", "json"}, args...), cmd.Streams{Out: &out, Err: &complaints})
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	var last struct {
		Start string
		Exit  int
	}
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &last); err != nil || last.Exit != exit {
		t.Fatalf("status exits with %d, and its JSON has %d: %v %s", exit, last.Exit, err, &complaints)
	}
	return last.Start, exit
}

// requireAnswer checks both laws for a stopped broker, and that its exit code is the wanted one.
func requireAnswer(t *testing.T, want int, args ...string) {
	t.Helper()
	if start, exit := answerOf(t, args...); exit != want || (start == "yes") != (want == 0) {
		_, said := cmdtest.ExitAndOutput(t, "status", args...)
		t.Errorf("status %q says %s, and exits with %d instead of %d:\n%s", args, start, exit, want, said)
	}
	for _, command := range []string{"recovery", "repair"} {
		if exit, said := cmdtest.ExitAndOutput(t, command, args...); exit != want {
			t.Errorf("%s %q exits with %d instead of %d:\n%s", command, args, exit, want, said)
		}
	}
}

// drawAccident harms one file or segment of a partition, and says how. Unlike drawDamage, it favours what startup repairs.
func drawAccident(t *testing.T, dice *rand.Rand, partition string) string {
	suffix := []string{".log", ".log", ".index", ".timeindex", ".snapshot"}[dice.IntN(5)]
	files, err := filepath.Glob(filepath.Join(partition, "*"+suffix))
	filetest.Must(t, err)
	file := files[min(dice.IntN(2*len(files)), len(files)-1)] // mostly the newest one
	content, err := os.ReadFile(file)
	filetest.Must(t, err)
	position := dice.IntN(len(content))
	write := func(content []byte) func() { return func() { filetest.Must(t, os.WriteFile(file, content, 0o644)) } }
	flipped := bytes.Clone(content)
	flipped[position] ^= 1 << dice.IntN(8)
	unfinished := batchtest.NewBatch(300, 1_700_000_000_000, batchtest.KV("key", strings.Repeat("v", 200))).Append(nil)[:1+dice.IntN(200)]
	ways := []struct {
		name  string
		apply func()
	}{
		{"nothing", func() {}},
		{"a flipped bit", write(flipped)},
		{"a cut", write(content[:position])},
		{"no content", write(nil)},
		{"only zeros", write(make([]byte, len(content)))},
		{"zeros after the end", write(append(bytes.Clone(content), make([]byte, 1+dice.IntN(5000))...))},
		{"an unfinished write", write(append(bytes.Clone(content), unfinished...))},
		{"a deleted file", func() { filetest.Must(t, os.Remove(file)) }},
		{"a deleted segment", func() { filetest.RemoveMatching(t, partition, strings.TrimSuffix(filepath.Base(file), suffix)+".*") }},
	}
	way := ways[dice.IntN(len(ways))]
	way.apply()
	return fmt.Sprintf("%s (%s, position %d)", way.name, filepath.Base(file), position)
}

func TestStatusRecoveryAndRepairGiveOneAnswer(t *testing.T) {
	states, places := []string{"stopped", "killed", "running"}, []string{"log dir", "archive", "copy"}
	for seed := range fixture.Seeds(t, 63) {
		state, place := states[seed%3], places[seed/3%3]
		t.Run(fmt.Sprintf("%d %s %s", seed, state, place), func(t *testing.T) {
			t.Parallel()
			dice := rand.New(rand.NewPCG(seed, 0))
			logDir := stoppedExample(t)
			t.Log(drawAccident(t, dice, filepath.Join(logDir, filetest.OrdersPartition)))
			if dice.IntN(3) == 0 {
				t.Log("with ZooKeeper")
				makeZooKeeperBroker(t, logDir)
			}
			if state != "stopped" {
				filetest.Must(t, os.Remove(filepath.Join(logDir, ".kafka_cleanshutdown")), os.WriteFile(filepath.Join(logDir, ".lock"), nil, 0o644))
			}
			path := logDir
			switch {
			case place == "copy":
				path = filepath.Join(t.TempDir(), filetest.OrdersPartition)
				filetest.Must(t, fixture.CopyTree(path, filepath.Join(logDir, filetest.OrdersPartition)))
			case place == "archive" && state == "running":
				path = packBesideBroker(t, logDir)
			case place == "archive":
				path = filetest.WriteArchive(t, "data.tar", filetest.TarOf(t, filepath.Dir(logDir), filepath.Base(logDir)))
			case state == "running":
				locktest.Hold(t, logDir)
			}
			if place != "copy" && state != "running" {
				_, exit := answerOf(t, path)
				requireAnswer(t, exit, path)
			} else {
				checkAnswerWithoutStartup(t, path, place)
			}
		})
	}
}

// packBesideBroker returns an archive that ends with a checkpoint which the broker has written meanwhile.
func packBesideBroker(t *testing.T, logDir string) string {
	const watermarks = "replication-offset-checkpoint"
	filetest.SetTimes(t, logDir, filetest.PackedAt, filetest.PackedAt.Add(-time.Minute))
	first := filetest.TarOf(t, logDir, ".")
	filetest.Must(t, os.Chtimes(filepath.Join(logDir, watermarks), time.Time{}, filetest.PackedAt.Add(5*time.Second)))
	return filetest.WriteArchive(t, "data.tar", append(first, filetest.TarOf(t, logDir, watermarks)...))
}

func checkAnswerWithoutStartup(t *testing.T, path, place string) {
	exits := map[string]int{}
	isLocked := place == "log dir"
	isNotApplicable := false
	warnsOfNextStartup := false // recovery also asks what would follow if a running broker crashed now
	for _, command := range []string{"sanity-check", "status", "recovery", "repair"} {
		var out bytes.Buffer
		exits[command] = cmd.Run(cmdtest.BesideIdleBroker(t, path), []string{command, path}, cmd.Streams{Out: &out, Err: &out})
		t.Logf("%s: %s", command, &out)
		warnsOfNextStartup = warnsOfNextStartup || strings.Contains(out.String(), "its next startup wouldn't be safe")
		isNotApplicable = isNotApplicable || strings.Contains(out.String(), "start?  not applicable")
	}
	wantOfStatus := exits["repair"]
	if isLocked {
		wantOfStatus = max(wantOfStatus, 1)
	}
	refusesStartup := warnsOfNextStartup || place == "copy" && exits["recovery"] == 3 // a missing index is enough for that
	if exits["status"] != wantOfStatus || exits["recovery"] != exits["repair"] && !refusesStartup {
		t.Errorf("the exit codes differ: %v", exits)
	}
	if exits["repair"] == 0 && exits["sanity-check"] != 0 {
		t.Errorf("there is nothing to start, but repair passes what sanity-check doesn't: %v", exits)
	}
	if exits["status"] == 0 && !isNotApplicable || isLocked && isNotApplicable {
		t.Errorf("the answer is not applicable: %t, but the exit codes are %v", isNotApplicable, exits)
	}
}

func TestAScriptStartsNoSecondBroker(t *testing.T) {
	logDir := stoppedExample(t)
	filetest.Must(t, os.Remove(filepath.Join(logDir, ".kafka_cleanshutdown")))
	locktest.Hold(t, logDir)
	if exit, said := cmdtest.ExitAndOutput(t, "status", logDir); exit != 1 || !strings.Contains(said, "use kafsck sanity-check") {
		t.Errorf("exit code %d:\n%s", exit, said)
	}
	if exit, said := cmdtest.ExitAndOutput(t, "sanity-check", logDir); exit != 0 {
		t.Errorf("the check for monitoring exits with %d:\n%s", exit, said)
	}
}

var offeredStatus = regexp.MustCompile(`(?m)^(?:next: | +)kafsck status (--.*)$`)

// answerQuestion requires that status stops a script, and offers a command with which all three commands pass.
func answerQuestion(t *testing.T, exit int, logDir, flag string) {
	t.Helper()
	requireAnswer(t, exit, logDir)
	_, said := cmdtest.ExitAndOutput(t, "status", logDir)
	offered := offeredStatus.FindStringSubmatch(said)
	if offered == nil {
		t.Fatalf("status offers no flag:\n%s", said)
	}
	requireAnswer(t, 0, cmdtest.ShellWords(offered[1])...)
	requireAnswer(t, 0, flag, "*", logDir)
	requireAnswer(t, exit, flag, "other-0", logDir)
}

func TestAFlagAnswersTheQuestionAboutADeletedPartition(t *testing.T) {
	logDir := stoppedExample(t)
	makeZooKeeperBroker(t, logDir)
	deleted := filepath.Join(logDir, "scratch-0.0123456789abcdef0123456789abcdef-delete")
	filetest.Must(t, fixture.CopyTree(deleted, filepath.Join(logDir, filetest.OrdersPartition)))
	answerQuestion(t, 3, logDir, "--accept-deletion")
	const risk = "startup completes the deletion of scratch-0 (up to 300 records)"
	if _, said := cmdtest.ExitAndOutput(t, "status --accept-deletion scratch-0", logDir); !strings.Contains(said, risk) {
		t.Errorf("the yes hides the deletion:\n%s", said)
	}

	// The flag answers nothing else, and the rows of the answer come first.
	index := filepath.Join(logDir, filetest.OrdersPartition, batchtest.FileName(0, ".index"))
	filetest.Must(t, os.WriteFile(index, bytes.Repeat([]byte{0x7f}, 80), 0o644))
	requireAnswer(t, 3, "--accept-deletion", "*", logDir)
	_, said := cmdtest.ExitAndOutput(t, "status --all", logDir)
	if row := strings.Index(said, "wrong .index"); !strings.Contains(said, risk) || row < 0 || row > strings.Index(said, "marked as deleted") {
		t.Errorf("the deleted partition distracts from the answer:\n%s", said)
	}
}

func TestAFlagAnswersADoubtAboutLostSegments(t *testing.T) {
	log := drawLog(rand.New(rand.NewPCG(1, 0)))
	for name, removed := range map[string]string{"a gap": batchtest.FileName(log.bases[1], ".*"), "no segments": "0*"} {
		t.Run(name, func(t *testing.T) {
			logDir := t.TempDir()
			partition := filepath.Join(logDir, "drawn-0")
			filetest.Must(t, fixture.CopyTree(partition, log.write(t)), os.WriteFile(filepath.Join(partition, "leader-epoch-checkpoint"), []byte("0\n0\n"), 0o644))
			makeZooKeeperBroker(t, logDir)
			requireAnswer(t, 0, logDir)
			filetest.RemoveMatching(t, partition, removed)
			answerQuestion(t, 1, logDir, "--assume-complete")
		})
	}
}

func TestAPurgedPartitionNeedsNoLog(t *testing.T) {
	logDir := t.TempDir()
	write := func(name, content string) {
		filetest.Must(t, os.WriteFile(filepath.Join(logDir, name), []byte(content), 0o644))
	}
	filetest.Must(t, os.Mkdir(filepath.Join(logDir, "purged-0"), 0o755))
	makeZooKeeperBroker(t, logDir)
	write("purged-0/leader-epoch-checkpoint", "0\n1\n0 40\n")
	for _, name := range []string{"recovery-point", "log-start", "replication"} {
		write(name+"-offset-checkpoint", "0\n1\npurged 0 40\n")
	}
	requireAnswer(t, 0, logDir)
	if _, said := cmdtest.ExitAndOutput(t, "status", logDir); !strings.Contains(said, "missing .log of purged-0") {
		t.Errorf("status doesn't mention the partition:\n%s", said)
	}
	filetest.Must(t, os.Remove(filepath.Join(logDir, ".kafka_cleanshutdown"))) // records may then have followed the checkpoints
	requireAnswer(t, 1, logDir)
}
