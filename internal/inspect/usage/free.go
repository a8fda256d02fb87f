package usage

import (
	"os"
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// This file answers "kafsck usage --free": it proposes files to delete from a full disk, and the commands for that. It
// deletes nothing itself.

// Proposal is a group of files of a partition that could be deleted.
type Proposal struct {
	Type      string   `json:"type"` // usage-free
	Partition string   `json:"partition"`
	Files     []string `json:"files"`
	Bytes     int64    `json:"bytes"`   // bytes that become free
	Records   int64    `json:"records"` // number of offsets in the files
	// FirstOffset and LastOffset are null for leftover files, such as .deleted ones.
	FirstOffset jsonvalue.Offset `json:"firstOffset"`
	LastOffset  jsonvalue.Offset `json:"lastOffset"`
	Oldest      jsonvalue.Offset `json:"oldest"` // times of these records, null if they have none
	Newest      jsonvalue.Offset `json:"newest"`
	// Loses means that the broker would or may have kept these records.
	Loses  bool   `json:"loses"`
	Reason Reason `json:"reason"`
	// Command deletes the files, from any directory.
	Command string `json:"command"`
	// Check and Removal are the two parts of Command. Check refuses a partition that has changed, and may be empty.
	Check   advice.Command `json:"-"`
	Removal advice.Command `json:"-"`
	// Kept means that the topic is meant to keep these records: it has no retention limit or, if its settings are
	// unknown, the broker has kept them past its own retention.
	Kept bool `json:"kept,omitempty"`
	// Assumed means that the records have only expired under the assumption that the broker's retention was just lowered.
	Assumed bool `json:"assumed"`
	// Disproved means that the broker has kept a segment for longer than the settings that kafsck sees allow. Its real
	// retention may be longer, so a later step sets this, Assumed and Loses on proposals that rely on those settings.
	Disproved bool `json:"disproved"`
	// MayBeCompacted means that kafsck has only assumed the cleanup.policy.
	MayBeCompacted bool `json:"mayBeCompacted,omitempty"`
	// Readers are the groups that consume the topic. They are only set if it Loses records, with Options.LastResorts.
	Readers []Reader `json:"readers,omitempty"`
	// Settings are the partition's retention.ms and retention.bytes, and where each value comes from.
	Settings

	// inherited means that the records have only expired by settings that the topic inherits from the broker.
	inherited bool
	// wholeDir means that the partition directory is deleted too.
	wholeDir bool
	// running means that a broker is using the files. They can't be removed directly, so the command
	// asks the broker to advance the log start offset.
	running         bool
	mayBeReplicated bool
	listing         *logdir.Partition
	order           order
}

// Free proposes files to delete until need bytes are freed or no candidates are left, and returns how
// many bytes they free. It begins with unused files and with segments that retention would delete anyway.
// Deleting any other segment counts as a loss even if other replicas have it, because they delete their
// copies once this replica becomes the leader. Such segments come last; see order.
func (r *Report) Free(need int64) (list []Proposal, freed int64, err error) {
	var all []Proposal
	for _, p := range r.Partitions {
		all = append(all, p.free...)
	}
	slices.SortStableFunc(all, func(a, b Proposal) int { return a.order.compare(b.order) })
	type place struct {
		path string
		rank int
	}
	// Files of the same partition and rank share one command. at has the index of that proposal in list.
	at := map[place]int{}
	add := func(c *Proposal) {
		key := place{c.listing.Path, c.order.rank}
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
		if c.Bytes, err = c.freedBytes(); err != nil {
			return list, freed, err
		}
		switch isSegment := c.order.rank != rankUnused; {
		case c.Bytes > 0:
			for _, earlier := range waiting[c.listing.Path] {
				add(earlier)
			}
			delete(waiting, c.listing.Path)
			add(c)
			freed += c.Bytes
		case isSegment:
			waiting[c.listing.Path] = append(waiting[c.listing.Path], c)
		}
	}
	commands := newScript(r.tools)
	for i := range list {
		c := &list[i]
		c.Check, c.Removal = commands.next(c)
		c.Command = c.Check.With(c.Removal...).Line()
		if c.Loses {
			c.Readers = r.consumers.readers(c.listing.ParsedName, int64(c.FirstOffset), c.newLogStart())
		}
	}
	return list, freed, nil
}

// newLogStart returns the offset at which the log begins without the proposal's segments.
func (p *Proposal) newLogStart() int64 { return int64(p.LastOffset) + 1 }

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
	p.LastOffset = next.LastOffset
	p.inherited = p.inherited || next.inherited
}

// freedBytes returns how many bytes deleting the files frees. A file with other hard links frees nothing.
func (p *Proposal) freedBytes() (bytes int64, err error) {
	for _, path := range p.Files {
		info, err := os.Lstat(path)
		if logdir.IsDeletedByBroker(p.listing.FS().ExplainMissing(path, err)) {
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

// MayBeReplicated reports whether other replicas may exist, which delete the records too once this one leads.
func (p *Proposal) MayBeReplicated() bool { return p.mayBeReplicated }

// AsksBroker reports whether the command has a running broker delete the records, instead of removing files.
func (p *Proposal) AsksBroker() bool { return p.running }

// MayHaveOtherLeaders reports whether the scanned broker is stopped, and another broker may lead one of its
// partitions.
func (r *Report) MayHaveOtherLeaders() bool {
	return slices.ContainsFunc(r.Partitions, func(p *Partition) bool { return p.mayHaveOtherLeader })
}

// OutcomeOfFreeing returns what the result of Free means for the exit code.
func OutcomeOfFreeing(need, freed int64) outcome.Outcome { return outcome.NotFound.If(freed < need) }
