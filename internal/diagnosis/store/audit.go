package store

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
)

// A run must not look successful if it skipped files that it should have checked. This file goes through the logs and
// indexes of the targets, and counts the files that were left out.

// audit works out which files a run should have read but didn't (its Coverage). It compares the inventory, which
// knows the files that were opened, with the Scope, which says what the command intends to read. Each file gets a
// Reading that says how far it was read, or why not. For example, an unopened log is NotRead if the command checks
// all logs. It is NotNeeded if the command skips the segments that can't contain its result (Scope.Selects).
type audit struct {
	store     *Store
	scope     *Scope
	inventory *inventory
	needed    []neededOffsets
	coverage  Coverage
}

// audited creates an audit, lets the function list add files to it, and returns the resulting coverage. If the
// command doesn't intend to read any segments, the coverage is empty.
func (s *Store) audited(list func(*audit)) Coverage {
	a := &audit{store: s, scope: &s.options.Scope, inventory: &s.inventory, needed: s.inventory.needed}
	if a.scope.readsSegments() {
		list(a)
	}
	return a.coverage
}

func (a *audit) add(path string, r Reading) { a.addWithCause(path, r, "") }

// addWithCause counts a file under its reading, unless the result doesn't depend on that file (Harmless). A counted
// file fails the run only if it is unreadable or may hide damage. Others, such as those that the user's filter leaves
// out, only limit what the result covers. cause is an explanation for the user, or "".
func (a *audit) addWithCause(path string, r Reading, cause string) {
	interrupted := r == NotRead && a.store.ctx.Err() != nil // the exit code already reports the interruption
	if r.Weight() == Harmless || interrupted {
		return
	}
	// Unproven means that the file may hide damage, as an unopened or missing log does. That fails the run, unless the
	// user has accepted it with a baseline or --ignore.
	fails := r.Weight() == Unproven && !a.inventory.isAccepted(path)
	a.coverage.tallies[r].add(Tally{Reading: r, Count: 1, First: path, Cause: cause, Fails: fails})
}

func (a *audit) target(t *logdir.Target) {
	switch isExcluded := a.store.isExcluded[t.Path]; {
	case isExcluded && t.File != nil:
		a.add(t.Path, NotChosen)
	case isExcluded:
		a.add(t.Path, PartitionNotChosen)
	case t.File != nil:
		a.file(t)
	case t.Partition != nil:
		a.partition(t.Partition)
	default:
		for _, ref := range t.LogDir.Partitions {
			if a.store.Filter().Match(ref.ParsedName) {
				a.partition(a.listing(ref))
			} else {
				a.add(ref.Path, PartitionNotChosen) // a filter such as --topic leaves it out
			}
		}
	}
}

// listing returns a partition of a log dir as it was when the run began. The inventory has only the file names, so
// the directory is listed again if the filter needs modification times.
func (a *audit) listing(ref logdir.PartitionRef) *logdir.Partition {
	names, listed := a.inventory.names[filepath.Clean(ref.Path)]
	if listed && a.store.Filter().ModifiedSince.IsZero() {
		return ref.Outline(names)
	}
	p, _ := ref.Open() // its reader has reported the error
	return p
}

func (a *audit) partition(listed *logdir.Partition) {
	filter := a.store.Filter()
	p := listed.AfterSwaps() // as if the broker had already renamed the .swap files
	chosen := map[int64]bool{}
	for _, segment := range filter.Segments(p.Segments) {
		chosen[segment.BaseOffset] = true
	}
	chosenBeforeSwaps := filter.Chosen(listed)
	for i := range p.Segments {
		segment := &p.Segments[i]
		for _, e := range append(segment.Indexes(), segment.Log) {
			switch {
			case e == nil:
			case !chosen[segment.BaseOffset], !chosenBeforeSwaps(*e): // a file must pass the filter in both listings
				a.add(e.Path, NotChosen)
			case e == segment.Log:
				a.log(p, segment)
			case segment.Log == nil:
				a.orphan(p, e, foundByListing)
			default:
				a.index(p, segment, e, inScope)
			}
		}
	}
	for i := range p.OtherFiles {
		// These files are no part of any segment. A log among them, such as a 450.log next to the log with the full
		// name, must be counted here, because the search for stray files skips it. The output tells the user to name
		// it, but the run doesn't fail.
		e := &p.OtherFiles[i]
		isSecondLog := e.ParsedName.Kind == logdir.KindLog && e.ParsedName.HasOffset
		if isSecondLog && !a.scope.Selects && a.inventory.state(e) == unopened {
			cause := "a broker doesn't load it"
			if p.Remote != nil {
				cause = "another upload replaces it"
			}
			a.addWithCause(e.Path, OnlyIfNamed, cause)
		}
	}
	// A git clone that ignores *.log leaves this. Indexes without their logs were counted above.
	if p.LacksLog() && len(p.Segments) == 0 && !p.Locked() {
		a.add(p.Path, NoLog)
	}
}

// file audits a file that is a target by itself.
func (a *audit) file(t *logdir.Target) {
	e := t.File
	if !e.ParsedName.Kind.IsSegment() {
		return
	}
	p := e.Partition()
	segment := p.SegmentOfNamed(e)
	switch {
	case e.ParsedName.Kind == logdir.KindLog:
		a.log(p, &segment)
		a.indexesOfNamedLog(p, &segment)
	case segment.Log == nil:
		a.orphan(p, e, arrival(!t.FoundBySearch))
	default:
		a.index(p, &segment, e, inScope)
		if a.scope.LogDepth == HeadersOnly && !a.store.IsNamed(segment.Log) {
			a.add(segment.Log.Path, HeadersOnly) // the index was compared with batches whose checksums weren't verified
		}
	}
}

// indexesOfNamedLog audits the indexes of a log that is a target by itself.
func (a *audit) indexesOfNamedLog(p *logdir.Partition, segment *logdir.Segment) {
	unnamed := slices.DeleteFunc(segment.Indexes(), a.store.IsNamed)
	for _, e := range unnamed {
		a.index(p, segment, e, besideNamedLog)
	}
	checksAllIndexes := a.scope.Indexes == IndexesChecked && !a.scope.Selects
	if checksAllIndexes && len(unnamed) > 0 {
		a.add(segment.Log.Path, NotNamed) // the log was checked without these indexes
	}
}

// log audits a .log. An unreadable log fails a command that reads logs, and so does an unopened one that it needed. A
// missing index is only mentioned in the output.
func (a *audit) log(p *logdir.Partition, segment *logdir.Segment) {
	state := a.inventory.state(segment.Log)
	a.add(segment.Log.Path, a.scope.logReading(logFacts{
		state:      state,
		expendable: a.isExpendable(p, state),
		lacksIndex: !a.scope.Logs && lacksIndex(p, segment), // only matters to a command that reads just indexes
	}))
}

// indexRole says why an index belongs to a run.
type indexRole int

const (
	inScope        indexRole = iota
	besideNamedLog           // the user named only the log, so the run doesn't have to open the index
)

// index audits an index that has a log.
func (a *audit) index(p *logdir.Partition, segment *logdir.Segment, e *logdir.Entry, role indexRole) {
	state := a.inventory.state(e)
	a.add(e.Path, a.scope.indexReading(indexFacts{
		kind:           e.ParsedName.Kind,
		state:          state,
		log:            a.inventory.state(segment.Log),
		expendable:     a.isExpendable(p, state),
		besideNamedLog: role == besideNamedLog,
		baseInferred:   e.ParsedName.Inferred, // the file was renamed, and only the indexes show its base offset
		noOffsetIndex:  segment.Index == nil,
	}))
}

// arrival says how a run has come to a file.
type arrival bool

const (
	namedByUser    arrival = true
	foundByListing arrival = false
)

// orphan audits an index without a log. If the command needs that log, the run fails, unless a broker may have deleted
// it. A broker renames and deletes the files of a segment one by one (MayOutliveLog).
func (a *audit) orphan(p *logdir.Partition, e *logdir.Entry, how arrival) {
	named := how == namedByUser
	base := e.ParsedName.BaseOffset
	firstLogBase := p.NextBaseOffset(-1) // the lowest base offset of any .log, or −1
	olderThanAllLogs := !named && base < firstLogBase
	a.add(e.Path, a.scope.orphanReading(orphanFacts{
		kind:          e.ParsedName.Kind,
		irrelevant:    !a.matters(e.Path, p.OffsetsOf(base)),
		named:         named,
		beingDeleted:  p.WasBeingRemoved(base) || p.ParsedName.Marker == logdir.Delete,
		mayBeLeftOver: olderThanAllLogs || e.MayOutliveLog(),
	}))
}

// isExpendable reports whether an unopened file may simply have been deleted by a broker, and so doesn't count as left
// out. It checks for a running broker last, because that takes a system call.
func (a *audit) isExpendable(p *logdir.Partition, state fileState) bool {
	return state == unopened && !a.scope.Selects && (p.ParsedName.Marker == logdir.Delete || p.Locked())
}

func (a *audit) strays() {
	for i := range a.inventory.strays {
		a.stray(&a.inventory.strays[i])
	}
}

// stray audits a segment file or an archive that belongs to no target, which is unrelated to Kafka's -stray. Unless the
// filter leaves it out, it only counts if the offsets that it may have matter to the command's answer.
func (a *audit) stray(file *stray) {
	if file.reading == NotChosen || a.matters(file.path, file.offsets) {
		a.addWithCause(file.path, file.reading, file.cause)
	}
}

// lacksIndex reports whether a log with batches misses an index that it should have. It always needs a .index. It
// only needs a .timeindex if its broker writes time indexes, and has closed the segment.
func lacksIndex(p *logdir.Partition, segment *logdir.Segment) bool {
	hasBoth := segment.Index != nil && segment.TimeIndex != nil
	if hasBoth || segment.Log.ParsedName.Suffix == logdir.Swap {
		return false
	}
	if info, err := p.FS().Stat(segment.Log.Path); err != nil || info.Size() == 0 {
		return false
	}
	if segment.Index == nil {
		return true
	}
	// A leader-epoch-checkpoint or any other .timeindex shows that the broker is new enough to write time indexes.
	hasTimes := p.LeaderEpochs != nil || slices.ContainsFunc(p.Segments, func(s logdir.Segment) bool { return s.TimeIndex != nil })
	rolled := p.NextBaseOffset(segment.BaseOffset) >= 0
	return hasTimes && (rolled || situation.Of(p).Closed())
}
