package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/similar"
	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file reconstructs consumer groups and share groups from the files of Kafka's internal topics. It replays their
// records, as a coordinator does, into an image, which is the state of all groups so far.

// Result is the result of Load.
type Result struct {
	Groups     []Group  // the chosen ones, by name
	History    []Offset // all commits of Options.History that took effect, by time
	Missing    []error  // one for each name or pattern that chooses nothing
	Partitions []topiclog.Replayed
	Skipped    int64 // number of records that could not be decoded, or have a newer type
	// Seen is how many partitions of __consumer_offsets were read. Total is how many the topic has, or 0
	// if there is no metadata log to look that up in.
	Seen, Total int
	// Complete means that all partitions of __consumer_offsets were read. Without a Total, it goes by the broker's
	// setting.
	Complete bool
}

// Options choose what to read. The zero value reads nothing: see All.
type Options struct {
	// At is where the replay ends: at an offset, which only works for a single partition, or at a time. The one
	// of its two fields that isn't given is math.MaxInt64, and in typed.Newest both are.
	At typed.Moment
	// Groups are names or patterns; none means all groups.
	Groups []string
	// History names a group whose commits are all listed in Result.History. Result.Groups is then empty. ""
	// lists the groups instead.
	History string
	// WholeLogDirs reads the groups of a log dir even if the user only named a partition in it.
	WholeLogDirs bool
	// Tapped, if not nil, has partitions that needn't be read. Result.Partitions leaves them out. It only fits a replay
	// of all records, without History.
	Tapped *Tapped
}

// choosingFlag returns the flag with which the user named a group.
func (o *Options) choosingFlag() string {
	if o.History != "" {
		return "--history"
	}
	return "--group"
}

func (o *Options) targets(s *store.Store) (targets []*logdir.Target) {
	if !o.WholeLogDirs {
		return s.Targets()
	}
	for _, d := range s.Dirs() {
		targets = append(targets, &logdir.Target{Path: d.Path, LogDir: d})
	}
	return targets
}

// All reads everything.
var All = Options{At: typed.Newest}

// Load reads the groups in log directories, or in partitions or logs of
// __consumer_offsets and __share_group_state. If something can't be read, it returns what it could read together with the
// error. The result is nil if Options.At is an offset and there are several partitions.
func Load(ctx context.Context, s *store.Store, o Options, to topiclog.Findings) (*Result, error) {
	targets := o.targets(s)
	logs, err := topiclog.Logs(ctx, targets, topics.ConsumerOffsets, topics.ShareGroupState)
	if o.At == typed.Newest { // at an earlier moment, the pruned records may still have counted
		for i := range logs {
			logs[i].SkipPruned()
		}
	}
	hasSingleFiles := slices.ContainsFunc(targets, func(t *logdir.Target) bool { return t.File != nil })
	hasReadWholeLogs := o.At == typed.Newest && !hasSingleFiles
	var im *image
	begin := func(to topiclog.Findings) topiclog.Visitor {
		im = newImage(s.Version())
		im.historyOf = o.History
		visitor := im.visitor(o.At, hasReadWholeLogs, to)
		if o.Tapped != nil {
			visitor.Has = func(log *topiclog.Log) bool { return o.Tapped.moveInto(im, log) }
		}
		return visitor
	}
	partitions, readErr := topiclog.ReplayBest(ctx, logs, o.At.Offset, begin, to.Until(o.At))
	if errors.Is(readErr, topiclog.ErrManyPartitions) {
		return nil, readErr
	}
	// consumed looks up the topics that the groups read, in the log dirs and the cluster's metadata.
	consumed := newConsumedTopics(s)
	result := &Result{Partitions: partitions, Skipped: im.skipped, Total: consumed.partitionsInMetadata(topics.ConsumerOffsets.String())}
	for i := range logs {
		if logs[i].Topic == topics.ConsumerOffsets {
			result.Seen++
		}
	}
	result.Complete = result.Seen == cmp.Or(result.Total, consumed.configuredOffsetsPartitions())
	consumed.hasAllGroups = result.Complete
	if hasReadWholeLogs && readErr == nil {
		im.addMissingShares(partitions, consumed.partitionsInMetadata(topics.ShareGroupState.String()))
	}
	result.choose(im, im.list(consumed.name), &o)
	consumed.addProgress(ctx, result.Groups)
	// A share group's records can outlive a deleted topic, but no coordinator shows them any more.
	if o.At == typed.Newest {
		for i := range result.Groups {
			consumed.dropDeletedShares(&result.Groups[i])
		}
	}
	return result, errors.Join(err, readErr)
}

// visitor returns what applies records to the image, up to a moment. predictsLoad means that it gets the whole logs, and
// so can tell whether a coordinator fails to load them.
func (im *image) visitor(at typed.Moment, predictsLoad bool, to topiclog.Findings) topiclog.Visitor {
	visitor := topiclog.Visitor{
		End:  im.endLog,
		File: func(e logdir.Entry) { im.coordinator.path = filepath.Dir(e.Path) },
		Findings: to.Via(func(f finding.Finding) {
			im.coordinator.noteDamage(&f)
			to.Report(f)
		}),
		Record: func(r *topiclog.Record) {
			if predictsLoad {
				im.coordinator.replay(r)
			}
			if r.Timestamp <= at.Time {
				im.apply(r)
			} else {
				im.noteLaterCommit(r)
			}
		},
		Control: func(b *recordbatch.Batch, r *recordbatch.Record, c recordbatch.Control) {
			if r.Timestamp <= at.Time {
				im.endTransaction(b, c)
			}
		},
	}
	if at == typed.Newest && im.historyOf == "" {
		return withoutReplaced(visitor)
	}
	return visitor
}

// choose keeps the groups that the options ask for. A name is only used as a pattern if no group has it.
// That includes groups whose commits are all after Options.At, so that asking for such a group can't select
// other groups by accident.
func (r *Result) choose(im *image, all []Group, o *Options) {
	names := slices.Concat(slices.Collect(maps.Keys(im.groups)), slices.Collect(maps.Keys(im.laterCommits)))
	slices.Sort(names)
	names = slices.Compact(names)
	chosen, unmatched := typed.Choose(o.Groups, names, func(name string) string { return name })
	if o.History != "" {
		r.History = im.history
		chosen = nil
		slices.SortStableFunc(r.History, func(a, b Offset) int {
			return cmp.Or(cmp.Compare(a.CommitTimestamp, b.CommitTimestamp), cmp.Compare(a.RecordOffset, b.RecordOffset))
		})
		if len(r.History) == 0 {
			unmatched = []string{o.History}
		}
	}
	r.Groups = slices.DeleteFunc(all, func(g Group) bool {
		_, found := slices.BinarySearch(chosen, g.Name)
		return !found
	})
	// A group that has only later commits is reported as missing if the user named it exactly, or if the names
	// and patterns leave no group to show.
	for _, name := range chosen {
		onlyLaterCommits := im.groups[name] == nil
		nothingToShow := len(o.Groups) > 0 && len(r.Groups) == 0
		expected := nothingToShow || slices.Contains(o.Groups, name)
		if onlyLaterCommits && expected {
			unmatched = append(unmatched, name)
		}
	}
	for _, name := range unmatched {
		if slices.Contains(names, name) {
			r.Missing = append(r.Missing, fmt.Errorf("group %q: no commit of that time or before is left in the log", name))
		} else {
			hint := cmp.Or(similar.Question(similar.To(name, names), ""), "; to list the groups, leave out "+o.choosingFlag())
			r.Missing = append(r.Missing, fmt.Errorf("no group %q%s", name, hint))
		}
	}
}
