package sanity

import (
	"errors"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/batchcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/groupload"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file finds the records at which Kafka fails when it loads one of its own topics (CoordinatorLoaderImpl,
// TransactionStateManager.loadTransactionMetadata, MetadataLoader). A full check does that during its pass over the logs.

// topicLoad follows Kafka's load of a partition. Its zero value is that of an ordinary topic, which Kafka doesn't load.
type topicLoad struct {
	topic topics.Topic
	from  int64 // the first offset that Kafka reads
	// groups replays the records like the group coordinator of Kafka 4.0 and later. It is nil if that doesn't apply, and
	// after the first record at which every release fails.
	groups  *groupload.Loader
	failure *finding.Finding // about that record
	// hasUnknownVersion means that a record was reported at which the coordinator fails because of its version.
	hasUnknownVersion bool
}

// beginLoad makes the check decode the keys and values of the logs that it reads, if the topic is one of Kafka's own.
func (p *partitionCheck) beginLoad() {
	// Kafka loads no directory with a suffix such as -delete.
	if p.checker.options.Depth != Records || p.known.Suffix != logdir.NoMarker {
		return
	}
	p.load = topicLoad{topic: topics.ForDirectory(p.listing.ParsedName.String()), from: p.known.LogStart.DeletedBelow()}
	switch snapshots := p.listing.KRaftSnapshots; {
	case p.load.topic == topics.ClusterMetadata && len(snapshots) > 0:
		p.load.from = snapshots[len(snapshots)-1].ParsedName.BaseOffset
	case p.load.topic == topics.ConsumerOffsets && p.replaysGroups():
		p.load.groups = &groupload.Loader{Release: p.checker.store.Version()}
	}
}

// replaysGroups reports whether a survey gets all records that a coordinator of Kafka 4.0 or later is going to load. A plain
// check replays no groups, because undamaged replicas of a real cluster have records that contradict each other too.
func (p *partitionCheck) replaysGroups() bool {
	hasAllRecords := !p.singleFile && !p.checker.store.Filter().ChoosesSegments()
	return p.checker.surveying && hasAllRecords && !p.known.Running() && !p.checker.store.StartupOptions(p.listing).Version.Before(4)
}

// loadsSeparately reports whether a survey has to read a coordinator's logs for their load alone, because it doesn't
// check all of them.
func (p *partitionCheck) loadsSeparately() bool {
	hasCoordinator := p.load.topic != topics.None && p.load.topic != topics.ClusterMetadata
	return hasCoordinator && !p.known.Running() && (p.checker.survey.Quick || p.skipped != nil)
}

// loadBatch reports the undecodable records of a batch that was checked, and replays its records of groups.
func (s *segmentCheck) loadBatch(b *recordbatch.Batch, checked *batchcheck.Result) {
	load := &s.partition.load
	if checked.Undecodable != nil {
		s.combiner.once(asUndecodable(*checked.Undecodable, load.topic))
	}
	if checked.UnknownVersion != nil {
		s.partition.reportUnknownVersion(*checked.UnknownVersion)
	}
	if !checked.HasGroupRecord || load.groups == nil {
		return
	}
	if s.groupRecords == nil {
		s.groupRecords = new(groupDecoder)
		s.groupRecords.batch.Within(s.partition.ctx)
	}
	for r, err := range s.groupRecords.batch.Records(b) {
		if err == nil && !topics.IsOffsetCommit(r.Key) { // the check of the batch has reported any error
			load.replay(s.file, &topiclog.Record{Decoded: s.groupRecords.record.Decode(load.topic, r), Batch: b})
		}
	}
}

// reportUnknownVersion only reports the first such record, at which the load ends. A newer release may know the version.
func (p *partitionCheck) reportUnknownVersion(f finding.Finding) {
	if !p.load.hasUnknownVersion && !p.checker.store.Version().IsNewerThanLatest() {
		p.report.add(f)
	}
	p.load.hasUnknownVersion = true
}

// groupDecoder decodes the records of groups, which the workers can't replay because their order matters.
type groupDecoder struct {
	batch  recordbatch.Decoder
	record topics.Decoder
}

// asUndecodable turns the finding about a damaged key or value into one about Kafka's load of the topic.
func asUndecodable(f finding.Finding, topic topics.Topic) finding.Finding {
	f.Recode(finding.RecordUndecodable)
	f.Broker = topic.EffectOfDamage()
	return f
}

// replay applies a record of a file to the groups.
func (l *topicLoad) replay(file string, r *topiclog.Record) {
	if l.groups == nil || r.Offset < l.from {
		return
	}
	err := l.groups.Replay(r)
	bug, isBug := errors.AsType[*groupload.BugError](err)
	if err == nil || isBug && l.failure != nil {
		return
	}
	f := finding.At(finding.CoordinatorFails, file)
	f.Position, f.Offset, f.LastOffset = r.Batch.Position, r.Offset, r.Offset
	f.Message = err.Error()
	l.failure = &f
	if isBug { // the replay goes on, because a later failure would mean that an upgrade doesn't help
		f.Detail.LoadsSince = bug.FixedIn.String()
	} else {
		l.groups = nil
	}
}

// finishLoad reports the record at which the load of groups fails, unless damage that is reported already may have
// hidden the records before it.
func (p *partitionCheck) finishLoad(v *logdir.View) {
	if p.loadsSeparately() {
		p.readForLoad(v)
	}
	p.load.groups = nil // frees memory
	switch {
	case p.load.failure == nil:
	case slices.ContainsFunc(p.report.findings, (*finding.Finding).DamagesLog):
		p.mayNotLoad = true
	default:
		p.report.add(*p.load.failure)
	}
}

// readForLoad reads all logs of the partition, as its coordinator does.
func (p *partitionCheck) readForLoad(v *logdir.View) {
	var file string
	var ofFile *combiner
	isQuick := p.checker.survey.Quick
	reader := topiclog.Reader{Topic: p.load.topic, Last: topiclog.All,
		File: func(e logdir.Entry) { file, ofFile = e.Path, newCombiner(p.report) },
		Findings: topiclog.Unrated(func(f finding.Finding) {
			// A full check has already reported the damage of the log, but a quick one may see it here first.
			// f is dropped if the partition already has MostOfCode findings.
			if isQuick && f.Code != finding.RecordMalformed && len(p.report.findings) < finding.MostOfCode {
				p.addOnce(f)
			}
		}),
		Record: func(r *topiclog.Record) {
			switch {
			case r.Offset < p.load.from:
			case r.Damaged():
				ofFile.once(asUndecodable(r.Finding(p.listing.Subject(file), r.Batch), p.load.topic))
			case r.FailsAsUnknown():
				p.reportUnknownVersion(r.Finding(p.listing.Subject(file), r.Batch))
			}
			p.load.replay(file, r)
		},
	}
	if isQuick && topiclog.ExceedsQuickLimit(v.Logs()) {
		reader.Record = nil // verify only the checksums
	}
	if err := reader.Read(p.ctx, v, v.Logs()); err != nil && isQuick {
		p.report.unreadable(p.listing.Path, noPosition, err)
	}
}
