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
	"github.com/kafsck/kafsck/internal/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch"
)

// Proposal is a group of files of a partition that could be deleted.
type Proposal struct {
	Type      string           `json:"type"` // usage-free
	Partition string           `json:"partition"`
	Files     []string         `json:"files"`
	Bytes     int64            `json:"bytes"`   // bytes that become free
	Records   int64            `json:"records"` // offsets in the files
	Oldest    jsonvalue.Offset `json:"oldest"`  // times of these records, null if they have none
	Newest    jsonvalue.Offset `json:"newest"`
	// Loses means that the broker would or may have kept these records.
	Loses  bool   `json:"loses"`
	Reason Reason `json:"reason"`
	// Command deletes the files, from any directory.
	Command string `json:"command"`
	// Assumed means that the records have only expired under an assumption: that the topic has no
	// settings of its own or, if Disproved is set too, that the broker's retention was just lowered.
	Assumed   bool `json:"assumed"`
	Disproved bool `json:"disproved"`
	Settings

	// inherited means that the records have only expired by the broker's settings.
	inherited bool
	// whole means that the directory is deleted too.
	whole bool
	// running means that a broker uses the files: only it may delete them, by moving
	// the log start to before.
	running bool
	before  int64
	name    logdir.PartitionDir
	path    string // of the partition
	order   order
}

// order determines what to delete first: data without loss, unused files before
// others, then by time. Segments of a partition keep their order.
type order struct {
	rank int
	time int64
}

// The ranks.
const (
	unused = iota
	due
	assumed
	lost
)

// Free proposes files that free need bytes, or all that may be deleted, and returns how many they
// free. Only unused files and segments that retention would delete anyway count as free of loss:
// if a replica lacks its oldest segments, the others delete theirs once it leads. All other files
// come after these. Free never proposes topics that are or may be compacted, Kafka's internal
// topics, or the only copy of records that retention is known to keep.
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
	at := map[place]int{} // index of the proposal for a partition in this rank
	for i := 0; i < len(all) && freed < need; i++ {
		c := &all[i]
		if c.Bytes, err = freedBy(c.Files); err != nil {
			return list, freed, err
		}
		if c.Bytes == 0 {
			continue
		}
		freed += c.Bytes
		key := place{c.path, c.order.rank}
		if n, ok := at[key]; ok && len(list[n].Files) < filesPerCommand {
			list[n].join(c)
			continue
		}
		at[key] = len(list)
		list = append(list, *c)
	}
	for i := range list {
		list[i].Command = list[i].command(r.tools).Line()
	}
	return list, freed, nil
}

func (p *Proposal) command(tools advice.Tools) advice.Command {
	switch {
	case p.running:
		return tools.DeleteRecords(p.name.Topic, p.name.Partition, p.before)
	case p.whole:
		return advice.RemoveDir(p.path)
	case p.Reason == Deleting:
		return advice.RemoveFiles(p.Files)
	}
	return advice.RemoveSegments(p.Files)
}

// TrustsBroker reports whether the command is only free of loss if the broker runs with the
// settings that kafsck saw, or with Kafka's defaults.
func (p *Proposal) TrustsBroker() bool { return p.inherited && !p.Loses }

// filesPerCommand keeps a command short enough for the limits of systems.
const filesPerCommand = 1000

// join adds the next files of the same partition.
func (p *Proposal) join(next *Proposal) {
	p.Files = append(p.Files, next.Files...)
	p.Bytes += next.Bytes
	p.Records += next.Records
	p.Oldest = earlier(p.Oldest, next.Oldest)
	p.Newest = max(p.Newest, next.Newest)
	p.before = next.before
	p.inherited = p.inherited || next.inherited
}

// freedBy returns how many bytes become free with these files: a file with other
// names frees nothing.
func freedBy(files []string) (bytes int64, err error) {
	for _, path := range files {
		info, err := os.Lstat(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return bytes, err
		}
		if d := logdir.StatOnDisk(info); d.Shared == nil {
			bytes += d.Bytes
		}
	}
	return bytes, nil
}

// propose collects the files of a partition that could be deleted.
func (s *scan) propose(u *Partition, p *logdir.Partition, l *log, reasons []Reason) {
	running := p.Running()
	u.mayHaveOtherLeader = !running && p.Dir.Marker == logdir.NoMarker && !p.Dir.IsMetadata() && mayHaveCopy(p, l.config.Topic)
	add := func(rank int, reason Reason, files []string, segments ...segment) {
		c := Proposal{
			Type: "usage-free", Partition: u.Partition, Files: files, Reason: reason, Loses: rank >= assumed, Assumed: rank == assumed,
			path: p.Path, name: p.Dir, running: running, Settings: u.Settings, Oldest: -1, Newest: -1, order: order{rank: rank},
		}
		for i := range segments {
			g := &segments[i]
			c.Records += g.offsets()
			c.Oldest, c.Newest = earlier(c.Oldest, jsonvalue.Offset(g.oldest)), max(c.Newest, jsonvalue.Offset(g.largest))
			c.before, c.inherited = g.end, g.inherited
		}
		if rank != unused {
			// If an older time follows a newer one, it must not be deleted before
			// it.
			if n := len(u.free); n > 0 {
				c.order.time = u.free[n-1].order.time
			}
			c.order.time = max(c.order.time, int64(c.Newest))
		}
		u.free = append(u.free, c)
	}
	if p.Dir.Marker == logdir.Delete && !running {
		add(unused, Deleting, paths(p.Files()), l.segments...)
		u.free[0].whole = true
		return
	}
	if p.Dir.Marker != logdir.NoMarker || running && p.Dir.Topic == logdir.MetadataTopic {
		return // a stray directory may be the last copy of a topic
	}
	if files := unusedFiles(p); len(files) > 0 && !running {
		add(unused, Deleting, files)
	}
	if len(p.Swapped()) > 0 {
		return // a .swap has the name of one segment, and the records of several
	}
	onlyDeletes := !l.compact && !l.unknown && !l.config.Remote.Value
	internal := strings.HasPrefix(u.name.Topic, "__")
	expendable := onlyDeletes && !internal && hasCopy(p, l.config.Topic)
	for i := range len(l.segments) - 1 {
		g := &l.segments[i]
		files := paths(g.files())
		switch {
		case reasons[i] == Due && l.assumed && g.end > l.limits.LogStart:
			add(assumed, Due, files, *g)
		case reasons[i] == Due:
			add(due, Due, files, *g)
		case expendable:
			add(lost, reasons[i], files, *g)
		}
	}
}

// unusedFiles returns the files that a broker deletes at its next startup. A .cleaned file decides
// what happens to .swap files next to it, and must be kept.
func unusedFiles(p *logdir.Partition) (files []string) {
	swaps := slices.ContainsFunc(p.Leftovers, func(e logdir.Entry) bool { return e.File.Suffix == logdir.Swap })
	for _, e := range p.Leftovers {
		if e.File.Suffix == logdir.Deleted || e.File.Suffix == logdir.Cleaned && !swaps {
			files = append(files, e.Path)
		}
	}
	return files
}

// hasCopy reports whether another broker has the partition and was in sync,
// according to the cluster's metadata.
func hasCopy(p *logdir.Partition, t *cluster.Topic) bool {
	broker := p.LogDir().Node()
	if t == nil || t.Partitions[p.Dir.Partition] == nil || broker < 0 {
		return false
	}
	r := t.Partitions[p.Dir.Partition]
	return slices.ContainsFunc(slices.Concat(r.ISR, r.ELR), func(id int32) bool { return id != broker })
}

// mayHaveCopy is hasCopy, but also true if no metadata knows the topic.
func mayHaveCopy(p *logdir.Partition, t *cluster.Topic) bool { return t == nil || hasCopy(p, t) }

// MayHaveOtherLeaders reports whether another broker may lead a partition of a stopped broker.
func (r *Report) MayHaveOtherLeaders() bool {
	return slices.ContainsFunc(r.Partitions, func(p *Partition) bool { return p.mayHaveOtherLeader })
}

// files returns all files of a segment.
func (g *segment) files() (list []logdir.Entry) {
	for _, e := range []*logdir.Entry{g.Log, g.Index, g.TimeIndex, g.TxnIndex, g.Snapshot} {
		if e != nil {
			list = append(list, *e)
		}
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

// offsets returns how many offsets a segment holds.
func (g *segment) offsets() int64 {
	if g.end != endOfLog {
		return g.end - g.BaseOffset
	}
	end := g.BaseOffset
	_ = headers(g.Log, endOfLog, func(b *recordbatch.Batch) { end = max(end, b.LastOffset()+1) })
	return end - g.BaseOffset
}
