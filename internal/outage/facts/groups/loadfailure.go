package groups

import (
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/groupload"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// LoadFailure is why the coordinator of Kafka 4 can't load a replica of __consumer_offsets. None of the groups that are
// stored there works while that replica leads.
type LoadFailure struct {
	Path   string `json:"path"`
	Reason string `json:"reason"`
}

// coordinator predicts whether one partition loads.
type coordinator struct {
	path   string
	loader groupload.Loader
	// incomplete means that records are missing from the replay, so that a contradiction proves nothing.
	incomplete bool
	failure    *LoadFailure
}

func newCoordinator(release kafkaversion.Version) *coordinator {
	return &coordinator{loader: groupload.Loader{Release: release}}
}

func (c *coordinator) replay(r *topiclog.Record) {
	if c.incomplete || c.failure != nil || r.Topic != topics.ConsumerOffsets {
		return
	}
	if err := c.loader.Replay(r); err != nil {
		c.failure = &LoadFailure{Path: c.path, Reason: err.Error()}
	}
}

func (c *coordinator) noteDamage(f *finding.Finding) {
	if f.Severity == finding.Error {
		c.incomplete = true
	}
}
