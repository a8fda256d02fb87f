//go:build unix

package paths

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

// The log dir of these tests has the topics a and b, whose partitions are copies of one with many segments.
const partitionsOfEachTopic = 6

// drawnSelection is one way to select some indexes of that log dir.
type drawnSelection struct {
	args    []string
	indexes []string
}

func logDirToSelectFrom(t *testing.T) string {
	t.Helper()
	source := filepath.Join(fixture.Copy(t, "kafka-4.4.0/closed"), "full-index-0")
	dir := t.TempDir()
	filetest.Put(t, filepath.Join(dir, "meta.properties"), []byte("version=0\nbroker.id=1\n"))
	filetest.Put(t, filepath.Join(dir, ".kafka_cleanshutdown"), nil)
	for _, topic := range []string{"a", "b"} {
		for number := range partitionsOfEachTopic {
			for _, file := range matching(t, filepath.Join(source, "0*")) {
				filetest.Saved(t, fmt.Sprintf("%s/%s-%d/%s", dir, topic, number, filepath.Base(file)), filetest.Content(t, file))
			}
		}
	}
	cmdtest.MustDo(t, "kafsck rebuild-index --in-place --all "+dir) // with the default interval
	return dir
}

// drawSelection selects the newest segments of the first partitions of the topic a.
func drawSelection(t *testing.T, random *rand.Rand, dir string) (s drawnSelection) {
	t.Helper()
	partitions := matching(t, dir+"/a-*")[:1+random.IntN(partitionsOfEachTopic)]
	segments := len(matching(t, partitions[0]+"/*.log"))
	newest := []int{1, segments - 1, segments}[random.IntN(3)]
	for _, partition := range partitions {
		s.indexes = append(s.indexes, matching(t, partition+"/*.index")[segments-newest:]...)
	}
	switch random.IntN(3) {
	case 0:
		s.args = s.indexes
		return s
	case 1:
		s.args = partitions
	default:
		s.args = []string{"--topic", "a", "--partition", fmt.Sprint("0-", len(partitions)-1), dir}
	}
	if newest < segments {
		s.args = append(s.args, "--newest", fmt.Sprint(newest))
	}
	return s
}

func advisedRebuild(t *testing.T, args ...string) string {
	t.Helper()
	_, said := cmdtest.WithInput(t, nil, args...)
	command := cmdtest.NextCommandIn(said, "")
	if !strings.HasPrefix(command, "kafsck rebuild-index ") || strings.Contains(command, " --all") {
		t.Fatalf("%v advises %q:\n%s", args, command, said)
	}
	return command
}

func TestAnAdvisedRebuildFixesExactlyTheSelection(t *testing.T) {
	dir := logDirToSelectFrom(t)
	all := matching(t, dir+"/*/*.index")
	garbage := bytes.Repeat([]byte{0xff}, 8)
	random := rand.New(rand.NewPCG(1, 4))
	for range 15 {
		for _, adviser := range []string{"sanity-check", "index", "dump", "rebuild-index"} {
			for _, index := range all {
				filetest.Put(t, index, garbage)
			}
			selection := drawSelection(t, random, dir)
			advised := advisedRebuild(t, append([]string{adviser}, selection.args...)...)
			for command := range strings.SplitSeq(advised, " && ") {
				cmdtest.MustDo(t, command)
			}
			rebuilt := slices.DeleteFunc(slices.Clone(all), func(index string) bool { return bytes.Equal(filetest.Content(t, index), garbage) })
			if !slices.Equal(rebuilt, selection.indexes) {
				t.Fatalf("%s %v advises %s, which rebuilds %v", adviser, selection.args, advised, rebuilt)
			}
			for _, backup := range matching(t, dir+"/*/*.bak-*") {
				os.Remove(backup)
			}
		}
	}
}

func TestAdviceRepeatsARelativeTimeAsADate(t *testing.T) {
	dir := logDirToSelectFrom(t)
	for _, index := range matching(t, dir+"/*/*.index") {
		filetest.Put(t, index, []byte("corrupt"))
	}
	now := clock.Now(t.Context())
	for topic, written := range map[string]time.Time{"a": now, "b": now.Add(-3 * time.Hour)} {
		for _, file := range matching(t, dir+"/"+topic+"-*/*") {
			if err := os.Chtimes(file, written, written); err != nil {
				t.Fatal(err)
			}
		}
	}
	advised := advisedRebuild(t, "sanity-check", "--modified-since", "2h", dir)
	if strings.Contains(advised, " 2h ") {
		t.Errorf("%s selects less the later it is run", advised)
	}
	cmdtest.MustDo(t, advised)
	cmdtest.ExpectOutput(t, cmdtest.ExitOK, "healthy", "sanity-check", "--topic", "a", dir)
	cmdtest.ExpectOutput(t, cmdtest.ExitDamage, "index-size", "sanity-check", "--topic", "b", dir)
}
