//go:build kafka && unix

package disks

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/finding"
)

func TestCompactionContinuesAfterMovesBetweenDisks(t *testing.T) {
	const cleanerOffsets, batch = "cleaner-offset-checkpoint", 50
	s := &scenes.Scene{T: t, Root: t.TempDir()}
	o := operator{T: t, context: t.Context}
	first, second := s.At("first"), s.At("second")
	compacted := map[string]string{"cleanup.policy": "compact", "internal.segment.bytes": "1000", "min.cleanable.dirty.ratio": "0.01"}
	broker := oracle.Open(t).ClusterUp(oracle.BrokerOpts{
		Format: true, Create: []oracle.Topic{{Name: "keyed", Partitions: 1, Config: compacted}},
		Properties: map[string]string{"log.cleaner.backoff.ms": "100", "log.segment.delete.delay.ms": "100", "log.initial.task.delay.ms": "0"},
	}, first+","+second)
	t.Chdir(s.Root)
	var end int64
	// compactOn writes two segments, and waits until the cleaner has got to the last one.
	compactOn := func(disk string) {
		records := oracle.Produce{Topic: "keyed", Count: batch, Codec: "none"}
		broker.Produce(records, records)
		end += 2 * batch
		oracle.Wait(t, "the compaction", func() bool { return raw.Noted(filepath.Join(disk, "keyed-0"), cleanerOffsets) >= end-batch })
	}
	isReported := func() bool {
		output, _ := o.kafsck("sanity-check", first, second)
		return strings.Contains(output, string(finding.CleanerOffsetLeftBehind))
	}
	moveByKafka := func(disk string) {
		broker.MoveToDisk("keyed", disk)
		oracle.Wait(t, "the end of the move", func() bool {
			if isReported() {
				t.Error("an alarm during Kafka's own move")
			}
			return raw.Exists(filepath.Join(disk, "keyed-0")) && len(s.Glob("*/keyed-0*")) == 1
		})
	}

	for _, disk := range []string{first, second, first} {
		moveByKafka(disk)
		compactOn(disk)
	}
	broker.StopNode(0)
	o.expectNoAlarm(first, second)

	s.Rename("first/keyed-0", "second/keyed-0")
	if !isReported() {
		t.Error("the line on the old disk isn't reported")
	}
	o.followAdvice(first, second)
	broker.StartNode(0)
	// The cleaner would only meet a second line after its first pass.
	compactOn(second)
	compactOn(second)
}
