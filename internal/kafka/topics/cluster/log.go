package cluster

import (
	"context"
	"fmt"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file replays the KRaft metadata log onto the image from a checkpoint. It also reports gaps, and leader epochs
// that go backwards.

// logReplay applies the log from an offset on, and checks the whole log.
type logReplay struct {
	*loader        // has the result, the open files (view), and the last offset to apply (last)
	state   replay // the image, and the records that are held back until their metadata transaction ends
	from    int64  // first offset to apply

	log     logdir.Entry     // the one that is being read
	readTo  int64            // the position after its last batch so far
	damaged bool             // whether there was damage since the last batch
	gap     *finding.Finding // the latest gap, which isn't reported yet because a misplaced batch may fill it
	sawGap  bool             // whether offsets after from are missing
	first   int64            // base offset of the first batch, −1 before that
	next    int64            // offset after the last batch
	epoch   int32            // the highest leader epoch so far, or −1
	epochs  []epochStart     // in rising order
	rise    *epochRise       // nil unless the last batch has begun an epoch
}

// epochRise is a batch with a higher leader epoch than the one before it.
type epochRise struct {
	batch  finding.Finding // to be reported if the next batch returns to the old epoch
	before int32
}

// epochStart is the offset at which an epoch begins in the log.
type epochStart struct {
	epoch  int32
	offset int64
}

func (p *logReplay) run(ctx context.Context, logs []logdir.Entry) error {
	p.first, p.epoch = -1, -1
	p.state.report = func(f finding.Finding) {
		p.flushGap()
		p.findings.Report(f)
	}
	reader := topiclog.Reader{
		Topic: topics.ClusterMetadata, Last: p.reach,
		File: func(e logdir.Entry) { p.log, p.readTo = e, 0 }, Batch: p.batch,
		Findings: p.findings.Via(func(f finding.Finding) {
			if f.Code == finding.MetadataGap { // the replay finds gaps itself, because it knows which checkpoints are intact
				return
			}
			p.damaged = true
			if p.first < 0 && f.Code.Class().HarmsLog() && f.Offset >= 0 { // the log begins with the fault
				p.first = f.Offset
			}
			if p.gap != nil && f.Offset == p.gap.Offset && f.LastOffset == p.gap.LastOffset { // its batch comes too late
				p.gap = nil
			}
			p.flushGap()
			p.findings.Report(f)
		}),
		Record: func(r *topiclog.Record) {
			if r.Offset < p.from {
				return
			}
			p.result.LastOffset, p.result.LastTimestamp = r.Offset, r.Timestamp
			p.state.record(p.log.Path, r)
		},
		Control: p.control,
	}
	if p.startupOnly { // like a starting node, skip the batches that the checkpoint covers
		reader.From = p.from
	}
	err := reader.Read(ctx, p.view, logs)
	switch {
	case p.first < 0 && p.from == 0 && logs[0].ParsedName.BaseOffset > 0: // no checkpoint, and an empty log that begins later
		p.reportGap(logs[0].Path, 0, p.from, logs[0].ParsedName.BaseOffset)
	case p.first > p.from: // the log begins after the offset from which it is needed
		p.reportGap(logs[0].Path, 0, p.from, p.first)
	}
	p.reportGapAtMoment()
	p.flushGap()
	p.state.checkPending()
	if failure := p.state.firstFailure; failure != nil {
		p.result.IntactOffset = min(p.result.IntactOffset, max(failure.baseOffset, p.from)-1)
	}
	p.result.RefusedBySome = append(p.result.RefusedBySome, p.state.refusedBySome...)
	p.result.Records += p.state.records
	p.result.Skipped += p.state.skipped
	if p.state.open { // the log ends within a metadata transaction, whose records were not applied
		name := ""
		if p.state.name != nil {
			name = *p.state.name
		}
		p.result.OpenTransaction, p.result.Pending = &name, len(p.state.pending)
	}
	return err
}

// reportGapAtMoment reports the gap in which a replay up to a moment has ended. It sees no batch after that gap, so only
// the name of the next log shows it.
func (p *logReplay) reportGapAtMoment() {
	base := p.log.ParsedName.BaseOffset
	end := p.next
	if p.first < 0 { // only empty logs so far
		end = base
	}
	firstNeeded := max(end, p.from)
	if !p.findings.AreAssessed() || p.readTo < p.log.Size || firstNeeded > p.reach {
		return
	}
	if next := p.view.Loaded().NextBaseOffset(base); next > firstNeeded {
		p.reportGap(p.log.Path, p.readTo, end, next)
	}
}

// applyLastElection applies the newest leader election if it is before p.from, in the part of the log that is skipped.
// Checkpoints don't say who the leader was. The election is at the start of the last entry in leader-epoch-checkpoint.
func (p *logReplay) applyLastElection(ctx context.Context, logs []logdir.Entry) error {
	epochs := p.view.ValidEpochs()
	if len(epochs) == 0 || epochs[len(epochs)-1].StartOffset >= p.from {
		return nil
	}
	at := epochs[len(epochs)-1].StartOffset
	reader := topiclog.Reader{Topic: topics.ClusterMetadata, From: at, Last: at, Control: p.control}
	return reader.Read(ctx, p.view, logs)
}

func (p *logReplay) control(b *recordbatch.Batch, r *recordbatch.Record, c recordbatch.Control) {
	// Checkpoints don't contain who led, so elections before them count
	// too.
	if c.Type == recordbatch.ControlLeaderChange {
		p.state.image.LeaderEpoch = b.PartitionLeaderEpoch
	} else if r.Offset < p.from {
		return
	}
	p.state.control(c, r.Value)
	if r.Offset >= p.from {
		p.result.LastOffset, p.result.LastTimestamp = r.Offset, r.Timestamp
	}
}

// batch reports gaps, and leader epochs that go backwards. It also advances the result's IntactOffset, up to the first gap.
func (p *logReplay) batch(b *recordbatch.Batch) {
	if base := b.BaseOffset(); p.first >= 0 && base > p.next && !p.damaged { // a fault explains the gap after it
		p.reportGap(p.log.Path, b.Position, p.next, base)
	}
	if b.LastOffset() >= p.from {
		p.sawGap = p.sawGap || b.BaseOffset() > max(p.next, p.from)
		p.state.incomplete = p.state.incomplete || p.sawGap
		if !p.sawGap {
			p.result.IntactOffset = min(b.LastOffset(), p.last)
		}
	}
	p.damaged, p.readTo = false, b.EndPosition()
	if p.first < 0 {
		p.first = b.BaseOffset()
	}
	p.next = max(b.LastOffset()+1, b.BaseOffset()+int64(b.Count)) // a header that ends too early leaves no gap
	p.checkEpoch(b)
	if p.next > p.from {
		p.result.LastEpoch = b.PartitionLeaderEpoch
	}
}

// checkEpoch reports a leader epoch that goes backwards. No checksum covers it, so in the sequence 3, 9, 3 the 9 is
// to blame, unless leader-epoch-checkpoint confirms it.
func (p *logReplay) checkEpoch(b *recordbatch.Batch) {
	e := b.PartitionLeaderEpoch
	rise := p.rise
	p.rise = nil
	if e < p.epoch && rise != nil && e >= rise.before && !p.isCheckpointed(p.epochs[len(p.epochs)-1]) {
		rise.batch.Message = fmt.Sprintf("leader epoch %d is followed by %d", p.epoch, e)
		p.findings.Report(rise.batch)
		p.epochs = p.epochs[:len(p.epochs)-1]
		p.epoch = rise.before
	}
	switch {
	case e < p.epoch:
		f := p.at(finding.EpochDecreased, b)
		f.Message = fmt.Sprintf("leader epoch %d follows %d", e, p.epoch)
		p.findings.Report(f)
	case e > p.epoch:
		p.rise = &epochRise{batch: p.at(finding.EpochDecreased, b), before: p.epoch}
		p.epochs = append(p.epochs, epochStart{e, b.BaseOffset()})
		p.epoch = e
	}
}

func (p *logReplay) isCheckpointed(start epochStart) bool {
	for _, entry := range p.view.ValidEpochs() {
		if entry.Epoch == start.epoch {
			return entry.StartOffset <= start.offset
		}
	}
	return false
}

func (p *logReplay) at(code finding.Code, b *recordbatch.Batch) finding.Finding {
	f := finding.About(code, p.log.Subject())
	f.Position, f.EndPosition = b.Position, b.EndPosition()
	f.Offset, f.LastOffset = b.BaseOffset(), b.LastOffset()
	return f
}

func (p *logReplay) reportGap(file string, position, from, to int64) {
	f := finding.At(finding.MetadataGap, file)
	f.Position, f.Offset, f.LastOffset = position, from, to-1
	f.Message = fmt.Sprintf("offsets %d to %d are missing", from, to-1)
	p.flushGap()
	p.gap = &f
}

func (p *logReplay) flushGap() {
	if p.gap != nil {
		p.findings.Report(*p.gap)
		p.gap = nil
	}
}

// checkCheckpointEpochs checks the epochs of checkpoints against the log: the epoch of a
// checkpoint is the epoch of the last offset it includes.
func (p *logReplay) checkCheckpointEpochs(checkpoints []Checkpoint) {
	for _, c := range checkpoints {
		at := c.EndOffset - 1
		if p.first < 0 || at < p.first || at >= p.next {
			continue
		}
		epoch := int32(-1) // unknown
		for _, e := range p.epochs {
			if e.offset <= at {
				epoch = e.epoch
			}
		}
		if epoch >= 0 && epoch != c.Epoch {
			f := finding.At(finding.KRaftCheckpointMalformed, c.File)
			f.Offset = at
			f.Message = fmt.Sprintf("epoch %d, the log has %d at offset %d", c.Epoch, epoch, at)
			p.findings.Report(f)
		}
	}
}
