package usage

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/text/jsonvalue"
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
	// Loses means that the broker would have kept these records.
	Loses  bool   `json:"loses"`
	Reason Reason `json:"reason"`
	// Command deletes the files; the caller that shows the proposal sets it.
	Command string `json:"command"`

	// Dir is the directory to delete completely, "" if only files are deleted.
	Dir string `json:"-"`
	// Running means that a broker uses the files: only it may delete them, by
	// moving the log start of Topic and Number to Before.
	Running bool   `json:"-"`
	Topic   string `json:"-"`
	Number  int32  `json:"-"`
	Before  int64  `json:"-"`

	path  string // of the partition
	order order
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
	lost
)

// Free proposes files that free so many bytes, or all that may be deleted, and
// returns how many they free. Only unused files and segments that retention would
// delete anyway count as free of loss: if a replica lacks its oldest segments, the
// others delete theirs once it leads. All other files come after these. Free never
// proposes topics that are or may be compacted, Kafka's internal topics, or the
// only copy of a partition.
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
	return list, freed, nil
}

// filesPerCommand keeps a command short enough for the limits of systems.
const filesPerCommand = 1000

// join adds the next files of the same partition.
func (p *Proposal) join(next *Proposal) {
	p.Files = append(p.Files, next.Files...)
	p.Bytes += next.Bytes
	p.Records += next.Records
	p.Oldest = earlier(p.Oldest, next.Oldest)
	p.Newest = max(p.Newest, next.Newest)
	p.Before = next.Before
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
func (s *scan) propose(u *Partition, p *logdir.Partition, l *log, reasons []Reason, around *evidence.Dir) {
	running := logdir.HeldAround(p.Path)
	add := func(rank int, reason Reason, files []string, segments ...segment) {
		c := Proposal{
			Type: "usage-free", Partition: u.Partition, Files: files, Reason: reason, Loses: rank == lost, Running: running,
			path: p.Path, Topic: u.topic, Number: u.number, Oldest: -1, Newest: -1, order: order{rank: rank},
		}
		for i := range segments {
			g := &segments[i]
			c.Records += g.offsets()
			c.Oldest, c.Newest = earlier(c.Oldest, jsonvalue.Offset(g.oldest)), max(c.Newest, jsonvalue.Offset(g.largest))
			c.Before = g.end
		}
		if rank != unused {
			// If an older time follows a newer one, it must not be deleted before
			// it.
			for _, earlier := range u.free {
				c.order.time = max(c.order.time, earlier.order.time)
			}
			c.order.time = max(c.order.time, int64(c.Newest))
		}
		u.free = append(u.free, c)
	}
	if p.Dir.Marker == logdir.Delete && !running {
		add(unused, Deleting, paths(p.Files()), l.segments...)
		u.free[0].Dir = p.Path
		return
	}
	if p.Dir.Marker != logdir.NoMarker || running && p.Dir.Topic == logdir.MetadataTopic {
		return // a stray directory may be the last copy of a topic
	}
	if files := unusedFiles(p); len(files) > 0 && !running {
		add(unused, Deleting, files)
	}
	expendable := !l.compact && !l.unknown && !l.remote && !strings.HasPrefix(u.topic, "__") && hasCopy(p, around)
	for i := range len(l.segments) - 1 {
		g := &l.segments[i]
		files := paths(g.files())
		switch {
		case reasons[i] == Due:
			add(due, Due, files, *g)
		case expendable:
			add(lost, reasons[i], files, *g)
		}
	}
}

// unusedFiles returns the files that a broker deletes at its next start. A .cleaned
// file decides what happens to .swap files next to it, and must be kept.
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
func hasCopy(p *logdir.Partition, around *evidence.Dir) bool {
	t, broker := topic(p, around), around.Node()
	if t == nil || t.Partitions[p.Dir.Partition] == nil || broker < 0 {
		return false
	}
	r := t.Partitions[p.Dir.Partition]
	return slices.ContainsFunc(slices.Concat(r.ISR, r.ELR), func(id int32) bool { return id != broker })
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
	f, size, err := logdir.OpenFile(g.Log.Path)
	if err != nil {
		return 0
	}
	defer func() { _ = f.Close() }()
	end := g.BaseOffset
	_ = headers(f, size, size, func(b *recordbatch.Batch) { end = max(end, b.LastOffset()+1) })
	return end - g.BaseOffset
}
