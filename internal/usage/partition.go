package usage

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/replicas/digest"
	"github.com/kafsck/kafsck/internal/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/topics/cluster"
)

// partition measures a partition directory.
func (s *scan) partition(ref *logdir.PartitionRef, around *evidence.Dir) {
	if path, err := filepath.Abs(ref.Path); err == nil {
		if s.seen[path] {
			return // the user gave both the log dir and the partition
		}
		s.seen[path] = true
	}
	u := &Partition{
		Type: "usage-partition", Path: ref.Path, Partition: ref.Dir.String(), Oldest: -1, BytesADay: -1,
		topic: ref.Dir.Topic, number: ref.Dir.Partition, why: shares{},
	}
	entries, err := os.ReadDir(ref.Path)
	if err != nil {
		s.fail(logdir.Listed(ref.Path, err))
		return
	}
	sizes := make(map[string]int64, len(entries))
	for _, e := range entries {
		sizes[e.Name()] = s.measure(filepath.Join(ref.Path, e.Name()), e)
		u.Bytes += sizes[e.Name()]
	}
	s.report.Bytes += u.Bytes
	s.report.Partitions = append(s.report.Partitions, u)
	p, err := ref.Open()
	s.fail(err)
	s.fail(s.explain(u, p, sizes, around))
}

// explain divides the bytes of a partition by the reason why they are there. sizes
// are those of its files by name.
func (s *scan) explain(u *Partition, p *logdir.Partition, sizes map[string]int64, around *evidence.Dir) error {
	whole := map[logdir.Marker]Reason{logdir.Delete: Deleting, logdir.Stray: Stray, logdir.Future: FutureCopy}[p.Dir.Marker]
	for i := range p.Leftovers {
		reason := Leftover
		if p.Leftovers[i].File.Suffix == logdir.Deleted {
			reason = Deleting
		} else if whole != "" {
			reason = whole
		}
		u.why.add(reason, sizes[p.Leftovers[i].Name])
	}
	l, err := s.log(p, around)
	var reasons []Reason
	if whole == "" {
		reasons = l.reasons()
	}
	for i := range l.segments {
		g := &l.segments[i]
		for _, e := range g.files() {
			g.bytes += sizes[e.Name]
		}
		u.Oldest = earlier(u.Oldest, jsonvalue.Offset(g.oldest))
		if whole == "" {
			u.why.add(reasons[i], g.bytes)
		}
	}
	// The small files count as part of the log as long as there is one.
	rest := ActiveSegment
	if whole != "" {
		rest = whole
	}
	u.why.add(rest, u.Bytes-u.why.sum())
	u.BytesADay = growth(l.segments)
	if s.options.Propose && err == nil {
		s.propose(u, p, &l, reasons, around)
	}
	return err
}

// log reads everything that decides about the segments of a partition. If something
// can't be read, the result has the segments before it.
func (s *scan) log(p *logdir.Partition, around *evidence.Dir) (l log, err error) {
	l = log{now: s.options.Now, unstable: endOfLog}
	for i := range p.Segments {
		if p.Segments[i].Log == nil {
			continue
		}
		if n := len(l.segments); n > 0 {
			l.segments[n-1].end = p.Segments[i].BaseOffset
		}
		g, err := newSegment(&p.Segments[i])
		if _, gone := errors.AsType[*logdir.GoneError](err); gone {
			continue
		}
		if err != nil {
			return l, err
		}
		l.segments = append(l.segments, g)
	}
	offsets := around.Offsets(p.Dir.Topic, p.Dir.Partition)
	l.start, l.cleaned = offsets.LogStart, offsets.CleanedTo
	if p.Dir.Topic == logdir.MetadataTopic {
		// Controllers delete it by their own rules, after a checkpoint.
		l.settings = settings{delete: true, milliseconds: limit{endOfLog, true}}
		return l, nil
	}
	l.settings = s.settings(p, around, l.cleaned >= 0)
	s.report.NoMetadata = s.report.NoMetadata || l.unknown && !hasMetadata(around)
	if l.compact && p.Dir.Marker == logdir.NoMarker {
		l.unstable, err = firstUnstable(p)
	}
	return l, err
}

// settings returns the settings of the partition's topic. It is identified by its
// id, because a topic created later under the same name is another one.
func (s *scan) settings(p *logdir.Partition, around *evidence.Dir, cleaned bool) settings {
	if !hasMetadata(around) {
		return s.defaults.of(nil, "", -1, cleaned)
	}
	name := ""
	if t := topic(p, around); t != nil {
		name = t.Name
	}
	return s.defaults.of(around.Cluster.Image, name, around.Node(), cleaned)
}

// hasMetadata reports whether the settings of all topics are available: if the
// metadata log is damaged, the policy of a topic may be missing.
func hasMetadata(around *evidence.Dir) bool { return around.Cluster != nil && around.Cluster.Whole }

// topic returns the partition's topic in the cluster's metadata, nil if it isn't
// there.
func topic(p *logdir.Partition, around *evidence.Dir) *cluster.Topic {
	if around.Cluster == nil {
		return nil
	}
	name, err := digest.NameOf(p)
	if err != nil {
		return nil
	}
	return around.Cluster.Topic(name.Topic, name.ID)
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
		bytes += s.Log.Size
	}
	return jsonvalue.Offset(float64(bytes) / took.Hours() * 24)
}
