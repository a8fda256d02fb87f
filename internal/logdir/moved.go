package logdir

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
)

// A running broker ends a move between its log dirs with two renames (LogManager.replaceCurrentWithFutureLog):
//
//	d2/orders-0.ID-future → d2/orders-0
//	d1/orders-0           → d1/orders-0.ID-delete
//
// Unlike a deleted partition, orders-0 still has its records, although no earlier listing leads to them. This file lets a
// run read them in their new place.

// Follow is Open for a reader whose result needs the partition. If a running broker has moved it to another given log dir, it
// returns the listing of the new directory. Use Open to ask what one log dir has, for example to find a duplicate.
func (r PartitionRef) Follow() (*Partition, error) {
	p, err := r.Open()
	if moved, isMoved := p.followMove(err); isMoved {
		return moved.Open()
	}
	return p, err
}

// followMove returns the new directory of a partition whose listing has failed with err. It returns false if the listing of
// the new log dir has that directory already, because the run then reads it there.
func (p *Partition) followMove(err error) (moved PartitionRef, isMoved bool) {
	if !IsDeletedByBroker(err) {
		return moved, false
	}
	moved, isMoved = p.FS().movedTo(p.Path)
	return moved, isMoved && !moved.logDir.Has(moved.ParsedName.Topic, moved.ParsedName.Partition)
}

// movedTo returns the directory in another given log dir of the running broker that has replaced the one at path.
func (fsys *FS) movedTo(path string) (PartitionRef, bool) {
	name, isPartition := ParsePartitionDir(filepath.Base(path))
	if !isPartition || name.Marker != NoMarker || name.IsMetadata() || fsys == nil || fsys.given == nil {
		return PartitionRef{}, false
	}
	dirs := fsys.given.Dirs()
	i := slices.IndexFunc(dirs, func(d *Dir) bool { return filepath.Clean(d.Path) == filepath.Dir(path) })
	if i < 0 || !fsys.isAbsent(path) {
		return PartitionRef{}, false
	}
	for _, disk := range dirs {
		if disk != dirs[i] && haveSameIDs(disk, dirs[i]) && disk.Locked() {
			if ref, exists := disk.refNow(name); exists {
				return ref, true
			}
		}
	}
	return PartitionRef{}, false
}

func (fsys *FS) isAbsent(path string) bool {
	_, err := fsys.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// refNow returns the directory of a partition if it exists now, whatever the listing has.
func (d *Dir) refNow(name PartitionDir) (ref PartitionRef, exists bool) {
	name = PartitionDir{Topic: name.Topic, Partition: name.Partition, Canonical: true}
	ref = PartitionRef{Path: filepath.Join(d.Path, name.String()), ParsedName: name, logDir: d}
	_, err := d.FS().Stat(ref.Path)
	return ref, err == nil
}

// CatchUpWithMoves corrects the listings of log dirs for a move that has ended between two of them. If d2 was listed before the
// renames and d1 after them, they only have a -future and a -delete directory. Call it before anything else uses the listings.
func CatchUpWithMoves(targets []*Target) {
	var dirs []*Dir
	for _, t := range targets {
		if t.LogDir != nil {
			dirs = append(dirs, t.LogDir)
		}
	}
	for _, d := range dirs {
		for i, future := range d.Partitions {
			name := future.ParsedName
			listsPartition := func(disk *Dir) bool { return disk.Has(name.Topic, name.Partition) && haveSameIDs(disk, d) }
			if name.Marker != Future || slices.ContainsFunc(dirs, listsPartition) || !d.Locked() {
				continue
			}
			if ref, exists := d.refNow(name); exists && d.FS().isAbsent(future.Path) {
				d.Partitions[i] = ref
			}
		}
		slices.SortStableFunc(d.Partitions, compareRefs)
	}
}

// Move is a partition that its running broker has moved to another given log dir during the run.
type Move struct {
	From, To string
	// IsMissed means that a reader has lost a log to the move, and hasn't begun again in the new directory.
	IsMissed bool
}

// explains reports whether the move is why a path is gone.
func (m Move) explains(path string) bool {
	isOf := func(dir string) bool {
		name, _ := ParsePartitionDir(filepath.Base(dir))
		moved, _ := ParsePartitionDir(filepath.Base(m.To))
		isFuture := name.Marker == Future && name.Topic == moved.Topic && name.Partition == moved.Partition
		return dir == m.From || isFuture && filepath.Dir(dir) == filepath.Dir(m.To)
	}
	return isOf(path) || isOf(filepath.Dir(path))
}

// Moves returns the moves that the run has met so far.
func (fsys *FS) Moves() (moves []Move) {
	gone := &fsys.meter().gone
	for _, path := range gone.sorted() {
		dir := path
		if _, isPartition := ParsePartitionDir(filepath.Base(path)); !isPartition {
			dir = filepath.Dir(path)
		}
		i := slices.IndexFunc(moves, func(m Move) bool { return m.From == dir })
		if i < 0 {
			to, isMoved := fsys.movedTo(dir)
			if !isMoved {
				continue
			}
			i = len(moves)
			moves = append(moves, Move{From: dir, To: to.Path})
		}
		_, isLacked := gone.lacked.Load(path)
		if _, isReadAgain := gone.viewed.Load(moves[i].To); isLacked && !isReadAgain {
			moves[i].IsMissed = true
		}
	}
	return moves
}
