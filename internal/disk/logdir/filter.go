package logdir

import (
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/typed"
)

// Filter chooses partitions, and segments of a partition, as the flags --topic, --partition,
// --newest and --modified-since ask. The zero value chooses everything.
type Filter struct {
	// Topic is one or more patterns with *, ? and [a-z], separated by commas. Kafka allows none of these special
	// characters in a topic name, so a plain name only matches itself.
	Topic string
	// Partitions are the numbers chosen; none means all.
	Partitions []int32
	// PartitionNames, such as orders-3, are chosen besides the numbers.
	PartitionNames []string
	// Newest is how many of the newest segments of each partition to choose; 0
	// means all.
	Newest int
	// ModifiedSince chooses segments whose log or index was written at that time or
	// later.
	ModifiedSince time.Time

	// partitionPatterns are the patterns in Topic that name a partition, such as orders-3.
	partitionPatterns []string
}

// Validate returns an error if the filter is invalid.
func (f *Filter) Validate() error {
	if _, err := path.Match(f.Topic, ""); err != nil {
		return fmt.Errorf("%w; give a topic name, or a pattern such as 'orders*' or 'orders-[ab]'", err)
	}
	if f.Newest < 0 {
		return fmt.Errorf("number of newest segments is negative: %d", f.Newest)
	}
	if i := slices.IndexFunc(f.Partitions, func(p int32) bool { return p < 0 }); i >= 0 {
		return fmt.Errorf("partition number is negative: %d", f.Partitions[i])
	}
	return nil
}

// Chooses reports whether the filter can exclude anything.
func (f *Filter) Chooses() bool { return f.ChoosesPartitions() || f.ChoosesSegments() }

// ChoosesPartitions reports whether the filter can exclude partitions.
func (f *Filter) ChoosesPartitions() bool { return f.Topic != "" || f.listsPartitions() }

// PartitionFlags returns the flags that choose partitions, with their values, as in "--topic orders --partition 1,2".
func (f *Filter) PartitionFlags() string {
	var words, partitions []string
	if f.Topic != "" {
		words = append(words, "--topic", f.Topic)
	}
	for _, number := range f.Partitions {
		partitions = append(partitions, fmt.Sprint(number))
	}
	if f.listsPartitions() {
		words = append(words, "--partition", strings.Join(append(partitions, f.PartitionNames...), ","))
	}
	return strings.Join(words, " ")
}

// SegmentFlags is PartitionFlags for the flags that choose segments.
func (f *Filter) SegmentFlags() string {
	var words []string
	if f.Newest > 0 {
		words = append(words, "--newest", text.Int(f.Newest))
	}
	if !f.ModifiedSince.IsZero() {
		words = append(words, "--modified-since", text.Time(f.ModifiedSince.UnixMilli()))
	}
	return strings.Join(words, " ")
}

func (f *Filter) listsPartitions() bool { return len(f.Partitions)+len(f.PartitionNames) > 0 }

func nameOf(dir PartitionDir) string { return fmt.Sprintf("%s-%d", dir.Topic, dir.Partition) }

// ReadTopicsAsPartitions interprets a topic pattern such as orders-3 as partition 3 of orders, if
// refs has that partition and no topic named orders-3. It returns the patterns that it
// reinterprets.
func (f *Filter) ReadTopicsAsPartitions(refs []PartitionRef) []string {
	f.partitionPatterns = nil
	for _, name := range typed.Split(f.Topic) {
		isTopic := slices.ContainsFunc(refs, func(r PartitionRef) bool { return r.ParsedName.Topic == name })
		if !isTopic && hasPartition(refs, name) {
			f.partitionPatterns = append(f.partitionPatterns, name)
		}
	}
	return f.partitionPatterns
}

func hasPartition(refs []PartitionRef, name string) bool {
	return slices.ContainsFunc(refs, func(r PartitionRef) bool { return nameOf(r.ParsedName) == name })
}

// Match reports whether a partition directory is chosen. The pattern is compared
// with the topic in the directory's name. In a -delete or -stray directory, Kafka may have shortened that topic to keep
// the name within 255 characters, and the topic's full name then doesn't match.
func (f *Filter) Match(dir PartitionDir) bool {
	if !f.ChoosesPartitions() {
		return true
	}
	listed := slices.Contains(f.Partitions, dir.Partition) || slices.Contains(f.PartitionNames, nameOf(dir))
	if f.listsPartitions() && !listed {
		return false
	}
	if slices.Contains(f.partitionPatterns, nameOf(dir)) {
		return true
	}
	return f.Topic == "" || slices.ContainsFunc(typed.Split(f.Topic), func(pattern string) bool { return typed.Match(pattern, dir.Topic) })
}

// SetTopics chooses the topics that match any of the patterns.
func (f *Filter) SetTopics(patterns []string) error {
	if slices.Contains(patterns, "") {
		return errors.New("one of the names is empty")
	}
	f.Topic = strings.Join(patterns, ",")
	return f.Validate()
}

// SetPartitions chooses the partitions in any of the ranges.
func (f *Filter) SetPartitions(ranges []typed.Range) error {
	const most = 100_000
	f.Partitions = nil
	for _, r := range ranges {
		if r.Last > math.MaxInt32 || r.Last-r.First >= int64(most-len(f.Partitions)) {
			return fmt.Errorf("at most %d partitions, with numbers up to %d, as in 0-3,7", most, math.MaxInt32)
		}
		for n := r.First; n <= r.Last; n++ {
			f.Partitions = append(f.Partitions, int32(n))
		}
	}
	return nil
}

// Unmatched returns the parts of the filter that choose none of the partition directories in refs, as flags.
func (f *Filter) Unmatched(refs []PartitionRef) (flags []string) {
	if !f.ChoosesPartitions() {
		return nil
	}
	refs = f.Select(refs)
	if f.Topic != "" {
		_, matchingNoTopic := typed.Choose(typed.Split(f.Topic), refs, func(r PartitionRef) string { return r.ParsedName.Topic })
		for _, pattern := range matchingNoTopic {
			if !slices.Contains(f.partitionPatterns, pattern) || !hasPartition(refs, pattern) {
				flags = append(flags, "--topic "+pattern)
			}
		}
	}
	var numbers []string
	for _, n := range f.Partitions {
		if !slices.ContainsFunc(refs, func(r PartitionRef) bool { return r.ParsedName.Partition == n }) {
			numbers = append(numbers, text.Int(n))
		}
	}
	for _, name := range f.PartitionNames {
		if !hasPartition(refs, name) {
			numbers = append(numbers, name)
		}
	}
	if len(numbers) > 0 {
		flags = append(flags, "--partition "+text.Shorten(strings.Join(numbers, ","), 40))
	}
	return flags
}

// Select returns the chosen ones of refs.
func (f *Filter) Select(refs []PartitionRef) []PartitionRef {
	var chosen []PartitionRef
	for _, r := range refs {
		if f.Match(r.ParsedName) {
			chosen = append(chosen, r)
		}
	}
	return chosen
}

// Segments returns the chosen ones of a partition's segments: among the newest ones
// with a log, those modified since the given time. Indexes without a log are chosen
// with the segments around them.
func (f *Filter) Segments(segments []Segment) []Segment {
	if f.Newest > 0 {
		logs := 0
		for i, segment := range slices.Backward(segments) {
			if segment.Log == nil {
				continue
			}
			if logs++; logs == f.Newest {
				segments = segments[i:]
				break
			}
		}
	}
	if f.ModifiedSince.IsZero() {
		return segments
	}
	var chosen []Segment
	for i := range segments {
		if !segments[i].ModTime().Before(f.ModifiedSince) {
			chosen = append(chosen, segments[i])
		}
	}
	return chosen
}

// Chosen returns a function that reports whether a file of a partition is chosen.
// Files that belong to no segment in use, such as checkpoints or a .log.deleted, always are.
func (f *Filter) Chosen(p *Partition) func(Entry) bool {
	if !f.ChoosesSegments() {
		return func(Entry) bool { return true }
	}
	bases := map[int64]bool{}
	for _, s := range f.Segments(p.Segments) {
		bases[s.BaseOffset] = true
	}
	return func(e Entry) bool {
		return !e.ParsedName.Kind.IsSegment() || e.ParsedName.Suffix != NoSuffix || !e.ParsedName.HasOffset || bases[e.ParsedName.BaseOffset]
	}
}

// ChoosesSegments reports whether the filter may leave out segments of a partition.
func (f *Filter) ChoosesSegments() bool { return f.Newest > 0 || !f.ModifiedSince.IsZero() }
