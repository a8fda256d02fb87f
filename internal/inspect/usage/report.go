package usage

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/base/text/timeunit"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// Reason is why data is still on the disk.
type Reason string

// The reasons.
const (
	Retention        Reason = "retention"         // neither the time nor the size limit is reached
	RetentionUnknown Reason = "retention-unknown" // neither retention nor policy is known, or only the broker knows it
	Forever          Reason = "forever"           // the topic keeps everything
	Due              Reason = "due"               // the broker will delete it
	ActiveSegment    Reason = "active-segment"    // it is in the segment that the broker writes to
	FutureTimestamp  Reason = "future-timestamp"  // held back by a record dated in the future
	Compacted        Reason = "compacted"         // kept by compaction
	NotCleanedYet    Reason = "not-cleaned-yet"   // waits for the log cleaner
	CleanerBehind    Reason = "cleaner-behind"    // not cleaned, and older than a day
	OpenTransaction  Reason = "open-transaction"  // the cleaner stops there
	Deleting         Reason = "deleting"          // -delete directories, .deleted files
	Truncated        Reason = "truncated"         // .deleted segments past the end of a log without a copy
	Stray            Reason = "stray"             // -stray directories, which the broker doesn't serve
	FutureCopy       Reason = "future-copy"       // a partition that is being moved from another log dir
	Leftover         Reason = "leftover"          // from a cleaning, a rename or a repair
)

// Share is the number of bytes with the same reason.
type Share struct {
	Reason Reason `json:"reason"`
	Bytes  int64  `json:"bytes"`
}

// Topic is the disk space of a topic. Bytes are the space allocated on the disk, not the lengths of the files,
// and a file with several hard links counts once.
type Topic struct {
	Type       string           `json:"type"` // usage-topic
	Topic      string           `json:"topic"`
	Partitions int              `json:"partitions"`
	Bytes      int64            `json:"bytes"`
	Oldest     jsonvalue.Offset `json:"oldest"`      // smallest time of a record, null if there is none
	BytesADay  jsonvalue.Offset `json:"bytesPerDay"` // written to its logs; null if unknown
	Why        []Share          `json:"why"`         // largest first
	Segments   int              `json:"segments"`
	Codecs     []string         `json:"codecs"` // of its partitions
	// CodecsSampled means that the topic may have other codecs too.
	CodecsSampled bool `json:"codecsSampled"`

	numbers map[int32]bool // of its partitions
	why     shares
}

// Partition is the disk space of one partition directory.
type Partition struct {
	Type      string           `json:"type"` // usage-partition
	Partition string           `json:"partition"`
	Path      string           `json:"path"`
	Bytes     int64            `json:"bytes"`
	Oldest    jsonvalue.Offset `json:"oldest"`
	BytesADay jsonvalue.Offset `json:"bytesPerDay"`
	Why       []Share          `json:"why"`
	Segments  int              `json:"segments"`
	// Settings are the retention.ms and retention.bytes that apply to the partition.
	Settings
	Codecs []string `json:"codecs"` // of the batches at the start of each log, by name
	// CodecsSampled means that a log has more batches than were read, so Codecs may be incomplete.
	CodecsSampled bool `json:"codecsSampled"`
	// TimeUnit is set if the timestamps that were read aren't in milliseconds.
	TimeUnit timeunit.Unit `json:"timestampUnit,omitempty"`

	name logdir.PartitionDir
	why  shares
	free []Proposal // the files that could be deleted
	// mayHaveOtherLeader means that its broker is stopped, and another broker may lead the partition. The advice
	// then includes Report.ListMovable.
	mayHaveOtherLeader bool
	// broker identifies the partition's broker by that broker's first log dir.
	broker *logdir.Dir
	// inheritedBytes are the bytes that have expired only by a retention that the topic inherits from the
	// broker's settings, and doesn't set itself. A Disproof moves them from Due to RetentionUnknown.
	inheritedBytes int64
	// futureSegment is the segment whose future timestamp stops retention.
	futureSegment segment
	// firstUnstable is the first offset of the open transaction that stops compaction.
	firstUnstable int64
	// truncated are the paths of the files with the reason Truncated.
	truncated []string
}

// Report is the result of a scan. Bytes includes files outside of partitions.
type Report struct {
	Bytes      int64
	Segments   int
	Topics     []*Topic     // largest first
	Partitions []*Partition // largest first
	Disks      []Disk
	// Foreign are the entries of the log dirs that aren't Kafka's, the largest first. With several disks, it only has
	// those on the fullest.
	Foreign []ForeignFile
	// StoredZeros is the disk space that the unused part of preallocated indexes takes. It is only measured with
	// Options.Propose, for stopped brokers and on the fullest disk.
	StoredZeros int64
	// Disproofs are segments that a broker would already have deleted under the retention that kafsck has found
	// in its settings. They show that it really uses another one. There is at most one for each broker.
	Disproofs []*Disproof
	// NoMetadata means that the settings of topics are unknown because there is no
	// current metadata log.
	NoMetadata bool
	// ZooKeeper means that the settings of topics are in ZooKeeper, where kafsck can't see them.
	ZooKeeper bool
	// ListMovable is the status command that lists the replicas which can be moved away, because other
	// brokers lead them.
	ListMovable advice.Step
	// Recheck is the status command that says whether the broker may start.
	Recheck advice.Command
	// Withheld are the bytes of the segments that Free only proposes with Options.LastResorts.
	Withheld int64
	// AllGroupsSeen means that no group can be missing from Proposal.Readers.
	AllGroupsSeen bool

	tools     advice.Tools // builds the command lines of Kafka's tools
	consumers consumers    // nil without Options.LastResorts
}

// shares sums bytes by reason.
type shares map[Reason]int64

func (s shares) add(r Reason, bytes int64) {
	if bytes > 0 {
		s[r] += bytes
	}
}

func (s shares) sum() (bytes int64) {
	for _, n := range s {
		bytes += n
	}
	return bytes
}

func (s shares) sorted() []Share {
	list := make([]Share, 0, len(s))
	for r, n := range s {
		list = append(list, Share{r, n})
	}
	slices.SortFunc(list, func(a, b Share) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Reason, b.Reason))
	})
	return list
}

// total adds up the partitions by topic and sorts by size, the largest first.
func (r *Report) total() {
	topics := map[string]*Topic{}
	for _, p := range r.Partitions {
		t := topics[p.name.Topic]
		if t == nil {
			t = &Topic{Type: "usage-topic", Topic: p.name.Topic, Oldest: -1, BytesADay: -1, Codecs: []string{}, numbers: map[int32]bool{}, why: shares{}}
			topics[p.name.Topic] = t
		}
		p.Why = p.why.sorted()
		for reason, bytes := range p.why {
			t.why.add(reason, bytes)
		}
		t.numbers[p.name.Partition] = true
		t.Bytes += p.Bytes
		t.Codecs = withCodecs(t.Codecs, p.Codecs...)
		t.CodecsSampled = t.CodecsSampled || p.CodecsSampled
		t.Segments += p.Segments
		t.Oldest = earlier(t.Oldest, p.Oldest)
		if p.BytesADay >= 0 {
			t.BytesADay = max(t.BytesADay, 0) + p.BytesADay
		}
	}
	for _, t := range topics {
		t.Partitions = len(t.numbers)
		t.Why = t.why.sorted()
	}
	r.Topics = slices.SortedFunc(maps.Values(topics), func(a, b *Topic) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Topic, b.Topic))
	})
	slices.SortFunc(r.Foreign, func(a, b ForeignFile) int { return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Path, b.Path)) })
	slices.SortStableFunc(r.Partitions, func(a, b *Partition) int { return cmp.Compare(b.Bytes, a.Bytes) })
}

// earlier returns the smaller of two times; −1 means none.
func earlier[T ~int64](a, b T) T {
	if a < 0 || b < 0 {
		return max(a, b)
	}
	return min(a, b)
}
