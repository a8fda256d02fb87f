//go:build unix

package paths

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"os"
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

// receivedLog returns a log as somebody might send it: intact or damaged near its start, as bytes or as text.
// isCarried means that it is a part of another format instead, which a search of a folder skips.
func receivedLog(seed uint64) (data []byte, isCarried bool) {
	random := rand.New(rand.NewPCG(seed, 0))
	profile := []batchtest.Profile{batchtest.Plain(), batchtest.Compressed(), batchtest.Legacy()}[random.IntN(3)]
	profile.Batches = 3 + random.IntN(3)
	log := slices.Clone(batchtest.Generate(seed, profile).Data)
	switch random.IntN(5) {
	case 0:
		log[random.IntN(70)] ^= 1 << random.IntN(8)
	case 1:
		clear(log[:random.IntN(30)])
	case 2:
		log = log[:len(log)-1-random.IntN(20)]
	case 3:
		log = slices.Concat([]byte{0, 0, 1, 0}, log) // the length that precedes the batches in a fetch response
		isCarried = true
	}
	switch random.IntN(4) {
	case 0:
		return []byte(hex.Dump(log)), isCarried
	case 1:
		return []byte(base64.StdEncoding.EncodeToString(log)), isCarried
	}
	return log, isCarried
}

func TestAFileIsTheSameHoweverItArrives(t *testing.T) {
	codeAndPosition := regexp.MustCompile(`"(?:code|position)":[^,]*`)
	for seed := range uint64(60) {
		t.Chdir(t.TempDir())
		data, isCarried := receivedLog(seed)
		path := filetest.Saved(t, "folder/"+[]string{"batch.bin", "segment.log", "download", "paste.txt"}[seed%4], data)
		filetest.PackLogDir(t, "archive.tar", "folder")
		outcome := func(input string) string {
			var records, findings bytes.Buffer
			dumped := cmd.Run(t.Context(), []string{"dump", "-f", `%o %k\n`, input}, cmd.Streams{In: bytes.NewReader(data), Out: &records, Err: new(bytes.Buffer)})
			checked := cmd.Run(t.Context(), []string{"sanity-check", "-f", "json", input}, cmd.Streams{In: bytes.NewReader(data), Out: &findings, Err: new(bytes.Buffer)})
			if records.Len() == 0 {
				t.Errorf("seed %d: dump %s prints no record", seed, input)
			}
			return fmt.Sprintln(dumped, checked, codeAndPosition.FindAllString(findings.String(), -1), &records)
		}
		want := outcome(path)
		inputs := []string{"folder", "archive.tar", "-"}
		if isCarried && !strings.HasSuffix(path, ".log") {
			inputs = []string{"-"}
		}
		for _, input := range inputs {
			if got := outcome(input); got != want {
				t.Errorf("seed %d: %s gives\n%.400s\nbut %s gives\n%.400s", seed, input, got, path, want)
			}
		}
	}
}

func TestAFileThatIsNotUnderstoodIsAnError(t *testing.T) {
	t.Chdir(t.TempDir())
	text := []byte("The consumer fails at this batch.\n")
	for _, input := range []string{filetest.Saved(t, "notes.log", text), filetest.Saved(t, "noise.bin", batchtest.Noise(1, 500)), "-"} {
		for _, line := range []string{"dump", `dump -f %o\n`, "dump --key a", "dump --only-damaged", "dump --tail 1", "sanity-check"} {
			code, said := cmdtest.WithInput(t, text, append(strings.Fields(line), input)...)
			if code != 1 || !strings.Contains(said, "not one of Kafka's files") {
				t.Errorf("%s %s: exit %d\n%s", line, input, code, said)
			}
		}
	}
}

// Windows PowerShell decodes what a program writes, and saves it as lines of UTF-16.
func TestFilesThatPowerShellHasSaved(t *testing.T) {
	t.Chdir(t.TempDir())
	redirected := func(data []byte) []byte {
		converted := []byte{0xff, 0xfe}
		for _, c := range slices.Concat(data, []byte("\r\n")) {
			converted = append(converted, c, 0)
		}
		return converted
	}
	log := batchtest.Generate(1, batchtest.Plain()).Data
	filetest.Saved(t, "plain/batch.bin", log)
	filetest.PackLogDir(t, "plain.tar", "plain")
	segment := filetest.Saved(t, "t-0/00000000000000000000.log", redirected(log))
	renamed := filetest.Saved(t, "batch.bin", redirected(log))
	archive := filetest.Saved(t, "data.tar", redirected(filetest.Content(t, "plain.tar")))
	for input, want := range map[string]int{
		segment: cmdtest.ExitDamage, "t-0": cmdtest.ExitDamage, renamed: cmdtest.ExitFailed, "-": cmdtest.ExitFailed, archive: cmdtest.ExitFailed,
	} {
		for _, command := range []string{"dump", "sanity-check"} {
			if code, said := cmdtest.WithInput(t, redirected(log), command, input); code != want || !strings.Contains(said, "UTF-16") {
				t.Errorf("%s %s: exit %d\n%s", command, input, code, said)
			}
		}
	}
	cmdtest.ExpectOutput(t, cmdtest.ExitDamage, "the original again without >", "sanity-check", "t-0")
	cmdtest.ExpectOutput(t, cmdtest.ExitDamage, `"type":"lookup"`, "lookup", "-f", "json", "--offset", "0", "t-0")
	cmdtest.ExpectOutput(t, 0, "healthy", "sanity-check", filetest.Saved(t, "paste.txt", redirected([]byte(hex.EncodeToString(log)))))
}

// Only a broker stumbles over the files that macOS adds.
func TestFilesThatMacOSAdds(t *testing.T) {
	attributes := append([]byte("\x00\x05\x16\x07\x00\x02\x00\x00Mac OS X        "), make([]byte, 150)...)
	for _, folder := range []string{"top/eight-0", "top/__MACOSX/eight-0"} {
		t.Chdir(t.TempDir())
		if err := fixture.CopyTo("top/eight-0", "kafka-4.4.0/closed/eight-0"); err != nil {
			t.Fatal(err)
		}
		entries, _ := os.ReadDir("top/eight-0")
		for _, e := range entries {
			filetest.Saved(t, folder+"/._"+e.Name(), attributes)
		}
		filetest.PackLogDir(t, "top.tar", "top")
		for _, input := range []string{"top", "top/eight-0", "top.tar"} {
			code, said := cmdtest.WithInput(t, nil, "sanity-check", "--fail-on", "warning", input)
			if noted := strings.Contains(said, "that macOS added"); code != 0 || noted != (folder == "top/eight-0") {
				t.Errorf("%s with attributes in %s: exit %d\n%s", input, folder, code, said)
			}
		}
		filetest.Saved(t, "top/recovery-point-offset-checkpoint", []byte("0\n0\n"))
		if code, said := cmdtest.WithInput(t, nil, "sanity-check", "--fail-on", "warning", "top"); code != 3 {
			t.Errorf("a log dir with attributes in %s: exit %d\n%s", folder, code, said)
		}
	}
}
