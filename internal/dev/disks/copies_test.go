//go:build unix

package disks

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// writeDiverged leaves a copy with records that were never acknowledged, and that the broker has replaced in leader epoch 1.
// That copy may be shorter or longer than the log.
func (b *broker) writeDiverged(t *topic) {
	divergesAt := t.acknowledged - 2*perSegment
	b.writeLog(t.other, t, 0, divergesAt+perSegment*(1+b.random.Int64N(4)))
	t.survivors = b.writeLog(t.home, t, 0, t.acknowledged)
	b.rewrite(t, divergesAt, 1)
}

// rewrite gives the log on the home disk other records from an offset on.
func (b *broker) rewrite(t *topic, from int64, epoch int32) {
	p := &batchtest.Partition{Topic: t.name, TopicID: t.id}
	for base := int64(0); base < t.acknowledged; base += perSegment {
		batch := batchAt(base, "1")
		if base >= from {
			batch = batchAt(base, "rewritten").WithEpoch(epoch)
			t.rewritten = append(t.rewritten, batch.Append(nil))
		}
		p.Segments = append(p.Segments, batchtest.NewSegment(base, batch))
	}
	_, err := p.Write(b.At(t.home.path))
	b.Must(err)
}

// backUp copies a disk, and returns the paths of all disks and of the copy, in any order.
func (b *broker) backUp(d *disk) (paths []string) {
	backup := filepath.Join("backups", d.path)
	b.Logf("%s is a backup", backup)
	b.Must(os.CopyFS(b.At(backup), os.DirFS(b.At(d.path))))
	fixture.RequireUnchanged(b.T, b.At(backup))
	return slices.Insert(b.paths(), b.random.IntN(len(b.disks)+1), backup)
}

// renameLog puts a word before the extension of any log of a topic, so that no broker can parse its name.
func (b *broker) renameLog(t *topic) {
	logs := slices.DeleteFunc(b.Glob("*/"+t.name+"-0/*.log"), func(log string) bool { return len(raw.Read(log)) == 0 })
	if len(logs) > 0 {
		log := logs[b.random.IntN(len(logs))]
		b.Logf("%s is renamed", log)
		b.Rename(log, raw.Beside(log, "-old.log"))
	}
}

func TestAdviceKeepsAllSurvivorsBesideBackupsAndRenamedLogs(t *testing.T) {
	const renamed, backedUp = 1, 2
	forEachBroker(t, slices.Concat(healthyHistories[:1], accidents), func(b *broker) {
		mistakes := 1 + b.random.IntN(renamed|backedUp)
		given := b.paths()
		if mistakes&renamed != 0 {
			b.renameLog(b.topics[0])
		}
		if mistakes&backedUp != 0 {
			given = b.backUp(b.disks[b.random.IntN(len(b.disks))])
		}
		b.operator().followAdvice(given...)
		b.expectSurvivors()
	})
}

func TestAdviceRestoresFromABackupThatWasGivenAsADisk(t *testing.T) {
	forEachBroker(t, healthyHistories[:1], func(b *broker) {
		lost := b.topics[0]
		given := b.backUp(lost.home)
		candidates := append(b.Glob(lost.dirOn(lost.home)+"/*.log"), lost.dirOn(lost.home))
		b.Remove(candidates[b.random.IntN(len(candidates))])
		b.operator().followAdvice(given...)
		b.expectSurvivors()
	})
}

func TestOnlyTheOperatorChoosesBetweenAcknowledgedRecords(t *testing.T) {
	for _, c := range []struct {
		name, why string
		write     func(*broker, *topic)
	}{
		{"created twice", "created twice", func(b *broker, t *topic) { b.rewrite(t, 0, 1) }},
		{"written twice in one epoch", "a different intact batch at offset 4", func(b *broker, t *topic) { b.rewrite(t, 2*perSegment, 0) }},
		{"committed on both disks", "committed different records", func(b *broker, t *topic) {
			b.rewrite(t, 2*perSegment, 1)
			t.other.loaded = append(t.other.loaded, t.line(t.acknowledged))
		}},
		{"begins later, although retention isn't due", "may have been deleted on purpose", func(b *broker, t *topic) {
			b.writeLog(t.home, t, perSegment, t.acknowledged)
		}},
		{"compacted, with a size limit", "whether you need offsets 0-1", func(b *broker, t *topic) {
			t.isCompacted = true
			t.hasSizeLimit = true
			b.Remove(t.dirOn(t.other))
			b.writeLog(t.other, t, 0, perSegment)
			b.writeLog(t.home, t, 2*perSegment, t.acknowledged)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := generate(t, 0, history{c.name, func(b *broker, t *topic) {
				b.writeLog(t.other, t, 0, t.acknowledged)
				c.write(b, t)
			}})
			output, _ := b.operator().kafsck("status", b.paths()...)
			a := b.operator().status(b.paths()...)
			if a.Start != "no" || a.Command != "" || !strings.Contains(strings.Join(strings.Fields(output), " "), c.why) {
				t.Errorf("%+v\n%s", a, output)
			}
		})
	}
}

// Without directory ids, a duplicate must not make two disks look like a disk and its backup.
func TestADuplicateHidesNoLossInAnotherPartition(t *testing.T) {
	b := generate(t, 0, history{"moved while written", func(b *broker, t *topic) {
		b.writeLog(t.other, t, 0, t.acknowledged-perSegment)
		b.addTopic(history{"copied", func(b *broker, t *topic) {
			b.writeLog(t.home, t, 0, t.acknowledged)
			b.writeLog(t.other, t, 0, t.acknowledged)
		}})
	}})
	for _, path := range b.paths() {
		b.EditMeta(path, "directory.id=.*", "")
	}
	output, _ := b.operator().kafsck("sanity-check", b.paths()...)
	if !strings.Contains(output, "partition-duplicate") || !strings.Contains(output, "records-missing") {
		t.Error(output)
	}
}
