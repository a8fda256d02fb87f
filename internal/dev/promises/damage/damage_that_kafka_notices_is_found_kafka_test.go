//go:build kafka

package damage

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/recordbatch"
)

// TestDamageThatChangesKafkasAnswers damages one file of a partition that a real broker has
// written, and asks Kafka's own classes what has changed. Five laws must hold:
//
//  1. If clients get other answers, sanity-check exits with 3.
//  2. If sanity-check has an error about the content of the file, index and dump exit with 3 too.
//  3. After rebuild-index --only-damaged of a damaged index, clients get the old answers again.
//  4. Each word by which Kafka's dump tool shows the damage is in the output of dump too.
//  5. If a damaged index changes the answer for a timestamp, lookup exits with 3. Otherwise it doesn't say so.
func TestDamageThatChangesKafkasAnswers(t *testing.T) {
	for release, partitions := range closedPartitions(t) {
		t.Run(release, func(t *testing.T) {
			k := oracle.Open(t)
			changed := 0
			seeds := fixture.Seeds(t, 40)
			for seed := range seeds {
				random := rand.New(rand.NewPCG(seed, 59))
				if runTrial(t, k, random, seed, partitions[random.IntN(len(partitions))]) {
					changed++
				}
			}
			if seeds >= 20 && changed == 0 {
				t.Error("no damage has changed an answer of Kafka")
			}
		})
	}
}

// closedPartitions returns, by release, the partitions that its broker has closed. Each is listed
// once for each of its segments, so that those with more files are chosen more often.
func closedPartitions(t *testing.T) map[string][]string {
	dirs := map[string]string{
		"4.4": fixture.Copy(t, "kafka-4.4.0/closed"),
		"3.9": fixture.Copy(t, "legacy/3.9.1/closed"),
		"2.8": t.TempDir(),
	}
	if err := fixture.Unpack(dirs["2.8"], filepath.Join(fixture.Root(), "answers", "kafka-2.8.2.tar.zst")); err != nil {
		t.Fatal(err)
	}
	all := map[string][]string{}
	for release, dir := range dirs {
		logs, _ := filepath.Glob(filepath.Join(dir, "*-[0-9]*", "*.log"))
		for _, log := range logs {
			// A shutdown doesn't close the metadata log, and UnifiedLog doesn't serve it.
			partition := filepath.Dir(log)
			isMetadata := strings.HasPrefix(filepath.Base(partition), "__cluster_metadata")
			if info, err := os.Stat(log); err == nil && info.Size() > 0 && !isMetadata {
				all[release] = append(all[release], partition)
			}
		}
	}
	return all
}

// runTrial damages a copy of a partition and checks the laws. It reports whether Kafka's answers
// have changed.
func runTrial(t *testing.T, k *oracle.Client, random *rand.Rand, seed uint64, source string) bool {
	logDir := t.TempDir()
	partition := filepath.Join(logDir, filepath.Base(source))
	if err := os.CopyFS(partition, os.DirFS(source)); err != nil {
		t.Fatal(err)
	}
	filetest.Overwrite(t, logDir, ".kafka_cleanshutdown", nil)
	if said, _, code := cmdtest.Run(t, "sanity-check", partition); code != cmdtest.ExitOK {
		t.Fatalf("%s: exit %d before any damage\n%s", source, code, said)
	}
	file := chooseFile(t, random, partition)
	toolArgs := []string{"--files", file, "--deep-iteration"}
	offsets, timestamps := lookupTargets(t, partition)
	answers := func() map[string][]string { return k.Answers(partition, offsets, timestamps) }
	before, wordsBefore := answers(), toolWords(k.Dump(toolArgs...))

	how := damageFile(t, random, file)
	fail := func(format string, args ...any) {
		t.Helper()
		t.Errorf("seed %d, %s/%s, %s: %s", seed, filepath.Base(source), filepath.Base(file), how, fmt.Sprintf(format, args...))
	}
	after := answers()
	changed := differentAnswers(before, after)
	if filepath.Ext(file) != ".log" {
		if err := checkLookups(t, partition, timestamps, before["lookups"], after["lookups"]); err != nil {
			fail("%v", err)
		}
	}
	said, _, code := cmdtest.Run(t, "sanity-check", "-f", "json", partition)
	if len(changed) > 0 && code != cmdtest.ExitDamage {
		fail("%v changed, but sanity-check exits with %d\n%s", changed, code, said)
	}
	errorCodes := contentErrors(t, said, file)
	for _, command := range [][]string{{"index"}, {"dump", "--deep-iteration"}, {"dump", "--verify-index-only"}} {
		if len(errorCodes) == 0 {
			break
		}
		if _, _, code := cmdtest.Run(t, append(command, partition)...); code != cmdtest.ExitDamage {
			fail("sanity-check finds %v, but %v exits with %d", errorCodes, command, code)
		}
	}
	// A moved offset that fits the rules of another release is valid, although Kafka's tool complains.
	if _, err := os.Stat(file); err == nil && (len(changed) > 0 || code != cmdtest.ExitOK) {
		stdout, stderr, _ := cmdtest.Run(t, append([]string{"dump"}, toolArgs...)...)
		ours := damageWords(string(stdout), string(stderr))
		for word := range toolWords(k.Dump(toolArgs...)) {
			if !wordsBefore[word] && !ours[word] {
				fail("Kafka's tool says %q, but dump doesn't\n%s", word, stderr)
			}
		}
	}
	if filepath.Ext(file) != ".log" && (len(changed) > 0 || len(errorCodes) > 0) {
		said, _, _ := cmdtest.Run(t, "rebuild-index", "--only-damaged", "--in-place", partition)
		if left := differentAnswers(before, answers()); len(left) > 0 {
			fail("%v still differ after rebuild-index\n%s", left, said)
		}
		if said, _, code := cmdtest.Run(t, "sanity-check", partition); code != cmdtest.ExitOK {
			fail("sanity-check exits with %d after rebuild-index\n%s", code, said)
		}
	}
	return len(changed) > 0
}

// checkLookups runs lookup for each timestamp, and compares its verdict with Kafka's answers before and after the
// damage. after is empty if the partition no longer loads.
func checkLookups(t *testing.T, partition string, timestamps []int64, before, after []string) error {
	for i, answer := range after {
		at := time.UnixMilli(timestamps[i]).UTC().Format(time.RFC3339Nano)
		said, _, code := cmdtest.Run(t, "lookup", "-f", "json", "--timestamp", at, partition)
		changed := answer != before[i]
		missed := changed && code != cmdtest.ExitDamage
		falseAlarm := !changed && bytes.Contains(said, []byte(`"misled":`))
		if missed || falseAlarm {
			return fmt.Errorf("for %s, Kafka answered %s and now answers %s, but lookup exits with %d\n%s", at, before[i], answer, code, said)
		}
	}
	return nil
}

func differentAnswers(a, b map[string][]string) (kinds []string) {
	for _, kind := range slices.Sorted(maps.Keys(a)) {
		if !slices.Equal(a[kind], b[kind]) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// scriptWords are what public scripts search for in the text of Kafka's tool.
var scriptWords = regexp.MustCompile(`Exception|invalid bytes|isvalid: false|Mismatches in|Found timestamp mismatch|Found out of order timestamp|not found in the log|Non-consecutive offsets`)

// damageWords returns the words that each stream has.
func damageWords(stdout, stderr string) map[string]bool {
	words := map[string]bool{}
	for stream, text := range map[string]string{"stdout": stdout, "stderr": stderr} {
		for _, word := range scriptWords.FindAllString(text, -1) {
			words[word+" on "+stream] = true
		}
	}
	return words
}

func toolWords(d *oracle.Dump) map[string]bool {
	if d.Exception != nil {
		return damageWords(d.Stdout, d.Stderr+"Exception")
	}
	return damageWords(d.Stdout, d.Stderr)
}

// contentErrors returns the codes of the errors about the batches or entries of a file.
func contentErrors(t *testing.T, objects []byte, file string) (codes []string) {
	aboutContent := regexp.MustCompile(`^(batch|log|offset|index|timeindex|txnindex)-`)
	for line := range bytes.Lines(objects) {
		var f struct{ Code, Severity, File string }
		if err := json.Unmarshal(line, &f); err != nil {
			t.Fatal(err)
		}
		if f.Severity == "error" && f.File == file && aboutContent.MatchString(f.Code) {
			codes = append(codes, f.Code)
		}
	}
	return codes
}

func logHeaders(t *testing.T, data []byte) (headers []recordbatch.Batch) {
	for b, err := range recordbatch.Headers(bytes.NewReader(data), int64(len(data)), 0) {
		if err != nil {
			t.Fatal(err)
		}
		headers = append(headers, *b)
	}
	return headers
}

// lookupTargets returns the first and the last offset and the largest timestamp of each batch of
// a partition.
func lookupTargets(t *testing.T, partition string) (offsets, timestamps []int64) {
	timestamps = []int64{0}
	logs, _ := filepath.Glob(filepath.Join(partition, "*.log"))
	for _, log := range logs {
		data, err := os.ReadFile(log)
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range logHeaders(t, data) {
			offsets = append(offsets, b.Offset, b.LastOffset())
			timestamps = append(timestamps, max(0, b.MaxTimestamp))
		}
	}
	slices.Sort(timestamps)
	return slices.Compact(offsets), slices.Compact(timestamps)
}

// chooseFile returns a log or an index that isn't empty.
func chooseFile(t *testing.T, random *rand.Rand, partition string) string {
	var files []string
	for _, pattern := range []string{"*.log", "*index"} {
		paths, _ := filepath.Glob(filepath.Join(partition, pattern))
		for _, path := range paths {
			if info, err := os.Stat(path); err == nil && info.Size() > 0 {
				files = append(files, path)
			}
		}
	}
	if len(files) == 0 {
		t.Fatalf("%s has no records", partition)
	}
	return files[random.IntN(len(files))]
}

// damageFile changes a file in one of the ways in which disks, copies and people do, and returns
// its name.
func damageFile(t *testing.T, random *rand.Rand, file string) string {
	old, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	put := func(position int, content []byte) []byte {
		data := bytes.Clone(old)
		copy(data[position:], content)
		return data
	}
	flip := func(position int) []byte { return put(position, []byte{old[position] ^ 1<<random.IntN(8)}) }
	garbage := make([]byte, 64)
	for i := range garbage {
		garbage[i] = byte(random.Uint32())
	}
	width := map[string]int{".log": 1, ".index": 8, ".timeindex": 12, ".txnindex": 34}[filepath.Ext(file)]
	at := random.IntN(len(old))
	entry := at / width * width
	ways := map[string][]byte{
		"a flipped bit":    flip(at),
		"cut":              old[:at],
		"zeros":            put(entry, make([]byte, 512)),
		"zeros at the end": slices.Concat(old, make([]byte, width*[]int{1, 100, 4096}[random.IntN(3)])),
		"garbage":          put(at, garbage),
	}
	if filepath.Ext(file) == ".log" {
		headers := logHeaders(t, old)
		batch := int(headers[random.IntN(len(headers))].Position)
		ways["a flipped offset"] = flip(batch + random.IntN(6))
		ways["a flipped length"] = flip(batch + 8 + random.IntN(4))
		ways["a zeroed header"] = put(batch, make([]byte, recordbatch.HeaderSize))
		for _, b := range headers {
			switch int64(at) - b.Position {
			case 0: // compaction leaves the same file
				delete(ways, "cut")
			case 6, 7: // the offset may move into a gap that compaction has left
				delete(ways, "a flipped bit")
			case 12, 13, 14, 15: // a lookup returns the leader epoch, but a wrong one is only a warning
				delete(ways, "a flipped bit")
			}
		}
	} else {
		ways["cut between entries"] = old[:entry]
		ways["emptied"] = []byte{}
		ways["one entry dropped"] = slices.Concat(old[:entry], old[entry+width:])
		ways["deleted"] = nil
	}
	names := slices.Sorted(maps.Keys(ways))
	how := names[random.IntN(len(names))]
	if how == "deleted" {
		err = os.Remove(file)
	} else {
		err = os.WriteFile(file, ways[how], 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	return how
}
