package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/text/similar"
	"github.com/kafsck/kafsck/internal/text/typed"
	"github.com/kafsck/kafsck/internal/topics"
	"github.com/kafsck/kafsck/internal/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// Result is the result of Load.
type Result struct {
	Groups     []Group  // the chosen ones, by name
	History    []Offset // all commits of Options.History that took effect, by time
	Missing    []error  // one for each name or pattern that chooses nothing
	Partitions []topiclog.Replayed
	Skipped    int64 // number of records that could not be decoded, or have a newer type
	// Seen is how many partitions of __consumer_offsets were read, Total how many it
	// has; 0 if no metadata log says so.
	Seen, Total int
}

// Options choose what to read. The zero value reads nothing: see All.
type Options struct {
	// At is the last offset to read, for one partition, or the last time.
	At typed.Moment
	// Groups are names or patterns; none means all groups.
	Groups []string
	// History is the group whose commits are listed instead; "" for none.
	History string
}

// All reads everything.
var All = Options{At: typed.Newest}

// Load reads the groups in log directories, or in partitions or logs of
// __consumer_offsets and __share_group_state. It calls finding for damage. If
// something can't be read, it returns the rest together with the error; the result is
// nil if there is no rest.
func Load(ctx context.Context, s *store.Store, o Options, finding func(finding.Finding)) (*Result, error) {
	logs, err := topiclog.Logs(ctx, s.Targets(), topics.ConsumerOffsets, topics.ShareGroupState)
	im := newImage()
	im.follow = o.History
	partitions, readErr := topiclog.Replay(ctx, logs, o.At.Offset, topiclog.Visitor{
		Finding: finding, End: im.endLog,
		Record: func(r *topiclog.Record) {
			if r.Timestamp <= o.At.Time {
				im.apply(r)
			} else {
				im.tooLate(r)
			}
		},
		Control: func(b *recordbatch.Batch, r *recordbatch.Record, c recordbatch.Control) {
			if r.Timestamp <= o.At.Time {
				im.endTransaction(b, c)
			}
		},
	})
	if errors.Is(readErr, topiclog.ErrManyPartitions) {
		return nil, readErr
	}
	around := newTopicsAround(s)
	result := &Result{Partitions: partitions, Skipped: im.skipped, Total: around.offsetsPartitions()}
	for i := range logs {
		if logs[i].Topic == topics.ConsumerOffsets {
			result.Seen++
		}
	}
	result.choose(im, im.list(around.name), &o)
	for i := range result.Groups {
		around.locate(ctx, &result.Groups[i])
		if o.At == typed.Newest {
			around.dropDeletedShares(&result.Groups[i])
		}
	}
	return result, errors.Join(err, readErr)
}

// choose keeps what the options ask for. A group that only has later commits still
// owns its name, which must not turn into a pattern for others.
func (r *Result) choose(im *image, all []Group, o *Options) {
	names := slices.Concat(slices.Collect(maps.Keys(im.groups)), slices.Collect(maps.Keys(im.later)))
	slices.Sort(names)
	names = slices.Compact(names)
	chosen, unmatched := typed.Choose(o.Groups, names, func(name string) string { return name })
	if o.History != "" {
		r.History, chosen = im.history, nil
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
	for _, name := range chosen {
		if im.groups[name] == nil && (len(o.Groups) > 0 && len(r.Groups) == 0 || slices.Contains(o.Groups, name)) {
			unmatched = append(unmatched, name)
		}
	}
	for _, name := range unmatched {
		if slices.Contains(names, name) {
			r.Missing = append(r.Missing, fmt.Errorf("group %q: no commit of that time or before is left in the log", name))
		} else {
			r.Missing = append(r.Missing, fmt.Errorf("no group %q%s", name, similar.Question(similar.To(name, names), "")))
		}
	}
}
