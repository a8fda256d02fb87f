package cluster

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// Result is the cluster's state (Image) after a replay of the KRaft metadata log, and how far that replay got.
type Result struct {
	*Image
	Path       string // path of the partition directory, or of the given file
	ClusterID  *string
	NodeID     *int32
	Checkpoint *Checkpoint // from which the image starts; nil if it starts empty
	// BrokerConfigs are the dynamic configs of brokers as the checkpoint has them, without later changes. Since
	// Kafka 4.1, these are the ones that a broker applies while it loads its logs.
	BrokerConfigs map[Resource]map[string]string
	// LastOffset is the offset of the last record read, −1 for none, with its epoch and
	// timestamp. The files don't show whether a quorum had committed it.
	LastOffset    int64
	LastEpoch     int32
	LastTimestamp int64
	// IntactOffset is the offset of the last record before the first gap, or before the first batch at which
	// Kafka's replay fails. LastOffset is larger if the log continues after such damage.
	IntactOffset int64
	Records      int64 // number applied, including the checkpoint's records
	Skipped      int64 // number that could not be decoded, or have a newer type
	// OpenTransaction is the name of a metadata transaction that didn't end. Its
	// records are not applied; Pending is their number.
	OpenTransaction *string
	Pending         int
	QuorumState     *statefile.QuorumState // nil if there is none
	// HasOnlyIndexes means that the directory has segments, but none has its .log.
	HasOnlyIndexes bool
	// RefusedBySome has records that are no findings, because the files don't show which release is going to replay them.
	RefusedBySome []Refusal
}

// Checkpoint is a KRaft snapshot: a .checkpoint file with the state of the metadata log up to EndOffset.
type Checkpoint struct {
	File      string `json:"file"`
	EndOffset int64  `json:"endOffset"` // exclusive
	Epoch     int32  `json:"epoch"`     // −1 for bootstrap.checkpoint
	// Timestamp is the time of the last log record that the checkpoint includes.
	Timestamp int64 `json:"timestamp"`
}

// Read reads the metadata log in a target: a log directory, the directory of
// __cluster_metadata, or one of its logs or checkpoints. It reads up to and
// including the offset last, or everything with topiclog.All. It calls finding for
// damage, which is unrated. If something can't be read, it returns the rest together with the error.
func Read(ctx context.Context, target *logdir.Target, last int64, finding func(finding.Finding)) (*Result, error) {
	return (&loader{last: last, reach: last, findings: topiclog.Unrated(finding)}).read(ctx, target)
}

// Newest is like Read, but reads only what a starting node replays: the newest intact
// checkpoint and the log after it. Older damage is not found.
func Newest(ctx context.Context, p *logdir.Partition, finding func(finding.Finding)) (*Result, error) {
	return (&loader{last: topiclog.All, reach: topiclog.All, findings: topiclog.Unrated(finding), startupOnly: true}).read(ctx, &logdir.Target{Path: p.Path, Partition: p})
}

func (l *loader) read(ctx context.Context, target *logdir.Target) (*Result, error) {
	sources, dir, err := topiclog.Sources(target, topics.ClusterMetadata)
	if _, other := errors.AsType[*topiclog.OtherTopicError](err); other || len(sources) == 0 {
		return nil, err
	}
	source := &sources[0]
	l.result = &Result{Image: newImage(), Path: source.Path, LastOffset: -1, LastEpoch: -1, LastTimestamp: -1, IntactOffset: -1}
	return l.result, errors.Join(err, source.View(ctx, func(v *logdir.View) error {
		l.view = v
		l.result.HasOnlyIndexes = len(v.Segments) > 0 && v.Newest() == nil
		return errors.Join(l.load(ctx, source), l.properties(dir), l.quorumState(source))
	}))
}

// properties takes the node and cluster ids from meta.properties. If the target isn't a log dir, dir is nil, and the
// ids stay nil.
func (l *loader) properties(dir *logdir.Dir) error {
	m := dir.Meta()
	if m.OK() {
		l.result.NodeID, l.result.ClusterID = new(m.Value.ID()), m.Value.ClusterID
	}
	return stateFile(l, finding.MetaPropertiesMalformed, m)
}

func (l *loader) quorumState(source *topiclog.Source) error {
	if source.QuorumState == nil {
		return nil
	}
	q := l.view.Quorum()
	if q.OK() {
		l.result.QuorumState = &q.Value
	}
	return stateFile(l, finding.QuorumStateMalformed, q)
}

// stateFile reports a malformed file as a finding, and returns other errors.
func stateFile[T any](l *loader, code finding.Code, file logdir.Parsed[T]) error {
	if file.Damaged() {
		f := finding.At(code, file.Path)
		f.Message = file.Err.Error()
		l.findings.Report(f)
	}
	return file.Unread()
}

// loader reads a metadata log.
type loader struct {
	last        int64        // the last offset to replay
	reach       int64        // the last offset that may belong to the moment; beyond last if a gap hides the times
	moment      typed.Moment // that ReadAt was asked for
	findings    topiclog.Findings
	result      *Result
	view        *logdir.View
	startupOnly bool // read only what a starting node replays, and skip older checkpoints and batches
}

// load starts from the newest intact checkpoint that has nothing after l.last, and replays the log from there.
func (l *loader) load(ctx context.Context, source *topiclog.Source) error {
	var errs []error
	var intact []Checkpoint
	var newest *checkpoint // the newest intact one; no other image is needed
	var next *Checkpoint   // the oldest intact one that is too new
	for _, entry := range slices.Backward(source.Checkpoints) {
		// Older checkpoints are only read to report their damage.
		if l.startupOnly && newest != nil {
			break
		}
		c, err := l.checkpoint(ctx, entry)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		switch {
		case err != nil:
			errs = append(errs, err)
		case !c.intact:
		case c.EndOffset-1 > l.last:
			next = new(c.Checkpoint)
		default:
			intact = append(intact, c.Checkpoint)
			newest = cmp.Or(newest, &c)
		}
	}
	// The replay applies the log's records from the offset log.from on, and updates l.result.
	log := logReplay{loader: l, state: replay{image: l.result.Image}}
	if begin := newest; begin != nil {
		l.result.Checkpoint = &begin.Checkpoint
		l.result.Image = begin.state.image
		l.result.Records = begin.state.records
		l.result.Skipped = begin.state.skipped
		l.result.LastOffset = begin.EndOffset - 1
		l.result.LastEpoch = begin.Epoch
		l.result.LastTimestamp = begin.Timestamp
		l.result.RefusedBySome = begin.state.refusedBySome
		log.state.image = begin.state.image
		log.state.incomplete = begin.state.incomplete
		log.from = begin.EndOffset
		l.result.IntactOffset = begin.EndOffset - 1
		l.result.BrokerConfigs = make(map[Resource]map[string]string)
		for resource, values := range l.result.Configs {
			if resource.Type == resourceBroker {
				l.result.BrokerConfigs[resource] = maps.Clone(values)
			}
		}
	}
	// An older checkpoint that couldn't be read may have shown the moment.
	if err := l.checkRetention(source, log.from, next); err != nil && len(errs) == 0 {
		return err
	}
	// A checkpoint doesn't name the quorum's leader, so look for the last election among the batches that are skipped.
	if l.startupOnly {
		errs = append(errs, log.applyLastElection(ctx, source.Logs))
	}
	if len(source.Logs) > 0 {
		errs = append(errs, log.run(ctx, source.Logs))
		log.checkCheckpointEpochs(intact) // reports a checkpoint if the log has another epoch at its last offset
	}
	return errors.Join(errs...)
}
