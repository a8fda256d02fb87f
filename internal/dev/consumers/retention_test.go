//go:build unix

package consumers

import (
	"os"
	"path/filepath"
	"slices"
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

// A follower's truncation leaves the same files as a misled retention, so they don't hold back startup either.
func TestRecordsThatMayHaveExpiredEarlyAreOnlyNoted(t *testing.T) {
	b := newBroker(t, 0)
	b.write(fault{})
	b.deleteSegments(2, 120)
	for _, depth := range []string{"--quick", "--full"} {
		if verdict := b.status(depth); verdict.Start != "yes" || verdict.ExpiredEarly.Records != b.bases[2] {
			t.Fatalf("%s: %+v", depth, verdict)
		}
	}
	if !slices.ContainsFunc(b.run("finding", "sanity-check"), func(l line) bool { return l.Code == "expired-early" }) {
		t.Error("sanity-check has no note")
	}
	// Carry out the note's advice.
	deleted, _ := filepath.Glob(filepath.Join(b.dir, partitionName, "*.log.deleted"))
	out := filepath.Join(t.TempDir(), "saved")
	var output strings.Builder
	cmd.Run(t.Context(), append([]string{"salvage", "--out-dir", out}, deleted...), cmd.Streams{Out: &output, Err: &output})
	b.dir = filepath.Join(out, partitionName)
	if saved := b.run("batch", "dump"); len(saved) < int(b.bases[2]) {
		t.Errorf("%d of %d batches were saved:\n%s", len(saved), b.bases[2], &output)
	}
}
