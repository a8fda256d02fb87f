//go:build unix

package disks

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// transfer is a way to bring a partition's directory to another disk.
type transfer struct {
	name string
	// interrupt leaves the files as they are when it stops after some of them. The next one may be half copied.
	interrupt func(b *broker, from, to string, done []string, next string)
	// leavesCompleteCopy means that one directory has all files.
	leavesCompleteCopy bool
}

var transfers = []transfer{
	{"cp", func(b *broker, from, to string, done []string, next string) {
		b.copyFiles(from, to, done)
		b.copyPartly(from, to, next)
	}, true},
	{"mv of the directory", func(b *broker, from, to string, done []string, _ string) {
		b.Must(os.CopyFS(to, os.DirFS(from)))
		b.removeFiles(from, done)
	}, true},
	{"mv of each file", func(b *broker, from, to string, done []string, next string) {
		b.copyFiles(from, to, done)
		b.removeFiles(from, done)
		b.copyPartly(from, to, next)
	}, false},
}

func (b *broker) copyFiles(from, to string, names []string) {
	b.Must(os.MkdirAll(to, 0o755))
	for _, name := range names {
		b.Write(filepath.Join(to, name), b.Read(filepath.Join(from, name)))
	}
}

func (b *broker) removeFiles(dir string, names []string) {
	for _, name := range names {
		b.Remove(filepath.Join(dir, name))
	}
}

// copyPartly copies nothing, or any beginning of a file.
func (b *broker) copyPartly(from, to, name string) {
	if content := b.Read(filepath.Join(from, name)); b.random.IntN(2) == 0 {
		size := []int{0, len(content), b.random.IntN(len(content) + 1)}[b.random.IntN(3)]
		b.Logf("%d of the %d bytes of %s are copied", size, len(content), name)
		b.Write(filepath.Join(to, name), content[:size])
	}
}

// interrupt transfers the first topic in a random order of its files, and stops at a random one.
func (b *broker) interrupt(how transfer) {
	t := b.topics[0]
	var names []string
	for _, path := range b.Glob(t.dirOn(t.home) + "/*") {
		names = append(names, filepath.Base(path))
	}
	if b.random.IntN(4) > 0 { // otherwise they are sorted, as by a shell
		b.random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	}
	stop := b.random.IntN(len(names))
	b.Logf("it stops after %v, and before %v", names[:stop], names[stop:])
	how.interrupt(b, t.dirOn(t.home), t.dirOn(t.other), names[:stop], names[stop])
}

// keyedBatches returns the batches of a topic, each with one record. Some of them delete their key.
func (b *broker) keyedBatches(t *topic) (batches []batchtest.Batch) {
	keys := 2 + b.random.IntN(int(t.acknowledged))
	for offset := range t.acknowledged {
		record := batchtest.KV(fmt.Sprint(b.random.IntN(keys)), fmt.Sprint(offset))
		if b.random.IntN(5) == 0 {
			record.Value = nil
		}
		batches = append(batches, batchtest.NewBatch(offset, scenes.Written.UnixMilli(), record))
	}
	return batches
}

// compact removes the records below an offset that a later one there replaces. The tombstones have expired too.
func compact(batches []batchtest.Batch, cleanedTo int64) (kept []batchtest.Batch) {
	for i, batch := range batches {
		replaces := func(later batchtest.Batch) bool {
			return later.BaseOffset < cleanedTo && bytes.Equal(later.Records[0].Key, batch.Records[0].Key)
		}
		isExpired := batch.Records[0].Value == nil && batch.BaseOffset < cleanedTo
		if !isExpired && !slices.ContainsFunc(batches[i+1:], replaces) {
			kept = append(kept, batch)
		}
	}
	return kept
}

// writeBatches writes the segments from an offset on. The cleaner has merged a later one without batches into the one before.
func (b *broker) writeBatches(d *disk, t *topic, batches []batchtest.Batch, logStart int64) {
	epochs := fmt.Appendf(nil, "0\n1\n0 %d\n", logStart)
	p := &batchtest.Partition{Topic: t.name, TopicID: t.id, Files: map[string][]byte{raw.Epochs: epochs}}
	for base := logStart - logStart%perSegment; base < t.acknowledged; base += perSegment {
		var entries []batchtest.Entry
		for _, batch := range batches {
			if base <= batch.BaseOffset && batch.BaseOffset < base+perSegment {
				entries = append(entries, batch)
			}
		}
		if entries != nil || p.Segments == nil {
			p.Segments = append(p.Segments, batchtest.NewSegment(base, entries...))
		}
	}
	_, err := p.Write(b.At(d.path))
	b.Must(err)
}

var keyedHistories = []history{
	{"plain", func(b *broker, t *topic) { b.writeBatches(t.home, t, b.keyedBatches(t), 0) }},
	{"purged", func(b *broker, t *topic) {
		logStart := 1 + b.random.Int64N(2*perSegment)
		if logStart%perSegment != 0 { // otherwise the broker writes no line
			t.home.purged = append(t.home.purged, t.line(logStart))
		}
		b.writeBatches(t.home, t, b.keyedBatches(t), logStart)
	}},
	{"compacted", func(b *broker, t *topic) {
		t.isCompacted = true
		cleanedTo := t.acknowledged - perSegment*(1+b.random.Int64N(2))
		t.home.cleaned = append(t.home.cleaned, t.line(cleanedTo))
		b.writeBatches(t.home, t, compact(b.keyedBatches(t), cleanedTo), 0)
	}},
}

// addUnregisteredDisk adds a disk that no broker has used yet, as somebody does whose other disks are full.
func (b *broker) addUnregisteredDisk() *disk {
	added := &disk{path: "added", id: cluster.UUID{8}}
	b.Write("added/meta.properties", string(batchtest.MetaProperties(1, scenes.OtherID, added.id)))
	b.disks = append(b.disks, added)
	b.Configure(scenes.Combined, b.paths()...)
	return added
}

// served returns the offsets of the records that a consumer gets from a directory.
func served(dir string) []int64 {
	logStart := raw.Noted(dir, "log-start-offset-checkpoint")
	offsets, _ := recordsIn(dir)
	return slices.DeleteFunc(offsets, func(offset int64) bool { return offset < logStart })
}

func TestTheAdviceKeepsAllRecordsAfterAnInterruptedTransfer(t *testing.T) {
	for _, how := range transfers {
		for _, h := range keyedHistories {
			for seed := range fixture.Seeds(t, 8) {
				t.Run(fmt.Sprint(how.name, "/", h.name, "/", seed), func(t *testing.T) {
					b := generate(t, seed, h)
					topic := b.topics[0]
					want := served(topic.dirOn(topic.home))
					if seed%3 == 2 {
						topic.other = b.addUnregisteredDisk()
					}
					b.interrupt(how)
					switch isStarted := b.operator().followCommands(b.paths()...); {
					case isStarted:
						b.expectServed(want)
					case how.leavesCompleteCopy:
						screen, _ := b.operator().kafsck("status", b.paths()...)
						t.Errorf("a question, although one directory is complete:\n%s", screen)
					default:
						b.expectInLogDirs(want)
					}
				})
			}
		}
	}
}

// expectServed requires that the first topic has one directory, with exactly these records.
func (b *broker) expectServed(want []int64) {
	b.Helper()
	dirs := b.Glob("*/" + b.topics[0].name + "-0")
	if len(dirs) != 1 {
		b.Fatalf("the partition has the directories %v", dirs)
	}
	if !raw.Exists(dirs[0] + "/partition.metadata") {
		b.Errorf("startup would set %s aside", dirs[0])
	}
	if got := served(dirs[0]); !slices.Equal(got, want) {
		b.Errorf("%s serves %v, want %v", dirs[0], got, want)
	}
}

// expectInLogDirs requires that the next check can still find the records of the first topic.
func (b *broker) expectInLogDirs(want []int64) {
	b.Helper()
	var got []int64
	for _, dir := range b.Glob("*/" + b.topics[0].name + "-0*") {
		offsets, _ := recordsIn(dir)
		got = append(got, offsets...)
	}
	for _, offset := range want {
		if !slices.Contains(got, offset) {
			b.Errorf("offset %d has left the log dirs before the operator was asked", offset)
		}
	}
}

// restAndWhole returns a broker whose mv has copied the first topic, and has then removed its first segment and its small files.
func restAndWhole(t *testing.T, seed uint64) (b *broker, rest string, want []int64) {
	b = generate(t, seed, keyedHistories[0])
	topic := b.topics[0]
	rest = topic.dirOn(topic.home)
	want = served(rest)
	removed := []string{"partition.metadata", raw.Epochs}
	for _, path := range b.Glob(rest + "/" + batchtest.FileName(0, ".*")) {
		removed = append(removed, filepath.Base(path))
	}
	transfers[1].interrupt(b, rest, topic.dirOn(topic.other), removed, "")
	return b, rest, want
}

func TestNoRepairWritesIntoADirectoryBeforeItWasCompared(t *testing.T) {
	for seed := range fixture.Seeds(t, 4) {
		b, rest, _ := restAndWhole(t, seed)
		topic := b.topics[0]
		fixture.RequireUnchanged(t, b.At(rest))
		withoutOtherDisk := slices.DeleteFunc(b.paths(), func(path string) bool { return path == topic.other.path })
		for _, given := range [][]string{b.paths(), withoutOtherDisk, {"--config", b.Config, topic.home.path}} {
			if seesMetadata := slices.Contains(given, "data") || given[0] == "--config"; seesMetadata {
				b.operator().kafsck("repair --apply --accept-loss * --keep-in "+filepath.Join(t.TempDir(), "out"), given...)
			}
		}
	}
}

func TestBothChecksPredictWhatStartupDoesWithARestWithoutATopicID(t *testing.T) {
	b, rest, _ := restAndWhole(t, 0)
	if output, exit := b.operator().kafsck("sanity-check", b.paths()...); exit != exitDamage || !strings.Contains(output, "startup renames it to -stray") {
		t.Errorf("exit %d:\n%s", exit, output)
	}
	expectStartup := func(start, outcome string) {
		t.Helper()
		output, _ := b.operator().kafsck("status -f json", b.paths()...)
		if !strings.Contains(output, `"start":"`+start+`"`) || !strings.Contains(output, `"ifStarted":{"outcome":`+outcome) {
			t.Errorf("want %s and %s:\n%s", start, outcome, output)
		}
	}
	expectStartup("later", `"stays"`)
	b.Remove(b.topics[0].dirOn(b.topics[0].other) + "/" + batchtest.FileName(perSegment, ".log"))
	expectStartup("no", `"discards","records":2`)
	b.Write(rest+"/partition.metadata", string(batchtest.PartitionMetadata(b.topics[0].id)))
	expectStartup("no", `"startup-fails"`)
}

func TestANewDiskGetsTheTopicIDThatWasLeftBehind(t *testing.T) {
	b := generate(t, 0, keyedHistories[0])
	topic := b.topics[0]
	from, to := topic.dirOn(topic.home), topic.dirOn(b.addUnregisteredDisk())
	want := served(from)
	b.Rename(from, to)
	b.copyFiles(to, from, []string{"partition.metadata"})
	b.removeFiles(to, []string{"partition.metadata"})
	b.operator().followAdvice(b.paths()...)
	b.expectServed(want)
}

func TestAMergeTakesTheTopicIDFromEitherPart(t *testing.T) {
	b, rest, _ := restAndWhole(t, 0)
	topic := b.topics[0]
	b.Remove("data/__cluster_metadata-0")
	output, exit := b.operator().kafsck("salvage", rest, "--from", topic.dirOn(topic.other), "--for", topic.home.path, "--out-dir", "out")
	if exit != 0 || b.Read("out/t0-0/partition.metadata") != string(batchtest.PartitionMetadata(topic.id)) {
		t.Errorf("exit %d:\n%s", exit, output)
	}
}

func TestALogStartReturnsEvenIfTheLeaderEpochsWereLeftBehind(t *testing.T) {
	for seed := range fixture.Seeds(t, 4) {
		b := generate(t, seed, keyedHistories[1])
		topic := b.topics[0]
		want := served(topic.dirOn(topic.home))
		b.Rename(topic.dirOn(topic.home), topic.dirOn(topic.other))
		b.Remove(topic.dirOn(topic.other) + "/" + raw.Epochs)
		b.operator().followAdvice(b.paths()...)
		b.expectServed(want)
	}
}

func TestLeaderEpochsThatARepairHasWrittenDoNotProveRetention(t *testing.T) {
	for seed := range fixture.Seeds(t, 4) {
		b, rest, want := restAndWhole(t, seed)
		b.Write(rest+"/partition.metadata", string(batchtest.PartitionMetadata(b.topics[0].id)))
		b.Write(rest+"/"+raw.Epochs, fmt.Sprintf("0\n1\n0 %d\n", perSegment))
		if b.operator().followCommands(b.paths()...) {
			b.expectServed(want)
		}
		b.expectInLogDirs(want)

		// Without those epochs, a rest that is seen to be incomplete needs no question.
		b.Remove(rest + "/" + raw.Epochs)
		b.Remove(rest + "/" + batchtest.FileName(2*perSegment, ".log"))
		b.operator().followAdvice(b.paths()...)
		b.expectServed(want)
	}
}

func TestACopyFromBeforeACompactionBringsNoKeyBack(t *testing.T) {
	for seed := range fixture.Seeds(t, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			b := generate(t, seed, history{"copied and then compacted", func(b *broker, t *topic) {
				t.markCompacted()
				batches := b.keyedBatches(t)
				b.writeBatches(t.home, t, compact(batches, t.acknowledged-perSegment), 0)
				b.writeBatches(t.other, t, batches[:1+b.random.IntN(len(batches))], 0)
			}})
			want := served(b.topics[0].dirOn(b.topics[0].home))
			if b.operator().followCommands(b.paths()...) {
				b.expectServed(want)
			}
		})
	}
}
