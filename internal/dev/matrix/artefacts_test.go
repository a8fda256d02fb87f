//go:build kafka && linux

package matrix

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const (
	plainTopic       = "plain"
	compactedTopic   = "compacted"
	offsetsTopic     = "__consumer_offsets"
	transactionTopic = "__transaction_state"
)

var allTopics = []string{plainTopic, compactedTopic, offsetsTopic, transactionTopic}

// artefact is something that kafsck writes, and that a broker would not have written itself.
// The nth artefact is made in partition n of every topic, so that one log dir has them all.
type artefact struct {
	name string
	// damage makes kafsck write the artefact.
	damage func(*partition)
	// is recognizes the artefact among the batches; nil if it is no batch.
	is func(*recordbatch.Batch) bool
	// marker means that the partition begins with transactions. __transaction_state has none.
	marker bool
	// salvaged means that salvage writes the partition, and not repair.
	salvaged bool
	// givenUpEarlier means that the damage looks like the work of an earlier repair, so no loss is reported.
	givenUpEarlier bool
}

func isMarker(b *recordbatch.Batch) bool { return b.IsControl() && logcheck.SubstitutesLostData(b) }

var artefacts = []artefact{
	{name: "placeholder at the end of the log", is: logcheck.IsPlaceholder, damage: func(p *partition) { p.zero(p.lastBatch(len(p.segments) - 1)) }},
	{name: "placeholder at the end of a segment", is: logcheck.IsPlaceholder, damage: func(p *partition) { p.zero(p.lastBatch(0)) }},
	{name: "placeholder inside a segment", is: logcheck.IsPlaceholder, damage: func(p *partition) { p.zero(p.segments[0][1]) }},
	{name: "placeholder alone in a segment", is: logcheck.IsPlaceholder, damage: func(p *partition) { p.zero(p.segments[1]...) }},
	{name: "hole at the beginning", is: logcheck.IsPlaceholder, damage: func(p *partition) { p.zero(p.segments[0]...) }},
	{name: "placeholder of an earlier version", is: logcheck.IsPlaceholder, givenUpEarlier: true, damage: (*partition).endFirstSegmentWithEmptyPlaceholder},
	{name: "commit marker", is: isMarker, marker: true, damage: func(p *partition) { p.zero(p.markers()[0]) }},
	{name: "abort marker", is: isMarker, marker: true, damage: func(p *partition) { p.zero(p.markers()[1]) }},
	{name: "indexes, snapshots, epochs and topic id", damage: (*partition).garbleSmallFiles},
	{name: "salvaged partition", is: logcheck.IsPlaceholder, salvaged: true, damage: func(p *partition) {
		p.zero(p.segments[0][1])
		p.endFirstSegmentWithEmptyPlaceholder()
	}},
}

// partition is a partition directory of a stopped broker.
type partition struct {
	t        *testing.T
	topic    string
	number   int
	dir      string
	segments [][]batch // without the empty ones

	// original are the segments before the damage.
	original [][]batch
	// end is the log end offset before the damage, and records are those that a consumer must get below it.
	end     int64
	records map[int64]string
}

// batch is the header of a batch, with its file.
type batch struct {
	recordbatch.Batch
	file string
}

func (p *partition) String() string { return fmt.Sprint(p.topic, "-", p.number) }

func (p *partition) artefact() artefact { return artefacts[p.number] }

// partitionsIn returns the partitions of a log dir that get an artefact.
func partitionsIn(t *testing.T, logDir string) (all []*partition) {
	for _, topic := range allTopics {
		for number, a := range artefacts {
			if a.marker && topic == transactionTopic {
				continue
			}
			p := &partition{t: t, topic: topic, number: number}
			p.dir = filepath.Join(logDir, p.String())
			all = append(all, p)
		}
	}
	return all
}

func (p *partition) files(pattern string) []string {
	found, err := filepath.Glob(filepath.Join(p.dir, pattern))
	check(p.t, err)
	return found
}

// scan reads the headers of all batches.
func (p *partition) scan() {
	p.segments = nil
	for _, file := range p.files("*.log") {
		data, err := os.ReadFile(file)
		check(p.t, err)
		var batches []batch
		for b, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{File: file}).Headers() {
			check(p.t, err)
			batches = append(batches, batch{*b, file})
		}
		if batches != nil {
			p.segments = append(p.segments, batches)
		}
	}
}

func (p *partition) lastBatch(segment int) batch {
	batches := p.segments[segment]
	return batches[len(batches)-1]
}

func (p *partition) markers() []batch {
	return slices.DeleteFunc(slices.Concat(p.segments...), func(b batch) bool { return !b.IsControl() })
}

// hasArtefact reports whether the logs have the batch that the damage was meant to cause.
func (p *partition) hasArtefact() bool {
	is := p.artefact().is
	p.scan()
	return is == nil || slices.ContainsFunc(slices.Concat(p.segments...), func(b batch) bool { return is(&b.Batch) })
}

// replace puts other bytes in the place of a batch, whose records are then lost.
func (p *partition) replace(b batch, with []byte) {
	data, err := os.ReadFile(b.file)
	check(p.t, err)
	check(p.t, os.WriteFile(b.file, slices.Concat(data[:b.Position], with, data[b.EndPosition():]), 0o644))
	for offset := b.BaseOffset(); offset <= b.LastOffset(); offset++ {
		delete(p.records, offset)
	}
}

func (p *partition) zero(batches ...batch) {
	for _, b := range batches {
		p.replace(b, make([]byte, b.Size))
	}
}

// endFirstSegmentWithEmptyPlaceholder writes what earlier versions of kafsck wrote into every topic.
func (p *partition) endFirstSegmentWithEmptyPlaceholder() {
	last := p.lastBatch(0)
	p.replace(last, batchtest.EmptyBatch(last.LastOffset(), 0, -1).WithEpoch(last.PartitionLeaderEpoch).Encode())
}

func (p *partition) garbleSmallFiles() {
	for _, pattern := range []string{"*index", "*.snapshot", "leader-epoch-checkpoint", "partition.metadata"} {
		for _, file := range p.files(pattern) {
			check(p.t, os.WriteFile(file, batchtest.Noise(1, 48), 0o644))
		}
	}
}
