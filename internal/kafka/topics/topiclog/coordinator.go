package topiclog

import (
	"cmp"
	"context"
	"io"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/effect"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file says what a coordinator does at damaged bytes. Unlike a consumer, it verifies no checksum
// (CoordinatorLoaderImpl, TransactionStateManager.loadTransactionMetadata), so it only notices what it can't parse.

// Load is how far a coordinator gets with its partition. It is also the JSON form, in which "" means unknown.
type Load string

// The loads.
const (
	Loads        Load = "loads"         // it gets all records that are left
	LoadsDamaged Load = "loads-damaged" // it takes a batch with a wrong checksum for valid
	LoadsPart    Load = "loads-part"    // it works, but without some intact records after the damage
	MayFail      Load = "may-fail"
	Fails        Load = "fails" // none of the groups of the partition works
)

var bestFirst = []Load{"", Loads, LoadsDamaged, LoadsPart, MayFail, Fails}

// Worse returns the worse of two loads.
func (l Load) Worse(other Load) Load {
	if slices.Index(bestFirst, other) > slices.Index(bestFirst, l) {
		return other
	}
	return l
}

// MayMissIntactRecords reports whether the coordinator may lack more than the damaged records.
func (l Load) MayMissIntactRecords() bool { return l.Worse(LoadsPart) == l }

// Effect returns what applications see after the load. It is effect.None if the coordinator gets every record that is left, and
// none that is damaged.
func (l Load) Effect(topic topics.Topic) effect.Kind {
	switch {
	case l.MayMissIntactRecords() && topic == topics.TransactionState:
		return effect.ProducersMayFail
	case l == Fails:
		return effect.GroupsStop
	case l == MayFail:
		return effect.GroupsMayStop
	case l == LoadsPart:
		return effect.CommitsSkipped
	case l == LoadsDamaged:
		return effect.DamageIsLoaded
	}
	return effect.None
}

// FindEffectOnCoordinator adds to a finding about damaged bytes what they do if a coordinator loads them. p may be nil.
func FindEffectOnCoordinator(ctx context.Context, p *logdir.Partition, f *finding.Finding) {
	if p == nil || f.Code.Class() != finding.BrokenBytes || !f.HasReaders() {
		return
	}
	topic := topics.ForDirectory(p.ParsedName.String())
	if !topic.HasCoordinator() {
		return
	}
	f.Internal.AtDamage = cmp.Or(LoadAtDamage(ctx, p, topic, f).Effect(topic), effect.StateIsMissing)
	if !f.Code.IsTail() { // the effect of a damaged end depends on how the broker was stopped
		finding.SetUsualEffect(f)
	}
}

// LoadAtDamage returns how far a coordinator gets at the damaged bytes of a finding.
func LoadAtDamage(ctx context.Context, p *logdir.Partition, topic topics.Topic, f *finding.Finding) Load {
	log, size, err := p.OpenFile(f.File)
	if err != nil {
		return MayFail
	}
	defer log.Close()
	damaged := DamagedRange{Log: log, Size: size, From: f.Position, To: f.EndPosition, NextOffset: f.Detail.ContinueOffset}
	return damaged.Load(ctx, topic)
}

// LoadAtException returns the load if a coordinator can't parse something. That of transactions only logs the exception.
func LoadAtException(topic topics.Topic) Load {
	if topic == topics.TransactionState {
		return LoadsPart
	}
	return Fails
}

// DamagedRange is a part of a log that has no intact batch. From is where a batch should begin.
type DamagedRange struct {
	Log            io.ReaderAt
	Size, From, To int64
	// NextOffset is that of the first intact batch after the range, or nil.
	NextOffset *int64
}

// Load follows the length fields through the range, as ByteBufferLogInputStream does.
func (d DamagedRange) Load(ctx context.Context, topic topics.Topic) Load {
	const throughMagic, smallestLength, newestMagic = 17, 14, 2
	var header [throughMagic]byte
	var decoder recordbatch.Decoder
	decoder.Within(ctx)
	position := d.From
	for position < d.To && position+throughMagic <= d.Size {
		if _, err := d.Log.ReadAt(header[:], position); err != nil {
			return MayFail
		}
		var b recordbatch.Batch
		recordbatch.ParseHeader(&b, header[:], position)
		end := b.EndPosition()
		switch {
		case end-position < recordbatch.LogOverhead+smallestLength, b.Magic < 0, b.Magic > newestMagic:
			return LoadAtException(topic)
		case end > d.Size && d.To < d.Size: // it looks like an incomplete batch, so the load continues with the next segment
			return LoadsPart
		case end > d.Size:
			return Loads
		}
		whole, err := recordbatch.ReadUnframed(d.Log, position, end)
		if err != nil {
			return MayFail
		}
		if !canParse(&decoder, topic, whole) {
			return LoadAtException(topic)
		}
		// The load continues after the header's last offset, and Kafka 4 fails if the next batch has a lower one.
		if d.NextOffset != nil && whole.LastOffset() >= *d.NextOffset {
			return MayFail
		}
		position = end
	}
	switch {
	case position == d.From: // too few bytes for a header
		return Loads
	case position > d.To: // the next header is read from the middle of an intact batch
		return MayFail
	}
	return LoadsDamaged
}

// canParse reports whether a coordinator gets through the records of a batch.
func canParse(decoder *recordbatch.Decoder, topic topics.Topic, b *recordbatch.Batch) bool {
	if b.Count == 0 { // Kafka doesn't look at the rest
		return true
	}
	var contents topics.Decoder
	for r, err := range decoder.Records(b) {
		if err == nil && b.IsControl() {
			_, err = recordbatch.ParseControl(r)
		}
		if err != nil || !b.IsControl() && contents.FindDamage(topic, r) != nil {
			return false
		}
	}
	return true
}
