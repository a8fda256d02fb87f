package usage

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/text/timeunit"
	"github.com/kafsck/kafsck/internal/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file answers "kafsck usage --free": it proposes files to delete from a full disk, and the commands for that. It
// deletes nothing itself.

// Proposal is a group of files of a partition that could be deleted.
type Proposal struct {
	Type      string           `json:"type"` // usage-free
	Partition string           `json:"partition"`
	Files     []string         `json:"files"`
	Bytes     int64            `json:"bytes"`   // bytes that become free
	Records   int64            `json:"records"` // number of offsets in the files
	Oldest    jsonvalue.Offset `json:"oldest"`  // times of these records, null if they have none
	Newest    jsonvalue.Offset `json:"newest"`
	// Loses means that the broker would or may have kept these records.
	Loses  bool   `json:"loses"`
	Reason Reason `json:"reason"`
	// Command deletes the files, from any directory.
	Command string `json:"command"`
	// Assumed means that the records have only expired under an assumption: that the topic has no
	// settings of its own or, if Disproved is set too, that the broker's retention was just lowered.
	Assumed bool `json:"assumed"`
	// Disproved means that the broker has kept a segment for longer than the settings that kafsck sees allow. Its real
	// retention may be longer, so a later step sets this, Assumed and Loses on proposals that rely on those settings.
	Disproved bool `json:"disproved"`
	// Settings are the partition's retention.ms and retention.bytes, and where each value comes from.
	Settings

	// inherited means that the records have only expired by settings that the topic inherits from the broker.
	inherited bool
	// wholeDir means that the partition directory is deleted too.
	wholeDir bool
	// running means that a broker is using the files. They can't be removed directly, so the command
	// asks the broker to advance the log start offset to newLogStart.
	running     bool
	newLogStart int64
	name        logdir.PartitionDir
	path        string // of the partition
	order       order
}

// order determines what to delete first: proposals are sorted by rank, and then by the time of their
// newest record.
type order struct {
	rank int
	time int64
}

// The ranks, from the safest deletion to the most harmful one.
const (
	rankUnused  = iota // files that the broker no longer uses
	rankDue            // segments that have expired
	rankAssumed        // segments that have only expired if kafsck's guess about the retention is right
	rankLosing         // segments that the broker would keep
)

// Free proposes files to delete until need bytes are freed or no candidates are left, and returns how
// many bytes they free. It begins with unused files and with segments that retention would delete anyway.
// Deleting any other segment counts as a loss even if other replicas have it, because they delete their
// copies once this replica becomes the leader. Free never proposes unexpired segments of topics that may
// be compacted, of Kafka's internal topics, or of the only in-sync replica.
func (r *Report) Free(need int64) (list []Proposal, freed int64, err error) {
	var all []Proposal
	for _, p := range r.Partitions {
		all = append(all, p.free...)
	}
	slices.SortStableFunc(all, func(a, b Proposal) int {
		return cmp.Or(cmp.Compare(a.order.rank, b.order.rank), cmp.Compare(a.order.time, b.order.time))
	})
	type place struct {
		path string
		rank int
	}
	// Files of the same partition and rank share one command. at has the index of that proposal in list.
	at := map[place]int{}
	add := func(c *Proposal) {
		key := place{c.path, c.order.rank}
		if n, ok := at[key]; ok && len(list[n].Files) < filesPerCommand {
			list[n].join(c)
			return
		}
		at[key] = len(list)
		list = append(list, *c)
	}
	// A segment frees nothing if a backup has hard links to it. It waits here, by partition, and is only deleted
	// together with a later segment, because the log would otherwise have a gap.
	waiting := map[string][]*Proposal{}
	for i := 0; i < len(all) && freed < need; i++ {
		c := &all[i]
		if c.Bytes, err = freedBy(c.Files); err != nil {
			return list, freed, err
		}
		switch isSegment := c.order.rank != rankUnused; {
		case c.Bytes > 0:
			for _, earlier := range waiting[c.path] {
				add(earlier)
			}
			delete(waiting, c.path)
			add(c)
			freed += c.Bytes
		case isSegment:
			waiting[c.path] = append(waiting[c.path], c)
		}
	}
	for i := range list {
		list[i].Command = list[i].command(r.tools).Line()
	}
	return list, freed, nil
}

// command returns the command that deletes the proposal's data. Leftover files are named one by one, while the files
// of a segment may be shortened to a pattern that matches everything with its base offset.
func (p *Proposal) command(tools advice.Tools) advice.Command {
	switch {
	case p.running:
		return tools.DeleteRecords(p.name.Topic, p.name.Partition, p.newLogStart)
	case p.wholeDir:
		return advice.RemoveDir(p.path)
	case p.Reason == Deleting:
		return advice.RemoveFiles(p.Files)
	}
	return advice.RemoveSegments(p.Files)
}

// TrustsBroker reports whether the command is only safe if the broker really uses the retention that
// kafsck found in its settings or in Kafka's defaults.
func (p *Proposal) TrustsBroker() bool { return p.inherited && !p.Loses }

// filesPerCommand keeps a command within the operating system's limit on arguments. Further files get a new command.
const filesPerCommand = 1000

// join adds the next files of the same partition.
func (p *Proposal) join(next *Proposal) {
	p.Files = append(p.Files, next.Files...)
	p.Bytes += next.Bytes
	p.Records += next.Records
	p.Oldest = earlier(p.Oldest, next.Oldest)
	p.Newest = max(p.Newest, next.Newest)
	p.newLogStart = next.newLogStart
	p.inherited = p.inherited || next.inherited
}

// freedBy returns how many bytes deleting these files frees. A file with other hard links frees nothing.
func freedBy(files []string) (bytes int64, err error) {
	for _, path := range files {
		info, err := os.Lstat(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return bytes, err
		}
		if d := logdir.StatOnDisk(info); d.Shared == nil { // no other hard link
			bytes += d.Bytes
		}
	}
	return bytes, nil
}

// propose collects the files of a partition that could be deleted.
func (s *scan) propose(u *Partition, p *logdir.Partition, l *log, reasons []Reason) {
	running := p.Running()
	u.mayHaveOtherLeader = !running && p.ParsedName.Marker == logdir.NoMarker && !p.ParsedName.IsMetadata() && mayHaveCopy(p, l.config.Topic)
	add := func(rank int, reason Reason, files []string, segments ...segment) {
		c := Proposal{
			Type: "usage-free", Partition: u.Partition, Files: files, Reason: reason, Loses: rank >= rankAssumed, Assumed: rank == rankAssumed,
			path: p.Path, name: p.ParsedName, running: running, Settings: u.Settings, Oldest: -1, Newest: -1, order: order{rank: rank},
		}
		for i := range segments {
			g := &segments[i]
			c.Records += g.offsets()
			c.Oldest = earlier(c.Oldest, jsonvalue.Offset(g.oldest))
			c.Newest = max(c.Newest, jsonvalue.Offset(g.largest)) // the segment's largest timestamp
			c.newLogStart = g.end                                 // the next segment's base offset
			c.inherited = g.inherited
		}
		if rank != rankUnused {
			// Segments must be deleted in the order of their offsets, even if their timestamps go backwards.
			if n := len(u.free); n > 0 {
				c.order.time = u.free[n-1].order.time
			}
			c.order.time = max(c.order.time, int64(c.Newest))
		}
		u.free = append(u.free, c)
	}
	if p.ParsedName.Marker == logdir.Delete && !running {
		add(rankUnused, Deleting, paths(p.Files()), l.segments...)
		u.free[0].wholeDir = true
		return
	}
	// Nothing is proposed for any other directory with a suffix, or for the metadata log of a running node.
	isMetadataInUse := running && p.ParsedName.Topic == logdir.MetadataTopic
	if p.ParsedName.Marker != logdir.NoMarker || isMetadataInUse {
		return // a stray directory may be the last copy of a topic
	}
	if files := unusedFiles(p); len(files) > 0 && !running {
		add(rankUnused, Deleting, files)
	}
	if len(p.Swapped()) > 0 {
		return // a .swap file is named after one segment, but may hold the records of several
	}
	// Unexpired segments are only proposed for a user's topic that is known to be neither compacted nor tiered, and
	// only if another broker is in sync.
	onlyDeletes := !l.policyUnknown && !l.compact && !l.config.RemoteStorage.Value
	internal := strings.HasPrefix(u.name.Topic, "__")
	mayProposeLoss := onlyDeletes && !internal && hasCopy(p, l.config.Topic)
	// A segment with timestamps in seconds only looks old. Deleting it, or a segment after it, may lose new records.
	mayBeNew := false
	for i := range len(l.segments) - 1 { // all but the active segment
		g := &l.segments[i]
		files := paths(g.files())
		isServed := g.end > l.limits.LogStart
		onlyLooksOld := isServed && timeunit.OfRecord(g.largest) == timeunit.Seconds
		mayBeNew = mayBeNew || onlyLooksOld
		hasExpired := reasons[i] == Due && !mayBeNew
		switch {
		// A segment below the log start offset is deleted whatever the retention is, so it never counts as assumed.
		case hasExpired && l.assumed && isServed:
			add(rankAssumed, Due, files, *g)
		case hasExpired:
			add(rankDue, Due, files, *g)
		case mayProposeLoss:
			add(rankLosing, reasons[i], files, *g)
		}
	}
}

// unusedFiles returns the files that a broker deletes at its next startup. If there are .swap files,
// it leaves out the .cleaned files, because those tell the broker whether to complete or discard the swap.
func unusedFiles(p *logdir.Partition) (files []string) {
	swaps := slices.ContainsFunc(p.Leftovers, func(e logdir.Entry) bool { return e.ParsedName.Suffix == logdir.Swap })
	for _, e := range p.Leftovers {
		if e.ParsedName.Suffix == logdir.Deleted || e.ParsedName.Suffix == logdir.Cleaned && !swaps {
			files = append(files, e.Path)
		}
	}
	return files
}

// hasCopy reports whether another broker has the partition and was in sync,
// according to the cluster's metadata.
func hasCopy(p *logdir.Partition, t *cluster.Topic) bool {
	broker := p.LogDir().Node()
	if t == nil || t.Partitions[p.ParsedName.Partition] == nil || broker < 0 {
		return false
	}
	r := t.Partitions[p.ParsedName.Partition]
	return slices.ContainsFunc(slices.Concat(r.ISR, r.ELR), func(id int32) bool { return id != broker })
}

// mayHaveCopy is hasCopy, but also true if no metadata knows the topic.
func mayHaveCopy(p *logdir.Partition, t *cluster.Topic) bool { return t == nil || hasCopy(p, t) }

// AsksBroker reports whether the command has a running broker delete the records, instead of removing files.
func (p *Proposal) AsksBroker() bool { return p.running }

// MayHaveOtherLeaders reports whether the scanned broker is stopped, and another broker may lead one of its
// partitions.
func (r *Report) MayHaveOtherLeaders() bool {
	return slices.ContainsFunc(r.Partitions, func(p *Partition) bool { return p.mayHaveOtherLeader })
}

// files returns all files of a segment.
func (g *segment) files() (list []logdir.Entry) {
	for _, e := range g.FilesAndSnapshot() {
		list = append(list, *e)
	}
	return list
}

func paths(entries []logdir.Entry) []string {
	list := make([]string, len(entries))
	for i := range entries {
		list[i] = entries[i].Path
	}
	return list
}

// offsets returns how many offsets a segment holds. The active segment has the placeholder endOfLog instead, so its
// batch headers are read, up to the first damage or read error.
func (g *segment) offsets() int64 {
	if g.end != endOfLog {
		return g.end - g.BaseOffset
	}
	end := g.BaseOffset
	const wholeFile = endOfLog
	_ = headers(g.Log, wholeFile, func(b *recordbatch.Batch) { end = max(end, b.LastOffset()+1) })
	return end - g.BaseOffset
}
