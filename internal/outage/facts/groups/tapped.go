package groups

import (
	"context"
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// Tapped replays the partitions of __consumer_offsets while a check reads them, so that Load needn't read them again.
// Each partition gets its own image, because the check reads several at a time.
type Tapped struct {
	// wanted returns the replicas that Load is going to use, one for each partition.
	wanted  func() []topiclog.Log
	release kafkaversion.Version

	mutex  sync.Mutex
	byPath map[string]*tappedReplica
}

type tappedReplica struct {
	image *image
	// reader is nil once the check has confirmed the replay.
	reader *topiclog.Reader
	// logs are the paths of the logs from which the check has passed something on, in its order.
	logs []string
}

// NewTapped prepares the replay of the partitions in a store.
func NewTapped(ctx context.Context, s *store.Store) *Tapped {
	wanted := func() []topiclog.Log {
		logs, _ := topiclog.Logs(ctx, s.Targets(), topics.ConsumerOffsets) // Load gets the same error
		return logs
	}
	return &Tapped{wanted: sync.OnceValue(wanted), release: s.Version(), byPath: make(map[string]*tappedReplica)}
}

// Begin returns the function that needs the chunks of a replica's logs, or nil if Load has no use for that replica.
// Several goroutines may call it.
func (t *Tapped) Begin(ctx context.Context, p *logdir.Partition) func(log string, chunk *recordbatch.Chunk) {
	isThisReplica := func(log topiclog.Log) bool { return log.Source.Path == p.Path }
	if p.ParsedName.Topic != topics.ConsumerOffsets.String() || !slices.ContainsFunc(t.wanted(), isThisReplica) {
		return nil
	}
	r := &tappedReplica{image: newImage(t.release)}
	r.image.coordinator.path = p.Path
	const predictsLoad = true
	visitor := r.image.visitor(typed.Newest, predictsLoad, topiclog.Findings{})
	r.reader = &topiclog.Reader{Topic: topics.ConsumerOffsets, Last: topiclog.All, Visitor: visitor}

	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.byPath[p.Path] = r
	return func(log string, chunk *recordbatch.Chunk) {
		if n := len(r.logs); n == 0 || r.logs[n-1] != log {
			r.logs = append(r.logs, log)
		}
		r.reader.Take(ctx, log, chunk)
	}
}

// End takes the findings of a replica's check. If they cast doubt on its logs, Load reads those by itself, because only
// it places the batches whose offsets are wrong, and reports what can't be read.
func (t *Tapped) End(path string, findings []*finding.Finding) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	r := t.byPath[path]
	if r == nil {
		return
	}
	if slices.ContainsFunc(findings, castsDoubtOnLog) {
		delete(t.byPath, path)
		return
	}
	r.reader.End()
	r.reader = nil
}

func castsDoubtOnLog(f *finding.Finding) bool {
	return f.Code.Unchecked() || f.DamagesLog()
}

// moveInto adds the replay of a log to an image, and reports whether it could.
func (t *Tapped) moveInto(im *image, log *topiclog.Log) bool {
	r := t.byPath[log.Source.Path]
	delete(t.byPath, log.Source.Path)
	if r == nil || !r.covers(log.Source.Logs) || im.sharesGroupWith(r.image) {
		return false
	}
	im.merge(r.image)
	return true
}

// covers reports whether the replay has ended, and has had exactly these logs. A check may leave out segments, or read
// a .swap file in place of others.
func (r *tappedReplica) covers(logs []logdir.Entry) bool {
	var withData []string
	for i := range logs {
		if logs[i].Size > 0 {
			withData = append(withData, logs[i].Path)
		}
	}
	return r.reader == nil && slices.Equal(r.logs, withData)
}
