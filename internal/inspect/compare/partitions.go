package compare

import (
	"context"
	"iter"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/stream/ordered"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file compares all partitions of several brokers. It first compares their digests, computed here or read from a
// file made on the broker. Where those differ and the logs are available, it reads them to find the exact offsets. Each
// copy r is the partition with the index r.at in r.set.

// Partition describes how the copies of one partition relate. An Offset of −1 means none, and is null in JSON.
type Partition struct {
	Type      string          `json:"type"` // compare-partition
	Partition string          `json:"partition"`
	TopicID   *statefile.UUID `json:"topicId"` // null if no copy has one
	Sides     []Copy          `json:"sides"`
	Verdict   Agreement       `json:"verdict"`
	// Odd are the paths of copies that differ from most others; empty if it is
	// unknown which is wrong.
	Odd []string `json:"odd"`
	// FirstOffset and LastOffset are where they differ: the offsets of the batches,
	// or a wider range if only digests are available.
	FirstOffset Offset `json:"firstOffset"`
	LastOffset  Offset `json:"lastOffset"`
	// IsOneFault means that the copies differ at all of those offsets. Otherwise they may agree in between, as they do
	// between two damaged batches.
	IsOneFault bool `json:"-"`
	// MayLackMore means that the Missing offsets of the Sides leave out some differences.
	MayLackMore bool `json:"-"`
	// FirstDifference is the first offset with a different record; null if the
	// files aren't available.
	FirstDifference Offset `json:"firstDifference"`
	// EndsApart is the number of offsets between the shortest and the longest copy on
	// stopped brokers. If the shortest one leads next, the others lose them.
	EndsApart int64 `json:"endsApart"`
	// KeepDeleted are the paths of copies that still have keys which the others have deleted: they
	// were offline for longer than delete.retention.ms.
	KeepDeleted []string `json:"keepDeleted"`
	// Unproved means that the missing records may not be lost. Their keys may have been deleted while the
	// copy that still has them was offline, so that it missed the tombstones.
	Unproved bool `json:"unproved"`
	// Leftovers are the paths of diverged copies that their brokers no longer use. The verdict
	// is about the others.
	Leftovers []string `json:"leftovers"`
	// Faults are those of the copies with files. They are only set without an alarm, as when all copies lack the same segment.
	Faults []finding.Finding `json:"-"`
}

// Copy is one copy of a partition.
type Copy struct {
	Path           string `json:"path"`
	BrokerID       Offset `json:"brokerId"`
	LogStartOffset int64  `json:"logStartOffset"`
	LogEndOffset   int64  `json:"logEndOffset"`
	HighWatermark  Offset `json:"highWatermark"` // null if unknown
	LeaderEpoch    int32  `json:"leaderEpoch"`
	ReadAt         int64  `json:"readAt"` // epoch milliseconds
	// Complete is false if a digest was made before all of the partition was read.
	Complete bool `json:"complete"`
	// FromDigest means that the copy is described by a digest, which may be older than the files.
	FromDigest bool `json:"-"`
	// Missing are the offsets of its log that the copy is known to lack. It may lack others too.
	Missing offsets.Spans `json:"-"`
}

// Totals is the last object of a comparison of several partitions. The fields Equal to Diverged count the
// partitions with each verdict; Missing counts Lacks.
type Totals struct {
	Type       string `json:"type"` // replicas-summary
	Partitions int    `json:"partitions"`
	Equal      int    `json:"equal"`
	Single     int    `json:"single"`
	Compacted  int    `json:"compacted"`
	Differs    int    `json:"differs"`
	Missing    int    `json:"missing"`
	Diverged   int    `json:"diverged"`
	// Incomplete counts partitions with a copy that was not completely read.
	Incomplete int `json:"incomplete"`
	// EndApart counts partitions with EndsApart and no alarm.
	EndApart int             `json:"endApart"`
	Exit     outcome.Outcome `json:"exit"` // of the whole run, set by the command
}

// Alarm reports whether any partition needs attention.
func (t *Totals) Alarm() bool { return t.Differs+t.Missing+t.Diverged > 0 }

// Outcome returns what the comparison means for the exit code.
func (t *Totals) Outcome() outcome.Outcome { return outcome.Damage.If(t.Alarm()) }

func (t *Totals) count(p *Partition) {
	t.Partitions++
	if p.EndsApart > 0 && !p.Verdict.Alarm() {
		t.EndApart++
	}
	if slices.ContainsFunc(p.Sides, func(c Copy) bool { return !c.Complete }) {
		t.Incomplete++
	}
	switch p.Verdict {
	case Equal:
		t.Equal++
	case Single:
		t.Single++
	case Compacted:
		t.Compacted++
	case Differs:
		t.Differs++
	case Lacks:
		t.Missing++
	case Diverged:
		t.Diverged++
	}
}

// SetOptions configure a comparison of sets.
type SetOptions struct {
	// Tell is called for each partition, in the order of their names.
	Tell func(*Partition) error
	// ReportIfError is called instead of Tell for a partition that could not be read.
	ReportIfError func(error)
}

// Sets compares all partitions of log dirs, partition directories and digests, matched by topic id
// and number. If fewer than two of the given paths can be read, the result is nil.
func Sets(ctx context.Context, s *store.Store, o SetOptions) (*Totals, error) {
	sets := openSets(ctx, s, o.ReportIfError)
	defer closeSets(sets)
	if len(sets) < 2 {
		return nil, nil
	}
	groups, err := match(sets)
	if err != nil {
		return nil, err
	}
	eachGroup := func(yield func(*group, error) bool) {
		for i := range groups {
			if !yield(&groups[i], nil) {
				return
			}
		}
	}
	type result struct {
		p   *Partition
		err error
	}
	totals := &Totals{Type: "replicas-summary"}
	work := func(ctx context.Context, _ int, g *group) result {
		// compareInUse is compare, but leaves out diverged copies that their brokers no longer host.
		p, err := g.compareInUse(ctx, s)
		return result{p, err}
	}
	var noCleanup func(result)
	for r, err := range ordered.Map(ctx, s.Workers(), iter.Seq2[*group, error](eachGroup), work, noCleanup) {
		if err != nil {
			return totals, err
		}
		if r.err != nil {
			o.ReportIfError(r.err)
			continue
		}
		totals.count(r.p)
		if err := o.Tell(r.p); err != nil {
			return totals, err
		}
	}
	return totals, ctx.Err()
}

// compare compares the copies of a partition.
func (g *group) compare(ctx context.Context, from *store.Store) (*Partition, error) {
	p := &Partition{Type: "compare-partition", Partition: g.String(), Sides: []Copy{}, KeepDeleted: []string{}, Leftovers: []string{}, FirstDifference: -1}
	if g.HasID() {
		p.TopicID = &g.ID
	}
	copies := make([]*digest.Partition, len(g.replicas))
	for i, r := range g.replicas {
		if r.at == absent { // the partition is assigned to this set's broker, but has no copy there
			continue
		}
		d, faults, err := r.set.load(ctx, from, r.at)
		if err != nil {
			return nil, err
		}
		copies[i] = d
		p.Faults = append(p.Faults, faults...)
		p.Sides = append(p.Sides, Copy{
			Path: r.set.pathOf(r.at), BrokerID: Offset(r.set.BrokerID), LogStartOffset: d.LogStart, LogEndOffset: d.End,
			HighWatermark: Offset(d.HighWatermark), LeaderEpoch: d.Epochs.Latest(), ReadAt: d.ReadAt, Complete: len(d.Unread) == 0,
			FromDigest: r.set.dirs == nil,
		})
	}
	p.EndsApart = g.endsApart(copies)
	files := g.files()
	// If a log begins or ends inside a cell, the checksums cover different offsets, so the cell is split there and they
	// are computed again from the files.
	cells, err := splitInconclusive(ctx, cellsOf(copies), files)
	if err != nil {
		return nil, err
	}
	if cells, err = withoutDeleted(ctx, cells, copies, files); err != nil {
		return nil, err
	}
	// The result has the verdict, the indexes of the copies in the minority (odd), and the affected offsets from first
	// to last, or −1.
	var noKeyDifferences []difference
	result := compareDigests(copies, cells, noKeyDifferences)
	// Each broker compacts its copy independently, so checksums are inconclusive for a compacted topic. Compare it key
	// by key, and evaluate the checksums again with that result. byKeys means that only the keys show a difference.
	if needsKeys(from, result, copies, files) {
		keys, err := checkKeys(ctx, from, files)
		if err != nil {
			return nil, err
		}
		result = keys.compareDigests(copies, cells)
		p.KeepDeleted = g.paths(keys.keepDeleted())
		p.Unproved = result.byKeys && keys.unproved(copies)
	}
	// The checksums only show a range of offsets, so read the logs there to find the first different record.
	if result.verdict.Alarm() && result.first >= 0 && !result.byKeys {
		if p.FirstDifference, err = result.narrowByReading(ctx, from, copies, files); err != nil {
			return nil, err
		}
	}
	p.Verdict = result.verdict
	if p.Verdict.Alarm() {
		p.Faults = nil
	}
	p.FirstOffset = Offset(result.first)
	p.LastOffset = Offset(result.last)
	p.IsOneFault = result.isOneFault
	p.MayLackMore = result.hasUnlocated
	p.Odd = g.paths(result.odd)
	present, _ := presence(copies)
	for side, i := range present {
		p.Sides[side].Missing = result.missingFrom(i).Intersect(offsets.Between(copies[i].LogStart, copies[i].End))
	}
	return p, nil
}

// paths returns the paths of some copies. The list is never nil.
func (g *group) paths(copies []int) []string {
	list := []string{}
	for _, i := range copies {
		list = append(list, g.replicas[i].set.pathOf(g.replicas[i].at))
	}
	return list
}

// endsApart returns how far apart the log end offsets of the copies on stopped brokers are. It returns 0
// for the metadata log, whose ends always differ harmlessly, because the longest copy wins the election.
func (g *group) endsApart(copies []*digest.Partition) int64 {
	var ends []int64
	for i, c := range copies {
		if c != nil && g.replicas[i].set.Stopped {
			ends = append(ends, c.End)
		}
	}
	if len(ends) == 0 || g.Topic == logdir.MetadataTopic {
		return 0
	}
	return slices.Max(ends) - slices.Min(ends)
}

// files returns the partition directories of the copies, nil for digests.
func (g *group) files() []*logdir.Partition {
	list := make([]*logdir.Partition, len(g.replicas))
	for i, r := range g.replicas {
		if r.set.dirs != nil && r.at != absent {
			list[i] = r.set.dirs[r.at]
		}
	}
	return list
}

// narrowByReading reads the files where digests differ, if two copies that contradict each
// other have files. It narrows result.first and result.last down to the batches that differ, and
// returns the first offset with a different record, or −1.
func (result *digestResult) narrowByReading(ctx context.Context, from *store.Store, copies []*digest.Partition, files []*logdir.Partition) (Offset, error) {
	const (
		minority = iota
		majority
	)
	var pair [2]*logdir.Partition // one copy of each
	// result.odd has the indexes of the minority. It is empty if there is no majority.
	for i, p := range files {
		if p == nil {
			continue
		}
		side := minority
		if !slices.Contains(result.odd, i) {
			// A copy whose log doesn't reach these offsets has taken no side.
			if copies[i].End <= result.first || copies[i].Start > result.last {
				continue
			}
			side = majority
		}
		if pair[side] != nil && len(result.odd) == 0 {
			side = minority // without a majority, take any two copies
		}
		if pair[side] == nil {
			pair[side] = p
		}
	}
	if pair[minority] == nil || pair[majority] == nil {
		return -1, nil
	}
	first := Offset(-1)
	last := Offset(-1)
	agreeInBetween := false
	o := Options{From: result.first, To: result.last, Tell: func(r *Range) error {
		elsewhere := int64(r.LastOffset) < result.first || int64(r.FirstOffset) > result.last
		if r.Matches() || elsewhere {
			return nil
		}
		if first < 0 {
			first = max(r.FirstOffset, Offset(result.first)) // the range may begin with deleted batches
		} else if r.FirstOffset > last+1 {
			agreeInBetween = true
		}
		last = r.LastOffset
		return nil
	}}
	s, err := Replicas(ctx, from, &logdir.Target{Partition: pair[minority]}, &logdir.Target{Partition: pair[majority]}, o)
	if err != nil || first < 0 {
		return -1, err
	}
	if !result.exact { // otherwise the digests have already identified a single batch
		result.first = int64(first)
		result.last = int64(last)
	}
	// Only one odd copy was read, so the range must still include the faults of the others. located has the
	// differences whose offsets are known from the digests alone, each with its own odd copies.
	for _, d := range result.located {
		if !slices.Contains(d.odd, slices.Index(files, pair[minority])) {
			result.first = min(result.first, d.first)
			result.last = max(result.last, d.last)
		}
	}
	readShowsAll := len(result.odd) <= 1 && result.first == int64(first) && result.last == int64(last)
	result.isOneFault = result.isOneFault || readShowsAll && !agreeInBetween
	return s.FirstDifference, nil
}
