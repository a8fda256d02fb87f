//go:build unix

package disks

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// forEachSecondCopy generates brokers with a copy of the first topic on its other disk. That is either a duplicate, or has the
// name t0-0.bak. The test gets its path, and the arguments for a quick or a full check.
func forEachSecondCopy(t *testing.T, seeds uint64, h history, test func(b *broker, second string, args []string)) {
	for _, name := range []string{"t0-0", "t0-0.bak"} {
		for seed := range fixture.Seeds(t, seeds) {
			t.Run(fmt.Sprint(name, "/", seed), func(t *testing.T) {
				b := generate(t, seed, h)
				topic := b.topics[0]
				second := filepath.Join(topic.other.path, name)
				if second != topic.dirOn(topic.other) {
					b.Rename(topic.dirOn(topic.other), second)
				}
				depth := []string{"--quick", "--quick", "--full"}[b.random.IntN(3)]
				test(b, second, append(b.paths(), depth))
			})
		}
	}
}

// writePurged leaves a copy from before a short retention.ms has removed some or all segments.
func (b *broker) writePurged(t *topic) {
	batches := b.keyedBatches(t)
	copied := min(len(batches), 1+b.random.IntN(2*len(batches)))
	b.writeBatches(t.other, t, batches[:copied], 0)
	logStart := perSegment * (1 + b.random.Int64N(t.acknowledged/perSegment))
	b.Logf("the log starts at %d of %d", logStart, t.acknowledged)
	if logStart == t.acknowledged {
		b.writeLog(t.home, t, logStart, logStart)
	} else {
		b.writeBatches(t.home, t, batches, logStart)
	}
	// Without new files and without its epochs, the directory would be exactly what an interrupted mv leaves.
	hasNewFiles := copied < len(batches) || logStart == t.acknowledged
	switch epochs, choice := t.dirOn(t.home)+"/"+raw.Epochs, b.random.IntN(4); {
	case choice == 0 && hasNewFiles:
		b.Remove(epochs)
	case choice <= 1:
		b.Write(epochs, "0\n0\n")
	}
}

func TestPurgedRecordsOnlyReturnAfterAQuestion(t *testing.T) {
	forEachSecondCopy(t, 12, history{"copied and then purged", (*broker).writePurged}, func(b *broker, second string, args []string) {
		home := b.topics[0].dirOn(b.topics[0].home)
		want, copied := served(home), served(second)
		// A repair may take a batch from the copy, but none of the purged ones with it.
		isCopied := len(want) > 0 && slices.Contains(copied, want[0])
		if isCopied && len(raw.Read(home+"/"+raw.Epochs)) > len("0\n0\n") && b.random.IntN(2) == 0 {
			b.spoilFirstBatch(raw.Files(home, ".log")[0])
		}
		if b.random.IntN(4) == 0 { // it raises another doubt about the copy
			b.Write(second+"/"+batchtest.FileName(0, ".log.gz"), "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03 and so on")
		}
		b.operator().followCommands(args...)
		b.expectInLogDirs(slices.Concat(want, copied))
		if got := served(home); !slices.Equal(got, want) {
			b.Errorf("%s has %v before any question, want %v", home, got, want)
		}
	})
}

// writeRecreated leaves the old directory on a disk without which the broker has run, so that it has begun again at offset 0.
func (b *broker) writeRecreated(t *topic) {
	const laterEpoch = 2
	b.writeBatches(t.other, t, b.keyedBatches(t)[:1+b.random.Int64N(t.acknowledged)], 0)
	end := perSegment * b.random.Int64N(t.acknowledged/perSegment+1)
	t.home.loaded[0] = t.line(end)
	if end > perSegment && b.random.IntN(2) == 0 {
		t.isCompacted = true
		t.home.cleaned = append(t.home.cleaned, t.line(end-perSegment))
	}
	batches := b.keyedBatches(t)[:end]
	for i := range batches {
		batches[i].Records[0].Value = []byte("new")
		batches[i] = batches[i].WithEpoch(laterEpoch)
	}
	b.writeBatches(t.home, t, batches, 0)
	b.Write(t.dirOn(t.home)+"/"+raw.Epochs, fmt.Sprintf("0\n1\n%d 0\n", laterEpoch))
}

func TestARecreatedPartitionKeepsBothLogsUntilTheOperatorHasChosen(t *testing.T) {
	forEachSecondCopy(t, 8, history{"created anew", (*broker).writeRecreated}, func(b *broker, second string, args []string) {
		home := b.topics[0].dirOn(b.topics[0].home)
		old, current := logsOf(second), logsOf(home)
		b.operator().followCommands(args...)
		if !bytes.Equal(logsOf(second), old) || !bytes.Equal(logsOf(home), current) {
			b.Error("records have left before the operator was asked")
		}
	})
}

// writeTwice leaves two equal directories. Each batch but the first of a log gets an index entry, so that a quick check can skip that.
func (b *broker) writeTwice(t *topic) {
	t.isCompacted = b.random.IntN(2) == 0
	batches := b.keyedBatches(t)
	for i := range batches {
		batches[i].Records[0].Value = batchtest.Noise(uint64(i), 5000)
	}
	b.writeBatches(t.home, t, batches, 0)
	b.writeBatches(t.other, t, batches, 0)
}

// spoilFirstBatch either flips one bit, which a repair can correct, or overwrites several bytes.
func (b *broker) spoilFirstBatch(log string) {
	content := []byte(b.Read(log))
	first := content[:sizeOfBatch(content)]
	if b.random.IntN(2) == 0 {
		first[len(first)-2] ^= 1
	} else {
		copy(first[len(first)-6:], "XYZZYX")
	}
	b.Logf("%s is damaged", log)
	b.Write(log, string(content))
}

func logsOf(dir string) (content []byte) {
	for _, log := range raw.Files(dir, ".log") {
		content = append(content, raw.Read(log)...)
	}
	return content
}

func TestTheIntactCopyOfABatchIsKeptEvenAfterAQuickCheck(t *testing.T) {
	forEachSecondCopy(t, 12, history{"copied", (*broker).writeTwice}, func(b *broker, second string, args []string) {
		home := b.topics[0].dirOn(b.topics[0].home)
		want := logsOf(home)
		closed := b.random.Perm(len(raw.Files(home, ".log")) - 1)
		damaged := [][]string{{home}, {home}, {second}, {home, second}}[b.random.IntN(4)]
		for i, dir := range damaged {
			b.spoilFirstBatch(raw.Files(dir, ".log")[closed[i]])
		}
		if !b.operator().followCommands(args...) {
			if needsMixOfCompactedLogs := len(damaged) > 1 && b.topics[0].isCompacted; !needsMixOfCompactedLogs {
				b.Error("a question, although each batch is intact in one copy")
			}
			return
		}
		if dirs := b.Glob("*/t0-0"); len(dirs) != 1 || !bytes.Equal(logsOf(dirs[0]), want) {
			b.Errorf("the broker may start, although %v lacks an intact batch", dirs)
		}
	})
}

// writeEmptiedBeginning leaves two equal directories of a compacted topic, whose first segments have no records any more.
func (b *broker) writeEmptiedBeginning(t *topic) {
	t.markCompacted()
	emptied := 1 + b.random.IntN(3)
	for _, d := range []*disk{t.home, t.other} {
		b.writeLog(d, t, 0, t.acknowledged)
		for _, log := range b.Glob(t.dirOn(d) + "/*.log")[:emptied] {
			for _, extension := range []string{".log", ".index", ".timeindex"} {
				b.Write(raw.Beside(log, extension), "")
			}
		}
	}
}

func TestEmptySegmentsInASecondCopyAreNoLoss(t *testing.T) {
	forEachSecondCopy(t, 6, history{"compacted", (*broker).writeEmptiedBeginning}, func(b *broker, second string, args []string) {
		topic := b.topics[0]
		home := topic.dirOn(topic.home)
		want := served(home)
		var moved []string
		for base := range perSegment * (1 + b.random.Int64N(want[0]/perSegment)) {
			for _, file := range b.Glob(home + "/" + batchtest.FileName(base, ".*")) {
				moved = append(moved, filepath.Base(file))
			}
		}
		if isOnlyAPart := second == topic.dirOn(topic.other) && b.random.IntN(3) > 0; isOnlyAPart {
			b.Remove(second)
			b.copyFiles(home, second, moved)
		}
		b.removeFiles(home, moved)
		if !b.operator().followCommands(args...) {
			b.Fatal("the advice ends at a question, although no record is missing")
		}
		b.expectServed(want)
	})
}
