package usage

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/base/text/timeunit"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/kafka/broker/retention"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
)

// measurePartition measures a partition directory.
func (s *scan) measurePartition(ctx context.Context, p *logdir.Partition) {
	var sizes map[string]int64
	measure := func(v *logdir.View) error {
		p = v.Partition
		sizes = s.sizes(p.Path, nil) // nil excludes no file
		if !hasSameFiles(p, sizes) {
			return logdir.ErrChanged
		}
		return nil
	}
	s.fail(p.ViewThen(ctx, measure, func() { s.addPartition(ctx, p, sizes) }))
}

// hasSameFiles reports whether the sizes, by name, are those of the entries in a listing.
func hasSameFiles(p *logdir.Partition, sizes map[string]int64) bool {
	files := p.Files()
	isUnmeasured := func(e logdir.Entry) bool {
		_, ok := sizes[e.Name]
		return !ok
	}
	return len(sizes) <= len(files)+len(p.Issues) && !slices.ContainsFunc(files, isUnmeasured)
}

// addPartition adds a partition to the report. sizes has the size of each of its files, by name.
func (s *scan) addPartition(ctx context.Context, p *logdir.Partition, sizes map[string]int64) {
	const unknown = -1
	u := &Partition{
		Type: "usage-partition", Path: p.Path, Partition: p.ParsedName.String(), Segments: len(p.Logs()), Oldest: unknown, BytesADay: unknown,
		Codecs: []string{}, name: p.ParsedName, why: shares{},
	}
	for _, bytes := range sizes {
		u.Bytes += bytes
	}
	s.report.Bytes += u.Bytes
	s.report.Segments += u.Segments
	s.report.Partitions = append(s.report.Partitions, u)
	s.fail(s.explain(ctx, u, p, sizes)) // records the error, if there is one
}

// explain divides the bytes of a partition by the reason why they are still on the disk. sizes has the
// size of each of its files, by name.
func (s *scan) explain(ctx context.Context, u *Partition, p *logdir.Partition, sizes map[string]int64) error {
	// The suffix -delete, -stray or -future explains the whole directory. dirReason is "" for a normal one.
	dirReason := map[logdir.Marker]Reason{logdir.Delete: Deleting, logdir.Stray: Stray, logdir.Future: FutureCopy}[p.ParsedName.Marker]
	l, err := s.readLog(ctx, p)
	u.truncated = truncatedFiles(p, l.config.Topic)
	for _, e := range p.Leftovers { // files with a suffix such as .deleted or .swap
		reason := cmp.Or(dirReason, Leftover)
		if slices.Contains(u.truncated, e.Path) {
			reason = Truncated
		} else if e.ParsedName.Suffix == logdir.Deleted {
			reason = Deleting
		}
		u.why.add(reason, sizes[e.Name])
	}
	u.Settings = l.settings()
	var reasons []Reason
	if dirReason == "" {
		reasons = l.reasons() // one for each segment
		s.checkRetentionEvidence(u, p, &l)
	}
	for i := range l.segments {
		g := &l.segments[i]
		for _, e := range g.files() {
			g.bytes += sizes[e.Name] // unlike g.size, this includes the indexes
		}
		u.Codecs = withCodecs(u.Codecs, g.codecs...)
		u.CodecsSampled = u.CodecsSampled || g.codecsSampled
		u.TimeUnit = cmp.Or(u.TimeUnit, timeunit.OfRecord(g.largest), timeunit.OfRecord(g.oldest))
		u.Oldest = earlier(u.Oldest, jsonvalue.Offset(g.oldest))
		if dirReason == "" {
			u.why.add(reasons[i], g.bytes)
		}
		if g.inherited { // it has expired by the broker's retention settings, but not by the topic's own
			u.inheritedBytes += g.bytes
		}
	}
	// Remember what holds up the cleanup: the first segment with a timestamp in the future, which blocks
	// retention, and the first offset of the oldest open transaction, which blocks compaction.
	if i := slices.Index(reasons, FutureTimestamp); i >= 0 {
		u.futureSegment = l.segments[i]
	}
	u.firstUnstable = l.firstUnstable
	// The bytes that are left, such as leader-epoch-checkpoint, are counted with the active segment.
	rest := ActiveSegment
	if dirReason != "" {
		rest = dirReason
	}
	u.why.add(rest, u.Bytes-u.why.sum())
	u.BytesADay = growth(l.segments)
	if s.options.Propose && err == nil && s.isOnFullestDisk(p.Path) {
		s.propose(u, p, &l, reasons)
	}
	return err
}

// checkRetentionEvidence looks for a segment that the broker should already have deleted, which disproves the retention
// that kafsck assumes for that broker. One is enough: in all of the broker's partitions, the bytes that have only
// expired by the broker's settings are then reported as having an unknown retention.
func (s *scan) checkRetentionEvidence(u *Partition, p *logdir.Partition, l *log) {
	dir := s.store.Evidence(p)
	u.broker = dir.Broker.Dirs[0] // a broker is identified by its first log dir
	if s.disproved[u.broker] {
		return
	}
	if d := l.findOverdueSegment(dir.Listing, l.limits); d != nil {
		s.disproved[u.broker] = true
		s.report.Disproofs = append(s.report.Disproofs, d)
	}
}

// readLog reads everything that determines how long the segments of a partition are kept. If something
// can't be read, the result has the segments before it.
func (s *scan) readLog(ctx context.Context, p *logdir.Partition) (l log, err error) {
	config := s.store.Config(p)
	zooKeeper := p.LogDir().Meta().Value.BrokerID != nil // KRaft writes node.id instead of broker.id
	l = log{policy: policyOf(p.ParsedName, config, zooKeeper), now: s.options.Now, firstUnstable: endOfLog}
	// If the topic's settings are unknown, let the report say why: they are in ZooKeeper, or the metadata log is
	// unavailable, damaged or has lost its end.
	if metadata := s.store.Cluster(p.LogDir()); zooKeeper && config.Topic == nil {
		s.report.ZooKeeper = true
	} else if l.policyUnknown && (metadata == nil || !metadata.Current()) {
		s.report.NoMetadata = true
	}
	for i := range p.Segments {
		if p.Segments[i].Log == nil {
			continue
		}
		if n := len(l.segments); n > 0 {
			l.segments[n-1].end = p.Segments[i].BaseOffset
		}
		g, err := newSegment(&p.Segments[i])
		if err == nil && s.options.Propose && l.limits.Expired(g.largest, l.now) {
			g.largest, err = retention.Newest(g.Segment) // confirm it, so that a damaged time index can't cause a deletion
		}
		if logdir.IsDeletedByBroker(err) {
			continue
		}
		if err != nil {
			return l, err
		}
		l.segments = append(l.segments, g)
	}
	if !config.Cleanup.Known && slices.ContainsFunc(l.segments, func(g segment) bool { return g.looksCompacted }) {
		config.Cleaned = true
		l.policy = policyOf(p.ParsedName, config, zooKeeper)
	}
	l.cleanedTo = situation.CleanedToOf(p).Value
	// The active segment may be preallocated, so its file size can be larger than its batches. Its real size is
	// only read if retention.bytes applies, or if no timestamp was found at its start, as in a file of zeros.
	if n := len(l.segments); n > 0 && (l.limits.Bytes >= 0 || l.segments[n-1].oldest < 0) {
		l.segments[n-1].size, err = retention.Size(l.segments[n-1].Segment)
	}
	// A stopped broker may truncate the log at its next startup, which changes what retention.bytes lets it
	// delete.
	if err == nil && s.options.Propose && l.limits.Bytes >= 0 && !situation.IsRunning(p) {
		err = s.applyStartupTruncation(ctx, p, &l)
	}
	l.limits.LogStart = situation.LogStartOf(p).Checkpointed()
	if err == nil && l.compact && p.ParsedName.Marker == logdir.NoMarker {
		l.firstUnstable, err = firstUnstable(p)
	}
	return l, err
}

// applyStartupTruncation subtracts the bytes that the next startup truncates, because retention.bytes
// applies to the rest. If startup can't be predicted or would fail, it disables the size limit.
func (s *scan) applyStartupTruncation(ctx context.Context, p *logdir.Partition, l *log) error {
	plan, err := startup.Partition(ctx, p, s.store.StartupOptions(p))
	if err != nil || !plan.Loads {
		l.limits.Bytes = -1
		return err
	}
	sizes := make(map[int64]int64, len(plan.Segments))
	for _, g := range plan.Segments {
		sizes[g.BaseOffset] = g.Size
	}
	for i := range l.segments {
		g := &l.segments[i]
		g.size = min(g.size, sizes[g.BaseOffset])
	}
	return nil
}

// growth returns how many bytes were written to the log per day, judging by the
// times at which its segments were completed; −1 if these are less than an hour
// apart.
func growth(segments []segment) jsonvalue.Offset {
	n := len(segments)
	if n < 2 {
		return -1
	}
	took := segments[n-1].Log.ModTime.Sub(segments[0].Log.ModTime)
	if took < time.Hour {
		return -1
	}
	bytes := int64(0)
	for _, s := range segments[1:] {
		bytes += min(s.size, s.Log.AllocatedBytes)
	}
	return jsonvalue.Offset(float64(bytes) / took.Hours() * 24)
}
