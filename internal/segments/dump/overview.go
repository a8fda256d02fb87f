package dump

import (
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Summary describes one file that was dumped. Its Figures are statistics about the intact batches. Only the output
// format Overview collects all of them; the others set just Bytes and Findings.
type Summary struct {
	File string
	// Topic is that of a file with batches. It is empty if the name of the directory doesn't show it.
	Topic string
	// Partition is the directory of a segment. It is empty for any other file, such as a
	// KRaft snapshot or a deleted log.
	Partition  string
	BaseOffset int64 // of a segment
	// Read means that the file has batches, and that they were counted.
	Read bool
	Figures

	Kind      logdir.Kind
	Shown     int64 // how many records were printed, or batches if the dump reads no records
	Skipped   int64 // how many of the selected batches have records that were left out because they are unchecked
	Unchecked Unchecked
	Decoding  Decoding
	Deleted   Deleted
	// Transactions is only set if the dump omits uncommitted records.
	Transactions Transactions
	// hidesControl means that the offset of Options.OneRecord is in a control batch that wasn't printed.
	hidesControl bool
}

// Group is the segments of one partition with their total, or one file that is no segment.
type Group struct {
	Path        string
	IsPartition bool
	Logs        []Summary
	Total       Figures
}

// Groups returns the overview of the files that a dump has counted, in their order.
func Groups(files []Summary) (groups []Group) {
	partitions := map[string]int{}
	seen := map[string]bool{} // a file may be named twice
	for _, f := range files {
		if !f.Read || seen[f.File] {
			continue
		}
		seen[f.File] = true
		at, known := partitions[f.Partition]
		switch {
		case f.Partition == "":
			at = len(groups)
			groups = append(groups, Group{Path: f.File, Total: noFigures()})
		case !known:
			at = len(groups)
			partitions[f.Partition] = at
			groups = append(groups, Group{Path: f.Partition, IsPartition: true, Total: noFigures()})
		}
		groups[at].Logs = append(groups[at].Logs, f)
		groups[at].Total.add(&f.Figures)
	}
	return groups
}

// newSummary returns the summary of a file that is about to be dumped.
func (r *run) newSummary(e *logdir.Entry) Summary {
	s := Summary{File: e.Path, Kind: e.ParsedName.Kind, Figures: noFigures()}
	isSegment := e.ParsedName.Kind == logdir.KindLog && e.ParsedName.HasOffset
	// A log only counts toward its partition if the broker serves it after its next startup. If the user named the file
	// itself, the map is nil, and the file counts as served unless it has a suffix such as .deleted.
	isServed := r.servedInDir[e.Name]
	if r.servedInDir == nil {
		isServed = e.ParsedName.Suffix == logdir.NoSuffix
	}
	if isSegment && isServed {
		s.Partition = e.Partition().Path
		s.BaseOffset = e.ParsedName.BaseOffset
	}
	return s
}
