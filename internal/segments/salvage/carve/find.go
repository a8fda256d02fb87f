package carve

import (
	"cmp"
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file drives the search for partitions in sources such as disk images. It scans for runs, groups the runs by
// partition, and sorts each group by offset.

// Extent is a range of a source.
type Extent struct {
	Source   int
	From, To int64 // positions
}

// Stretch is a part of a log: consecutive batches, perhaps with damage between
// them, or one batch that is stored in two extents.
type Stretch struct {
	span
	Extents []Extent
}

// Partition is data that probably belongs to one partition.
type Partition struct {
	// Layers each have stretches with rising offsets that don't overlap. There are several if a disk has batches
	// with the same offsets more than once. For example, the stretches 0–99, 50–149 and 100–199 make the layers
	// [0–99, 100–199] and [50–149].
	Layers [][]Stretch
	Bytes  int64
}

// finder looks for partitions.
type finder struct {
	sources    []Source
	runs       []*run
	copies     copies // detects runs that repeat the batches of earlier ones
	copied     []pair // of runs that have the same batches
	byFirst    []*run // by their first offset
	groups     groups
	readBudget int64   // how many more bytes may be read to join the pieces of fragmented batches
	memory     *Memory // nil: progress is not saved
	sinceSave  clock.Stopwatch
	buffers    [2][]byte
}

// pair is the numbers of two runs.
type pair struct{ a, b int32 }

const (
	// The read budget grows with the size of the sources.
	baseReadBudget    = 256 << 20
	readBudgetPerByte = 2
)

// Find looks for partitions in the sources, and returns the largest first. If
// memory isn't nil, it continues an earlier search of the same sources that was
// stopped.
func Find(ctx context.Context, sources []Source, memory *Memory) ([]Partition, error) {
	f := &finder{sources: sources, copies: newCopies(), readBudget: baseReadBudget, memory: memory, sinceSave: clock.Start()}
	at := f.restore() // where the earlier search stopped
	for i := range sources {
		if i >= at.source {
			if err := f.scan(ctx, i, at); err != nil {
				return nil, err
			}
			at = resumePoint{source: i + 1}
			// After the last source, the progress is always saved. Before that, it is only saved at intervals.
			save := f.saveIfDue
			if i+1 == len(sources) {
				save = f.save
			}
			if err := save(at); err != nil {
				return nil, err
			}
		}
		f.readBudget += readBudgetPerByte * sources[i].Size
	}
	f.copies = copies{}                 // frees its memory, since f.copied has the result
	if err := f.link(ctx); err != nil { // fills f.groups with the runs of each partition
		return nil, err
	}
	return f.partitions(), nil
}

// add adds a finished run.
func (f *finder) add(r *run) {
	n := int32(len(f.runs))
	// end calls the function for each earlier run of which this one is a copy, completely or in part.
	f.copies.end(func(other int32) { f.copied = append(f.copied, pair{other, n}) })
	r.number = n
	f.runs = append(f.runs, r)
}

// partitions converts the groups into partitions.
func (f *finder) partitions() []Partition {
	var found []Partition
	for _, g := range f.groups.all() {
		var p Partition
		stretches := slices.Clone(g.cuts) // the batches that are stored in two pieces
		for _, r := range g.runs {
			to := r.to
			// If an incomplete batch ends the log, include its header, so that salvage reports the loss.
			if r.torn && r == g.lastRun {
				to = min(to+recordbatch.HeaderSize, f.sources[r.source].Size)
			}
			stretches = append(stretches, Stretch{r.span, []Extent{{r.source, r.from, to}}})
		}
		for i := range stretches {
			for _, e := range stretches[i].Extents {
				p.Bytes += e.To - e.From
			}
		}
		p.Layers = layers(stretches)
		found = append(found, p)
	}
	slices.SortStableFunc(found, func(a, b Partition) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return found
}

// layers distributes stretches over as few series of rising offsets as
// possible.
func layers(stretches []Stretch) (all [][]Stretch) {
	slices.SortStableFunc(stretches, func(a, b Stretch) int {
		return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(b.last, a.last))
	})
	for _, s := range stretches {
		i := slices.IndexFunc(all, func(layer []Stretch) bool { return layer[len(layer)-1].last < s.first })
		if i < 0 {
			i = len(all)
			all = append(all, nil)
		}
		all[i] = append(all[i], s)
	}
	return all
}
