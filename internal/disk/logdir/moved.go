package logdir

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/statefile"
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
		p, err = moved.Open()
	}
	if IsDeletedByBroker(err) {
		p.FS().NoteLacked(p.Path)
	}
	return p, err
}

// followMove returns the new directory of a partition whose listing has failed with err. It returns false if the listings of
// both log dirs have the partition, because the run then reads it in the new one anyway. If only the new one has it, the run
// has followed it from there before, and it has moved back.
func (p *Partition) followMove(err error) (moved PartitionRef, isMoved bool) {
	if !IsDeletedByBroker(err) {
		return moved, false
	}
	moved, isMoved = p.FS().movedTo(p.Path)
	isListedIn := func(d *Dir) bool { return d == nil || d.Has(moved.ParsedName.Topic, moved.ParsedName.Partition) }
	isListedTwice := isListedIn(moved.logDir) && isListedIn(p.shared.orNew().logDir)
	return moved, isMoved && !isListedTwice
}

// movedTo returns the directory in another given log dir of the running broker that has replaced the one at path.
func (fsys *FS) movedTo(path string) (PartitionRef, bool) {
	from, name := fsys.leftBy(path)
	if from == nil {
		return PartitionRef{}, false
	}
	for _, disk := range fsys.given.Dirs() {
		if disk != from && haveSameIDs(disk, from) && disk.Locked() {
			if ref, exists := disk.refNow(name); exists {
				return ref, true
			}
		}
	}
	return PartitionRef{}, false
}

// leftBy returns the given log dir that no longer has the partition at path. It returns nil if the directory exists, or is
// none that a broker moves.
func (fsys *FS) leftBy(path string) (*Dir, PartitionDir) {
	name, isPartition := ParsePartitionDir(filepath.Base(path))
	if !isPartition || name.Marker != NoMarker || name.IsMetadata() || fsys == nil || fsys.given == nil {
		return nil, name
	}
	dirs := fsys.given.Dirs()
	i := slices.IndexFunc(dirs, func(d *Dir) bool { return filepath.Clean(d.Path) == filepath.Dir(path) })
	if i < 0 || !fsys.isAbsent(path) {
		return nil, name
	}
	return dirs[i], name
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

// Move is a partition that its running broker has moved to another log dir during the run.
type Move struct {
	From, To string
	// IsGiven means that the user has given the new log dir. If not, the broker's open files or its configuration show it.
	IsGiven bool
	// IsMissed means that a reader has lost a log or the whole partition to the move, and hasn't begun again in the new directory.
	IsMissed bool

	topicID statefile.UUID // of what was missed, if that is known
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
			move, isMoved := fsys.moveOf(dir)
			if !isMoved {
				continue
			}
			i = len(moves)
			moves = append(moves, move)
		}
		topicID, isLacked := gone.lacked.Load(path)
		if _, isReadAgain := gone.viewed.Load(moves[i].To); isLacked && !isReadAgain {
			moves[i].IsMissed = true
			moves[i].topicID = cmp.Or(moves[i].topicID, topicID.(statefile.UUID))
		}
	}
	return slices.DeleteFunc(moves, fsys.isOfNewTopic)
}

// moveOf returns where the broker now has the partition whose directory was at path.
func (fsys *FS) moveOf(path string) (move Move, isMoved bool) {
	if to, isMoved := fsys.movedTo(path); isMoved {
		return Move{From: path, To: to.Path, IsGiven: true}, true
	}
	from, name := fsys.leftBy(path)
	if from == nil {
		return move, false
	}
	hasPartition := func(logDir string) bool {
		_, err := fsys.Stat(filepath.Join(logDir, name.String()))
		return err == nil
	}
	open := from.OpenLogs()
	for _, logDir := range open.LogDirs {
		if hasPartition(open.broker.Reach(logDir)) {
			return Move{From: path, To: filepath.Join(logDir, name.String())}, true
		}
	}
	for _, logDir := range fsys.given.ConfiguredDirs() {
		if hasPartition(logDir) && haveSameIDs(fsys.ListLogDir(logDir), from) {
			return Move{From: path, To: filepath.Join(logDir, name.String())}, true
		}
	}
	return move, false
}

// isOfNewTopic reports whether a seeming move is the deletion of a topic, which was then created again on another disk.
func (fsys *FS) isOfNewTopic(m Move) bool {
	if m.topicID == statefile.ZeroUUID {
		return false
	}
	now, _ := fsys.Partition(m.To) // after an error, it has no id
	id := now.TopicID().Value
	return id != statefile.ZeroUUID && id != m.topicID
}
