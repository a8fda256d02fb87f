package verdicts

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

// This is the law about the exit code: it is never 0 beside an error, a doubt or the advice not to start, and always 0 for
// a healthy partition.

// alarmIn returns the first line of text or JSON that must not come with the exit code 0, or "".
func alarmIn(said string) string {
	for line := range strings.Lines(said) {
		var o struct {
			Type, Severity, Start string
			Code                  finding.Code
			Loose                 bool
			Detail                struct{ RecordsAtRisk bool }
		}
		_ = json.Unmarshal([]byte(line), &o) // a line of text leaves it empty
		isDoubt := o.Severity == "warning" && (o.Code == finding.RecordsUncertain || o.Code == finding.OffsetGap)
		isFault := o.Type == "finding" && (o.Severity == "error" || isDoubt || o.Detail.RecordsAtRisk)
		forbidsStart := o.Type == "status" && o.Start != "yes" && !o.Loose
		if isFault || forbidsStart || strings.Contains(strings.ToLower(line), "don't start") {
			return line
		}
	}
	return ""
}

// stoppedExample returns the example's log dir without its damage.
func stoppedExample(t *testing.T) (logDir string) {
	logDir = filepath.Dir(copyOfExamplePartition(t))
	if exit, said := cmdtest.ExitAndOutput(t, "rebuild-index --only-damaged --in-place", logDir); exit != 0 {
		t.Fatalf("exit %d: %s", exit, said)
	}
	return logDir
}

// drawDamage harms a partition of a log dir, or the files around it, and says how.
func drawDamage(t *testing.T, dice *rand.Rand, logDir string) string {
	partition := filepath.Join(logDir, filetest.OrdersPartition)
	base := exampleSegments[dice.IntN(len(exampleSegments))].First
	file := filepath.Join(partition, batchtest.FileName(base, []string{".log", ".log", ".index", ".timeindex"}[dice.IntN(4)]))
	content, err := os.ReadFile(file)
	filetest.Must(t, err)
	position := dice.IntN(len(content))
	write := func(path string, content []byte) func() {
		return func() { filetest.Must(t, os.WriteFile(path, content, 0o644)) }
	}
	flipped := bytes.Clone(content)
	flipped[position] ^= 1 << dice.IntN(8)
	ways := []struct {
		name  string
		apply func()
	}{
		{"a flipped bit", write(file, flipped)},
		{"a cut", write(file, content[:position])},
		{"zeros", write(file, append(content[:position:position], make([]byte, len(content)-position)...))},
		{"a deleted file", func() { filetest.Must(t, os.Remove(file)) }},
		{"a renamed file", func() { filetest.Must(t, os.Rename(file, file+".orig")) }},
		{"a deleted segment", func() { filetest.RemoveMatching(t, partition, batchtest.FileName(base, ".*")) }},
		{"a log start past the end", write(filepath.Join(logDir, "log-start-offset-checkpoint"), []byte("0\n1\norders 1 5000\n"))},
		{"no metadata log", func() { filetest.Must(t, os.RemoveAll(filepath.Join(logDir, "__cluster_metadata-0"))) }},
	}
	way := ways[dice.IntN(len(ways))]
	way.apply()
	return fmt.Sprintf("%s (%s, position %d)", way.name, filepath.Base(file), position)
}

func TestNoCommandExitsWith0BesideAnAlarm(t *testing.T) {
	for seed := range fixture.Seeds(t, 24) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			dice := rand.New(rand.NewPCG(seed, 0))
			logDir := stoppedExample(t)
			t.Log(drawDamage(t, dice, logDir))
			path, intact := logDir, filepath.Join(fixture.Root(), "example")
			switch seed % 4 {
			case 1:
				filetest.Must(t, os.Remove(filepath.Join(logDir, ".kafka_cleanshutdown")))
			case 2:
				path, intact = filepath.Join(t.TempDir(), filetest.OrdersPartition), filepath.Join(intact, filetest.OrdersPartition)
				filetest.Must(t, fixture.CopyTree(path, filepath.Join(logDir, filetest.OrdersPartition)))
			case 3:
				makeZooKeeperBroker(t, logDir)
			}
			for _, command := range cmd.NewRootCommand(cmd.Streams{}).Commands() {
				switch name := command.Name(); {
				case name == "compare":
					checkExitOfCommand(t, name, path, intact)
				case !slices.Contains(cmdtest.ReadNoPartition, name):
					checkExitOfCommand(t, name, path)
				}
			}
			checkReportsAgree(t, path)
		})
	}
}

// makeZooKeeperBroker turns a directory into the log dir of a stopped broker whose files don't have the topics' settings.
func makeZooKeeperBroker(t *testing.T, logDir string) {
	filetest.Must(t, os.RemoveAll(filepath.Join(logDir, "__cluster_metadata-0")), os.RemoveAll(filepath.Join(logDir, "bootstrap.checkpoint")),
		os.WriteFile(filepath.Join(logDir, "meta.properties"), []byte("version=0\nbroker.id=1\n"), 0o644),
		os.WriteFile(filepath.Join(logDir, ".kafka_cleanshutdown"), nil, 0o644))
}

func checkExitOfCommand(t *testing.T, command string, paths ...string) {
	allFlags, hasOwn := cmdtest.FlagsToTry[command]
	if !hasOwn {
		allFlags = []string{""}
	}
	for _, flags := range allFlags {
		if command == "rebuild-index" && strings.Contains(flags, cmdtest.NewPath) { // it also names the errors that the new files fix
			continue
		}
		for _, format := range []string{"text", "json"} {
			line := command + " " + flags + " -f " + format
			if exit, said := cmdtest.ExitAndOutput(t, line, paths...); exit == 0 && alarmIn(said) != "" {
				t.Errorf("%s exits with 0, but says %s", line, alarmIn(said))
			}
		}
	}
}

// checkReportsAgree compares the reports for CI, the Go API, status and rebuild-index with the exit code of sanity-check.
func checkReportsAgree(t *testing.T, path string) {
	want, _ := cmdtest.ExitAndOutput(t, "sanity-check", path)
	for format, signs := range map[string][]string{"junit": {"<failure", "<error"}, "github": {"::error"}, "sarif": {`"level":"error","message"`, `"executionSuccessful":false`}} {
		exit, said := cmdtest.ExitAndOutput(t, "sanity-check -f "+format, path)
		showsFailure := slices.ContainsFunc(signs, func(sign string) bool { return strings.Contains(said, sign) })
		if exit != want || showsFailure != (want != 0) {
			t.Errorf("%s: exit %d, want %d; it shows a failure: %v", format, exit, want, showsFailure)
		}
	}
	ignore := func(*sanity.Finding) error { return nil }
	summary, _ := sanity.CheckPaths(t.Context(), []string{path}, sanity.Options{Depth: sanity.Records}, ignore) // it isn't healthy after an error
	if summary.Healthy() && want != 0 {
		t.Errorf("the summary is healthy, but sanity-check exits with %d", want)
	}
	if exit, said := cmdtest.ExitAndOutput(t, "status --full", path); exit == 0 && want != 0 {
		t.Errorf("sanity-check exits with %d, but status with 0: %s", want, said)
	}
	if exit, said := cmdtest.ExitAndOutput(t, "rebuild-index", path); exit == 3 && want == 0 {
		t.Errorf("sanity-check passes, but rebuild-index exits with 3: %s", said)
	}
}

// drawnLog has the batches of each segment by its base offset. The last segment may be empty.
type drawnLog struct {
	bases   []int64
	batches map[int64][]batchtest.Batch
}

func drawLog(dice *rand.Rand) drawnLog {
	log := drawnLog{batches: map[int64][]batchtest.Batch{}}
	keys, mostRecords := 3+dice.IntN(40), 1+dice.IntN(4)
	var offset int64
	for range 4 + dice.IntN(4) {
		base := offset
		log.bases = append(log.bases, base)
		for range 15 + dice.IntN(30) {
			records := make([]batchtest.Record, 1+dice.IntN(mostRecords))
			for i := range records {
				records[i] = batchtest.KV(fmt.Sprint(dice.IntN(keys)), strings.Repeat("v", dice.IntN(200)))
			}
			log.batches[base] = append(log.batches[base], batchtest.NewBatch(offset, 1_700_000_000_000+offset, records...))
			offset += int64(len(records))
		}
	}
	if dice.IntN(2) == 0 {
		log.bases = append(log.bases, offset)
	}
	return log
}

// compact keeps only the last record of each key in the first segments, as the cleaner does.
func (log drawnLog) compact(segments int) {
	isOverwritten := map[string]bool{}
	for _, base := range slices.Backward(log.bases[:segments]) {
		var kept []batchtest.Batch
		for _, b := range slices.Backward(log.batches[base]) {
			all := b.Records
			b.Records = nil
			for _, r := range slices.Backward(all) {
				if !isOverwritten[string(r.Key)] {
					b.Records = slices.Insert(b.Records, 0, r)
				}
				isOverwritten[string(r.Key)] = true
			}
			if b.Records != nil {
				kept = slices.Insert(kept, 0, b)
			}
		}
		log.batches[base] = kept
	}
}

// write returns the directory of a partition that has the log, and the indexes that a broker would write.
func (log drawnLog) write(t *testing.T) (partition string) {
	partition = filepath.Join(t.TempDir(), "drawn-0")
	filetest.Must(t, os.Mkdir(partition, 0o755))
	for _, base := range log.bases {
		var content []byte
		for _, b := range log.batches[base] {
			content = b.Append(content)
		}
		for suffix, content := range map[string][]byte{".log": content, ".index": nil, ".timeindex": nil} {
			filetest.Must(t, os.WriteFile(filepath.Join(partition, batchtest.FileName(base, suffix)), content, 0o644))
		}
	}
	if exit, said := cmdtest.ExitAndOutput(t, "rebuild-index --in-place", partition); exit != 0 {
		t.Fatalf("exit %d: %s", exit, said)
	}
	filetest.RemoveMatching(t, partition, "*.bak-*")
	return partition
}

// withOutDir returns a path as the arguments of a command, together with the directory that salvage needs.
func withOutDir(t *testing.T, command, path string) []string {
	t.Helper()
	if command != "salvage" {
		return []string{path}
	}
	return []string{"--out-dir", filepath.Join(t.TempDir(), "saved"), path}
}

func TestHealthyHistoriesExitWith0(t *testing.T) {
	for seed := range fixture.Seeds(t, 20) {
		dice := rand.New(rand.NewPCG(seed, 0))
		log := drawLog(dice)
		cleaned := 0
		if seed%2 == 1 {
			cleaned = 2 + dice.IntN(len(log.bases)-2)
			log.compact(cleaned)
		}
		copied := log.write(t)
		logDir := t.TempDir()
		filetest.Must(t, fixture.CopyTree(filepath.Join(logDir, "drawn-0"), copied), os.WriteFile(filepath.Join(logDir, ".kafka_cleanshutdown"), nil, 0o644))
		if cleaned > 0 {
			filetest.Must(t, os.WriteFile(filepath.Join(logDir, "cleaner-offset-checkpoint"), fmt.Appendf(nil, "0\n1\ndrawn 0 %d\n", log.bases[cleaned]), 0o644))
		}
		atEndOfSegment := fmt.Sprint("lookup --offset ", log.bases[1]-1) // which compaction may have removed
		for _, line := range []string{"dump", "index", "sanity-check", "lookup --timestamp latest", atEndOfSegment, "rebuild-index", "salvage"} {
			for _, path := range []string{copied, logDir} {
				if exit, said := cmdtest.ExitAndOutput(t, line+" -q", withOutDir(t, line, path)...); exit != 0 {
					t.Errorf("seed %d: %s %s exits with %d: %s", seed, line, path, exit, said[max(0, len(said)-1000):])
				}
			}
		}
	}
}

func TestALostSegmentOfACopyIsADoubtUntilItIsAccepted(t *testing.T) {
	for seed := range fixture.Seeds(t, 20) {
		dice := rand.New(rand.NewPCG(seed, 0))
		log := drawLog(dice)
		partition := log.write(t)
		lost := log.bases[1+dice.IntN(len(log.bases)-2)]
		filetest.RemoveMatching(t, partition, batchtest.FileName(lost, ".*"))
		for _, line := range []string{"dump -q", fmt.Sprint("lookup --offset ", lost), "salvage"} {
			if exit, said := cmdtest.ExitAndOutput(t, line, withOutDir(t, line, partition)...); exit != 1 {
				t.Errorf("seed %d: %s exits with %d: %s", seed, line, exit, said[max(0, len(said)-1000):])
			}
		}
		exit, said := cmdtest.ExitAndOutput(t, "sanity-check", partition)
		if exit != 1 || !strings.Contains(said, "--cleanup-policy compact") || !strings.Contains(said, "--format json > known.ndjson") {
			t.Errorf("seed %d: exit %d: %s", seed, exit, said)
		}
		_, found := cmdtest.ExitAndOutput(t, "sanity-check -f json", partition)
		baseline := filepath.Join(t.TempDir(), "known.ndjson")
		filetest.Must(t, os.WriteFile(baseline, []byte(found), 0o644))
		for _, flags := range [][]string{{"--cleanup-policy", "compact"}, {"--baseline", baseline}} {
			if exit, said := cmdtest.ExitAndOutput(t, "sanity-check", append(flags, partition)...); exit != 0 {
				t.Errorf("seed %d: exit %d with %s: %s", seed, exit, flags[0], said)
			}
		}
	}
}

func TestALostSegmentOfABrokerIsADoubtOnEveryScreen(t *testing.T) {
	for seed := range fixture.Seeds(t, 6) {
		dice := rand.New(rand.NewPCG(seed, 0))
		log := drawLog(dice)
		copied, logDir := log.write(t), t.TempDir()
		partition := filepath.Join(logDir, "drawn-0")
		filetest.Must(t, fixture.CopyTree(partition, copied))
		makeZooKeeperBroker(t, logDir)
		if exit, said := cmdtest.ExitAndOutput(t, "status", logDir); exit != 0 {
			t.Fatalf("seed %d: exit %d without a gap: %s", seed, exit, said)
		}
		lost := batchtest.FileName(log.bases[1+dice.IntN(len(log.bases)-2)], ".*")
		filetest.RemoveMatching(t, partition, lost)
		filetest.RemoveMatching(t, copied, lost)
		checkReportsAgree(t, logDir)
		bundle := filepath.Join(t.TempDir(), "report.tar.gz")
		const risk, restore = "records may be missing", "next: restore the missing segments"
		const notYet = "start?  not yet: drawn-0 lacks whole segments"
		for _, c := range []struct{ args, wants []string }{
			{[]string{"status", logDir}, []string{notYet, restore, "--assume-complete drawn-0"}},
			{[]string{"status", copied}, []string{risk, restore, "accept the gap"}},
			{[]string{"report", logDir, "--out", bundle}, []string{risk}},
			{[]string{"status", bundle}, []string{notYet}},
		} {
			exit, said := cmdtest.ExitAndOutput(t, "", c.args...)
			isAbsent := func(want string) bool { return !strings.Contains(said, want) }
			if exit != 1 || slices.ContainsFunc(c.wants, isAbsent) || strings.Contains(said, "healthy") {
				t.Errorf("seed %d: %q exits with %d: %s", seed, c.args, exit, said)
			}
		}
	}
}

func TestAnUnfinishedWriteOnlyFailsAfterACleanShutdown(t *testing.T) {
	for _, want := range []int{0, 3} {
		logDir := stoppedExample(t)
		newest := filepath.Join(logDir, filetest.OrdersPartition, batchtest.FileName(exampleSegments[len(exampleSegments)-1].First, ".log"))
		content, err := os.ReadFile(newest)
		filetest.Must(t, err)
		unfinished := batchtest.NewBatch(300, 1_700_000_000_000, batchtest.KV("key", strings.Repeat("v", 200))).Append(nil)[:100]
		filetest.Must(t, os.WriteFile(newest, append(content, unfinished...), 0o644))
		if want == 0 {
			filetest.Must(t, os.Remove(filepath.Join(logDir, ".kafka_cleanshutdown")))
		}
		for _, command := range []string{"sanity-check", "status"} {
			if exit, said := cmdtest.ExitAndOutput(t, command, logDir); exit != want || strings.Contains(said, "exit code") {
				t.Errorf("%s exits with %d, want %d: %s", command, exit, want, said)
			}
		}
	}
}
