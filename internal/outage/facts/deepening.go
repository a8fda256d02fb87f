package facts

import (
	"context"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/sanity"
)

// A quick check reads only what broker startup reads, the indexes, and the ends of the logs. This file upgrades its
// Report for chosen partitions, without checking all others again.

// Deepening reads some partitions in depth after a quick check, and takes all else from
// the report of that check.
type Deepening struct {
	quick  *Report
	chosen map[topicPartition]offsets.Spans
}

// topicPartition identifies a partition regardless of its broker, and of a suffix such as -delete.
type topicPartition struct {
	topic     string
	partition int32
}

func topicPartitionOf(name logdir.PartitionDir) topicPartition {
	return topicPartition{name.Topic, name.Partition}
}

// Deepening returns a Deepening that builds on this report. It has no partitions yet.
func (s *Report) Deepening() *Deepening {
	return &Deepening{quick: s, chosen: make(map[topicPartition]offsets.Spans)}
}

// Add chooses some offsets in all replicas of a partition.
func (d *Deepening) Add(name logdir.PartitionDir, wanted offsets.Spans) {
	d.chosen[topicPartitionOf(name)] = wanted
}

func (d *Deepening) has(name logdir.PartitionDir) bool {
	return d != nil && d.chosen[topicPartitionOf(name)] != nil
}

// run reads the chosen partitions. It then visits every result of the quick check in order, with
// the new results in place of the old ones. The total only counts their findings.
func (d *Deepening) run(ctx context.Context, s *store.Store, survey checks.Survey, visit func(*checks.Surveyed) error) (total sanity.Summary, err error) {
	survey.Within = func(p *logdir.Partition) offsets.Spans { return d.chosen[topicPartitionOf(p.ParsedName)] }
	survey.Phase.Doing = "examining"
	survey.Earlier = make(map[string]*checks.Surveyed)
	for _, u := range d.quick.checkResults {
		survey.Earlier[u.Path] = u
		if u.Partition != nil {
			survey.Phase.Bytes += window.Bytes(u.Partition.Segments, survey.Within(u.Partition))
		}
	}
	inDepth := make(map[string]*checks.Surveyed)
	// Check only the chosen partitions, and not the log dirs' own files again.
	survey.Quick = false
	survey.Only = d.has
	survey.WithLogDirs = false
	_, err = sanity.In(s).Survey(ctx, survey, func(u *checks.Surveyed) error {
		// If the run was interrupted in this partition, keep the findings of the quick check.
		if !u.Unfinished {
			inDepth[u.Path] = u
		}
		return nil
	})
	for _, u := range d.quick.checkResults {
		if again := inDepth[u.Path]; again != nil {
			u = again
		}
		for _, f := range u.Findings {
			total.Count(f)
		}
		if err := visit(u); err != nil {
			return total, err
		}
	}
	return total, err
}

// Quick reports whether the check left logs unread on purpose.
func (s *Report) Quick() bool { return s.options.Depth == Quick }

// InDepth reports whether a partition has had more than a quick check, at least in the windows that are in question.
func (s *Report) InDepth(name logdir.PartitionDir) bool {
	return !s.Quick() || s.options.Deepening.has(name)
}

// InFull reports whether the check was asked to read all logs of a partition in every replica.
func (s *Report) InFull(name logdir.PartitionDir) bool {
	return s.InDepth(name) && !s.partlyRead[topicPartitionOf(name)]
}
