package topiclog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
)

// Logs finds the partitions of some of Kafka's internal topics, such as __consumer_offsets, in the targets. It returns
// one Log for each partition, whose Source has the files of the replica that is furthest ahead, whatever the order of the
// targets. A log dir may lack these topics, as long as another target has one.
func Logs(ctx context.Context, targets []*logdir.Target, wanted ...topics.Topic) ([]Log, error) {
	if err := checkSameCluster(targets); err != nil {
		return nil, err
	}
	var logs []Log
	var errs, emptyLogDirErrs []error
	for _, t := range targets {
		var notFoundErrs []error
		for _, topic := range wanted {
			sources, _, err := Sources(t, topic)
			if _, other := errors.AsType[*OtherTopicError](err); other || errors.Is(err, ErrNoPartition) {
				notFoundErrs = append(notFoundErrs, err)
				continue
			}
			errs = append(errs, err)
			for _, s := range sources {
				logs = add(logs, Log{Topic: topic, Source: s})
			}
		}
		switch {
		case len(notFoundErrs) < len(wanted): // the target has at least one of the topics
		case t.LogDir != nil: // only an error if no other target has a partition either
			emptyLogDirErrs = append(emptyLogDirErrs, notFoundErrs[0])
		default: // the user named a partition or a file of another topic
			errs = append(errs, notFoundErrs[0])
		}
	}
	if hadPartition := slices.ContainsFunc(errs, logdir.IsDeletedByBroker); len(logs) == 0 && !hadPartition {
		errs = append(errs, emptyLogDirErrs...)
	}
	logs = furthestAhead(ctx, logs)
	slices.SortStableFunc(logs, func(a, b Log) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Source.Partition, b.Source.Partition))
	})
	return logs, errors.Join(errs...)
}

func checkSameCluster(targets []*logdir.Target) error {
	var first, cluster string
	for _, t := range targets {
		switch id := t.EnclosingLogDir().Meta().Value.ClusterID; {
		case id == nil:
		case first == "":
			first, cluster = t.Path, *id
		case *id != cluster:
			return fmt.Errorf("%s and %s belong to different clusters: give only the log dirs of one cluster", first, t.Path)
		}
	}
	return nil
}

// add adds a replica to the list. Single segments of one replica, as from the pattern *.log, are joined.
func add(replicas []Log, log Log) []Log {
	s := &log.Source
	i := slices.IndexFunc(replicas, func(l Log) bool {
		return l.Source.isSingleFile && s.isSingleFile && l.Source.partition.Path == s.partition.Path
	})
	if i < 0 {
		return append(replicas, log)
	}
	old := &replicas[i].Source
	at := sort.Search(len(old.Logs), func(i int) bool { return old.Logs[i].ParsedName.BaseOffset > s.Logs[0].ParsedName.BaseOffset })
	old.Logs = slices.Insert(old.Logs, at, s.Logs...)
	return replicas
}

// furthestAhead keeps one replica of each partition. If several are equally far ahead, it keeps the largest, because that one
// has lost the least to compaction or to an accident, and the others become its spares.
func furthestAhead(ctx context.Context, replicas []Log) (logs []Log) {
	slices.SortStableFunc(replicas, func(a, b Log) int {
		x, y := &a.Source, &b.Source
		return cmp.Or(cmp.Compare(x.Name, y.Name), cmp.Compare(sizeOf(y.Logs), sizeOf(x.Logs)), cmp.Compare(x.Path, y.Path))
	})
	for _, replica := range replicas {
		if len(logs) == 0 || logs[len(logs)-1].Source.Name != replica.Source.Name {
			logs = append(logs, replica)
			continue
		}
		best := &logs[len(logs)-1]
		switch end, bestEnd := EndOf(ctx, replica.Source.partition), EndOf(ctx, best.Source.partition); {
		case end.After(bestEnd):
			*best = replica
		case !bestEnd.After(end):
			best.spares = append(best.spares, replica.Source)
		}
	}
	return logs
}

// End is the leader epoch and the offset at which a replica's log ends.
type End struct {
	Epoch  int32 // of its last record; −1 if unknown
	Offset int64 // the log end offset; −1 if the log can't be read
}

// EndOf returns the end of a replica.
func EndOf(ctx context.Context, p *logdir.Partition) End {
	end := End{Epoch: -1}
	readEndOffset := func(v *logdir.View) (err error) {
		end.Offset, err = logcheck.End(ctx, v)
		return err
	}
	if p.Unread() != nil || p.View(ctx, readEndOffset) != nil {
		return End{-1, -1}
	}
	for _, e := range p.ValidEpochs() {
		if e.StartOffset < end.Offset {
			end.Epoch = e.Epoch
		}
	}
	return end
}

// After reports whether a replica is ahead of another. A longer log of an older leader
// isn't: it will be truncated.
func (e End) After(other End) bool {
	if e.Epoch != other.Epoch && min(e.Epoch, other.Epoch) >= 0 {
		return e.Epoch > other.Epoch
	}
	return e.Offset > other.Offset
}
