//go:build unix

package consumers

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// deleteSegments does what retention does to the first segments, up to the removal of their files.
// zeros is how many bytes of zeros their time indexes end in.
func (b *broker) deleteSegments(count, zeros int) {
	partition := filepath.Join(b.dir, partitionName)
	for _, base := range b.bases[:count] {
		files, _ := filepath.Glob(filepath.Join(partition, batchtest.FileName(base, ".*")))
		for _, file := range files {
			content, err := os.ReadFile(file)
			if strings.HasSuffix(file, ".timeindex") {
				content = append(content, make([]byte, zeros)...)
			}
			if err != nil || os.WriteFile(file+".deleted", content, 0o600) != nil || os.Remove(file) != nil {
				b.Fatalf("%s can't be renamed", file)
			}
		}
	}
	epochs := batchtest.EpochCheckpoint(batchtest.EpochStart{Offset: b.bases[count]})
	if err := os.WriteFile(filepath.Join(partition, "leader-epoch-checkpoint"), epochs, 0o600); err != nil {
		b.Fatal(err)
	}
}

func TestOrdinaryDeletedSegmentsDoNotHoldBackStartup(t *testing.T) {
	b := newBroker(t, 0)
	b.write(fault{})
	b.deleteSegments(2, 0)
	if verdict := b.status("--full"); verdict.Start != "yes" {
		t.Errorf("%+v", verdict)
	}
}

func TestAdviceSavesRecordsThatExpiredEarly(t *testing.T) {
	b := newBroker(t, 0)
	b.write(fault{})
	b.deleteSegments(2, 120)
	for _, depth := range []string{"--quick", "--full"} {
		if verdict := b.status(depth); verdict.Start != "no" {
			t.Fatalf("%s: %+v", depth, verdict)
		}
	}
	out := filepath.Join(t.TempDir(), "saved")
	for command := range strings.SplitSeq(b.status("--full").Command, " && ") {
		words := strings.Fields(strings.ReplaceAll(command, " OUT", " "+out))
		var output strings.Builder
		if words[0] == "kafsck" {
			cmd.Run(t.Context(), words[1:], cmd.Streams{Out: &output, Err: &output})
		} else if err := exec.Command(words[0], words[1:]...).Run(); err != nil {
			t.Fatalf("%s: %v", command, err)
		}
	}
	if verdict := b.status("--full"); verdict.Start != "yes" {
		t.Errorf("after the advice: %+v", verdict)
	}
	b.dir = filepath.Join(out, partitionName)
	if saved := b.run("batch", "dump"); len(saved) < int(b.bases[2]) {
		t.Errorf("%d of %d batches were saved", len(saved), b.bases[2])
	}
}
