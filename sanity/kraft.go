package sanity

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/batchcheck"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file has the additional checks for the KRaft metadata log: a snapshot must cover the offsets before the log,
// each snapshot must be complete, and the records must replay. "Checkpoint" here means a KRaft snapshot, whose name
// ends in .checkpoint.
//
// The BaseOffset in a snapshot's name is the offset up to which it covers the log.

// metadataStart reports the offsets that a metadata log lacks before its first batch. No batch precedes that gap, so the
// check of the batches doesn't see it.
func (p *partitionCheck) metadataStart() {
	if !p.listing.ParsedName.IsMetadata() {
		return
	}
	if f := evidence.MetadataGapAtStart(p.listing); f != nil {
		p.report.add(*f)
	}
}

var (
	snapshotEnding = regexp.MustCompile(`\.checkpoint(\.part|\.deleted)?$`)
	snapshotID     = regexp.MustCompile(`^\d{20}.\d{10}`)
)

// misnamedSnapshot reports whether a node treats a file as a snapshot, but finds no numbers at their fixed positions in
// its name (Snapshots.parse). It skips a directory with a suffix such as -delete.
func (p *partitionCheck) misnamedSnapshot(e *logdir.Entry) bool {
	return p.listing.ParsedName.IsMetadata() && p.known.Suffix == logdir.NoMarker &&
		snapshotEnding.MatchString(e.Name) && !snapshotID.MatchString(e.Name)
}

// snapshotNames reports the misnamed snapshots. A node also parses the names of Leftovers, the files with a suffix such
// as .deleted.
func (p *partitionCheck) snapshotNames() {
	for _, e := range slices.Concat(p.listing.KRaftSnapshots, p.listing.Leftovers, p.listing.OtherFiles) {
		if p.misnamedSnapshot(&e) {
			f := finding.About(finding.FileName, e.Subject())
			f.Severity, f.Message, f.Broker = finding.Error, "the name of a snapshot must begin with OFFSET-EPOCH, in 20 and 10 digits", "the node does not start"
			p.report.add(f)
		}
	}
}

// kraftCheckpoints checks the KRaft snapshots of the metadata log.
func (p *partitionCheck) kraftCheckpoints() {
	for i := range p.listing.KRaftSnapshots {
		if p.ctx.Err() != nil {
			return
		}
		p.kraftCheckpoint(&p.listing.KRaftSnapshots[i])
	}
}

// kraftCheckpoint checks one snapshot: batches as in a log, a header record
// first and a footer record last, offsets from 0 on without a gap, and the
// epoch of the name in every batch (RecordsSnapshotWriter, Snapshots).
func (p *partitionCheck) kraftCheckpoint(e *logdir.Entry) {
	f, size, err := e.Open()
	if err != nil {
		p.report.unreadable(e.Path, noPosition, err)
		return
	}
	defer f.Close()
	p.countFile(size)
	combiner := newCombiner(p.report) // merges a series of like faults into one finding
	bad := func(position int64, format string, args ...any) {
		x := finding.About(finding.KRaftCheckpointMalformed, e.Subject())
		x.Position = position
		x.Message = fmt.Sprintf(format, args...)
		combiner.add(x)
	}
	prober := p.checker.takeProber(e.Subject()) // it decodes a batch's records, and lists their faults
	defer p.checker.returnProber(prober)
	prober.Decoder.Within(p.ctx)
	if p.singleFile { // otherwise checkMetadataReplay decodes the snapshot that the node loads
		prober.Internal.Topic, prober.Internal.From = topics.ClusterMetadata, 0
	}
	k := kraftWalk{awaitsHeader: true}
	scanner := recordbatch.NewScanner(f, size, recordbatch.Options{File: e.Path})
	for b, err := range scanner.Batches() {
		if damage := corruptOf(err); damage != nil {
			x := finding.FromCorrupt(damage)
			bad(x.Position, "%s: %s", x.Code, x.Message)
			k.damaged = true
			continue
		}
		if err != nil {
			if p.ctx.Err() == nil {
				p.report.unreadable(e.Path, noPosition, err)
			}
			return
		}
		var out batchcheck.Result
		prober.Check(b, &out)
		p.report.summary.Batches++
		p.report.summary.Records += out.Records
		for i := range out.Faults {
			bad(b.Position, "%s: %s", out.Faults[i].Code, out.Faults[i].Message)
			k.damaged = true
		}
		if out.Undecodable != nil {
			combiner.once(asUndecodable(*out.Undecodable, topics.ClusterMetadata))
		}
		// If the user named a Kafka release, report control records that it doesn't know.
		if what := p.checker.release.kraftUnknown(b, &out); what != "" {
			bad(b.Position, "%s", what)
		}
		k.batch(b, e, prober, bad)
	}
	switch {
	case k.damaged: // already reported, and it may explain a missing footer
	case k.batches == 0:
		bad(0, "the snapshot has no batches")
	case !k.endsWithFooter:
		bad(size, "the last record isn't a SNAPSHOT_FOOTER: the snapshot is incomplete")
	}
}

// kraftWalk is the state of the check of a KRaft snapshot between two batches.
type kraftWalk struct {
	awaitsHeader   bool // the header record has not been read yet
	endsWithFooter bool // the last record was a footer
	damaged        bool // damage was reported, so faults that may follow from it are not
	batches        int
	next           int64 // the base offset that the next batch should have
}

// batch checks the offset and the epoch of the next batch, and looks for the header and the footer. It calls bad
// with the position and the description of each fault.
func (k *kraftWalk) batch(b *recordbatch.Batch, e *logdir.Entry, prober *batchcheck.Checker, bad func(int64, string, ...any)) {
	k.batches++
	if b.Offset != k.next && !k.damaged {
		bad(b.Position, "the base offset is %d, but should be %d", b.Offset, k.next)
	}
	k.next = b.LastOffset() + 1
	nameHasEpoch := e.ParsedName.Epoch >= 0
	if nameHasEpoch && b.PartitionLeaderEpoch != e.ParsedName.Epoch {
		bad(b.Position, "the epoch is %d, but the file's name has %d", b.PartitionLeaderEpoch, e.ParsedName.Epoch)
	}
	k.endsWithFooter = false
	for r, err := range prober.Decoder.Records(b) {
		if err != nil {
			return
		}
		if !b.IsControl() {
			if k.awaitsHeader && !k.damaged {
				bad(b.Position, "the first record isn't a SNAPSHOT_HEADER")
			}
			k.awaitsHeader = false
			return
		}
		c, err := recordbatch.ParseControl(r)
		if err != nil {
			return
		}
		if k.awaitsHeader && c.Type != recordbatch.ControlSnapshotHeader && !k.damaged {
			bad(b.Position, "the first record isn't a SNAPSHOT_HEADER")
		}
		k.awaitsHeader = false
		k.endsWithFooter = c.Type == recordbatch.ControlSnapshotFooter
	}
}

// checkMetadataReplay reports the records at which a node's replay of its metadata log fails
// (MetadataLoader, QuorumController.replay), unless other damage explains them.
func (p *partitionCheck) checkMetadataReplay() {
	// Only replay a metadata log that a stopped node is going to load, and only if the check is asked to decode
	// records.
	if !p.listing.ParsedName.IsMetadata() || p.known.Suffix != logdir.NoMarker ||
		p.known.Running() || p.checker.options.Depth != Records {
		return
	}
	own := p.replayedMetadata()
	if own == nil {
		return
	}
	// A survey gets this warning with the log dir's unverified conditions for startup.
	if unknown := own.UnknownRecords(); unknown != nil && !p.checker.surveying {
		p.report.add(*unknown)
	}
	if len(own.Damage) == 0 {
		return
	}
	f := own.Damage[0]
	switch {
	case slices.ContainsFunc(p.report.findings, func(o *finding.Finding) bool { return o.File == f.File && o.Severity == finding.Error }):
		// The file already has an error, which explains the failure.
	case f.Code == finding.RecordMalformed:
		p.report.add(asUndecodable(f, topics.ClusterMetadata))
	// A full check finds a gap when it reads the log, but a quick check doesn't read all of it.
	case f.Code == finding.MetadataReference, f.Code == finding.MetadataGap && p.checker.survey.Quick:
		p.report.add(f)
	}
}

// replayedMetadata returns the result of replaying this metadata log, or nil. The check of the files reports the errors.
func (p *partitionCheck) replayedMetadata() *evidence.Cluster {
	replayed, _ := p.checker.store.OwnMetadata(p.listing.LogDir())
	if replayed == nil { // the log is a copy outside any log dir
		replayed, _ = evidence.Replay(p.ctx, p.listing)
	}
	return replayed
}
