package usage

import (
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/base/text/timeunit"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// This file decides which files of a partition may be deleted at all. Report.Free chooses among them.

// propose collects the files of a partition that could be deleted.
func (s *scan) propose(u *Partition, p *logdir.Partition, l *log, reasons []Reason) {
	running := situation.IsRunning(p)
	u.mayHaveOtherLeader = !running && p.ParsedName.Marker == logdir.NoMarker && !p.ParsedName.IsMetadata() && mayHaveCopy(p, l.config.Topic)
	if !running { // it writes into the zeros, which therefore can't be released
		s.report.StoredZeros += l.storedZeros()
	}
	// If the broker has kept a segment past its own retention, the topic probably has a longer one.
	isMeantToStay := l.isUnlimited() || l.assumed && l.findOverdueSegment(p.LogDir(), l.brokerLimits()) != nil
	add := func(rank int, reason Reason, files []string, segments ...segment) {
		c := Proposal{
			Type: "usage-free", Partition: u.Partition, Files: files, Reason: reason, Loses: rank > rankDue,
			Settings: u.Settings, FirstOffset: -1, LastOffset: -1, Oldest: -1, Newest: -1,
			listing: p, running: running, order: order{rank: rank},
		}
		for i := range segments {
			g := &segments[i]
			count := g.offsets()
			c.Records += count
			c.FirstOffset = earlier(c.FirstOffset, jsonvalue.Offset(g.BaseOffset))
			c.LastOffset = jsonvalue.Offset(g.BaseOffset + count - 1)
			c.Oldest = earlier(c.Oldest, jsonvalue.Offset(g.oldest))
			c.Newest = max(c.Newest, jsonvalue.Offset(g.largest)) // the segment's largest timestamp
			c.inherited = g.inherited
		}
		if rank != rankUnused {
			// Segments must be deleted in the order of their offsets, even if their timestamps go backwards.
			if n := len(u.free); n > 0 {
				c.order.expiry = u.free[n-1].order.expiry
			}
			c.order.expiry = max(c.order.expiry, int64(c.Newest), int64(c.Newest)+l.lifetimeMs()) // the sum may overflow
			c.Kept = c.Loses && isMeantToStay
			c.order.kept = c.Kept
			c.MayBeCompacted = !l.config.Cleanup.Known
			c.mayBeReplicated = mayBeReplicated(p, l.config.Topic)
		}
		u.free = append(u.free, c)
	}
	if p.ParsedName.Marker == logdir.Delete && !p.ParsedName.IsBeingInstalled() && !running {
		add(rankUnused, Deleting, paths(p.Files()), l.segments...)
		u.free[0].wholeDir = true
		return
	}
	// Nothing is proposed for any other directory with a suffix, or for the metadata log of a running node.
	isMetadataInUse := running && p.ParsedName.Topic == logdir.MetadataTopic
	if p.ParsedName.Marker != logdir.NoMarker || isMetadataInUse {
		return // a stray directory may be the last copy of a topic
	}
	if files := unusedFiles(p, u.truncated); len(files) > 0 && !running {
		add(rankUnused, Deleting, files)
	}
	if len(p.Swapped()) > 0 {
		return // a .swap file is named after one segment, but may hold the records of several
	}
	// Programs run the commands of the JSON output, so the riskiest ones are only there if the user asks for them.
	isLastResort := l.policyUnknown || !evidence.HasInSyncCopy(p, l.config.Topic)
	// A segment with timestamps in seconds only looks old. Deleting it, or a segment after it, may lose new records.
	mayBeNew := false
	for i := range len(l.segments) - 1 { // all but the active segment
		g := &l.segments[i]
		files := slices.Concat(paths(g.files()), orphanedIndexes(p, l, i))
		isServed := g.end > l.limits.LogStart
		onlyLooksOld := isServed && timeunit.OfRecord(g.largest) == timeunit.Seconds
		mayBeNew = mayBeNew || onlyLooksOld
		hasExpired := reasons[i] == Due && !mayBeNew
		switch {
		case hasExpired:
			add(rankDue, Due, files, *g)
		case !l.mayGiveUpOldest(p.ParsedName.Topic):
		case isLastResort && !s.options.LastResorts:
			s.report.Withheld += g.bytes
		default:
			add(lossRank(s.report.consumers.readers(p.ParsedName, g.BaseOffset, g.end)), reasons[i], files, *g)
		}
	}
}

// orphanedIndexes returns the indexes without a log that would be before the log start without the ith segment, and
// not yet without the one before it. They would make the deleted records look lost.
func orphanedIndexes(p *logdir.Partition, l *log, i int) (files []string) {
	from := 0
	if i > 0 {
		from, _ = p.FindSegment(l.segments[i].BaseOffset)
	}
	to, _ := p.FindSegment(l.segments[i+1].BaseOffset)
	for _, s := range p.Segments[from:max(from, to)] {
		if s.Log == nil {
			for _, e := range s.FilesAndSnapshot() {
				files = append(files, e.Path)
			}
		}
	}
	return files
}

// mayGiveUpOldest reports whether unexpired segments may be proposed. The oldest segments of a compacted topic have
// the current values of its keys, those of a tiered topic may not be uploaded yet, and Kafka needs its internal topics.
func (p *policy) mayGiveUpOldest(topic string) bool {
	mayBeCompacted := p.compact || p.config.Cleanup.Value.Compact
	if mayBeCompacted || p.config.RemoteStorage.Value || strings.HasPrefix(topic, "__") {
		return false
	}
	// If the topic sets no policy and the cleaner has never run on it, only the broker's default policy is unknown.
	// Other products mark their internal topics with one underscore.
	return !p.policyUnknown || p.config.Topic != nil && !strings.HasPrefix(topic, "_")
}

// truncatedFiles returns the .deleted logs that may be the last copy of their records, with their indexes.
func truncatedFiles(p *logdir.Partition, t *cluster.Topic) (files []string) {
	hasRecords := map[int64]bool{} // by base offset
	for _, log := range evidence.TruncatedLogs(p, t) {
		hasRecords[log.ParsedName.BaseOffset] = true
	}
	for _, e := range p.Leftovers {
		if e.ParsedName.Suffix == logdir.Deleted && hasRecords[e.ParsedName.BaseOffset] {
			files = append(files, e.Path)
		}
	}
	return files
}

// unusedFiles returns the files that a broker deletes at its next startup, except for the truncated ones. If there are
// .swap files, it leaves out the .cleaned files, because those tell the broker whether to complete or discard the swap.
func unusedFiles(p *logdir.Partition, truncated []string) (files []string) {
	swaps := slices.ContainsFunc(p.Leftovers, func(e logdir.Entry) bool { return e.ParsedName.Suffix == logdir.Swap })
	for _, e := range p.Leftovers {
		isAbandoned := e.ParsedName.Suffix == logdir.Cleaned && !swaps
		isUnused := e.ParsedName.Suffix == logdir.Deleted || isAbandoned
		if isUnused && !slices.Contains(truncated, e.Path) {
			files = append(files, e.Path)
		}
	}
	return files
}

// mayHaveCopy is evidence.HasInSyncCopy, but also true if no metadata knows the topic.
func mayHaveCopy(p *logdir.Partition, t *cluster.Topic) bool {
	return t == nil || evidence.HasInSyncCopy(p, t)
}

// mayBeReplicated is false if the metadata shows that the partition has a single replica.
func mayBeReplicated(p *logdir.Partition, t *cluster.Topic) bool {
	if t == nil || t.Partitions[p.ParsedName.Partition] == nil {
		return true
	}
	return len(t.Partitions[p.ParsedName.Partition].Replicas) > 1
}
