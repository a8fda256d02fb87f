package startup

import (
	"cmp"
	"slices"
	"strings"
)

// This file keeps track of a partition's producer snapshots (.snapshot files) while kafsck simulates a broker's
// startup.

// snapshots is a sorted list of producer snapshots. A partition may have as
// many snapshots as segments, and each recovery of a segment searches them, so
// no step may read the whole list.
type snapshots struct {
	files []snapshot // rising offsets
	gone  int        // how many of these were removed
}

type snapshot struct {
	offset int64
	name   string // "" if it was removed
}

func (s *snapshots) search(offset int64) (at int, found bool) {
	return slices.BinarySearchFunc(s.files, offset, func(f snapshot, offset int64) int { return cmp.Compare(f.offset, offset) })
}

// at returns the name of the snapshot at an offset, "" if there is none.
func (s *snapshots) at(offset int64) string {
	if i, found := s.search(offset); found {
		return s.files[i].name
	}
	return ""
}

func (s *snapshots) len() int { return len(s.files) - s.gone }

func (s *snapshots) put(offset int64, name string) {
	i, found := s.search(offset)
	if !found {
		s.files = slices.Insert(s.files, i, snapshot{offset, name})
		return
	}
	if s.files[i].name == "" {
		s.gone--
	}
	s.files[i].name = name
}

func (s *snapshots) remove(offset int64) {
	i, found := s.search(offset)
	if !found || s.files[i].name == "" {
		return
	}
	s.files[i].name = ""
	s.gone++
	// Removed entries stay in the list until they are the majority, so that a removal is cheap on average.
	if s.gone > 16 && s.gone > len(s.files)/2 {
		s.files = slices.DeleteFunc(slices.Clone(s.files), func(f snapshot) bool { return f.name == "" })
		s.gone = 0
	}
}

func (s *snapshots) clone() *snapshots {
	return &snapshots{slices.Clone(s.files), s.gone}
}

// newest returns the snapshot with the largest offset.
func (s *snapshots) newest() (snapshot, bool) {
	for _, f := range slices.Backward(s.files) {
		if f.name != "" {
			return f, true
		}
	}
	return snapshot{}, false
}

// upTo and above return the snapshots at offsets up to the given one, and those
// above it, in order. The result doesn't change when snapshots are removed.
func (s *snapshots) upTo(offset int64) []snapshot {
	i, found := s.search(offset)
	if found {
		i++
	}
	return present(s.files[:i])
}

func (s *snapshots) above(offset int64) []snapshot {
	i, found := s.search(offset)
	if found {
		i++
	}
	return present(s.files[i:])
}

func (s *snapshots) all() []snapshot { return present(s.files) }

func present(files []snapshot) (there []snapshot) {
	for _, f := range files {
		if f.name != "" {
			there = append(there, f)
		}
	}
	return there
}

// noteSnapshot returns the offset of a file that the simulated broker adds or removes, if it is a snapshot.
// A snapshot with a nonstandard name, such as 7.snapshot without the leading zeros, sets a flag instead, so that
// listSnapshots parses all names again.
func (d *directory) noteSnapshot(name string) (offset int64, ok bool) {
	if !strings.HasSuffix(name, extSnapshot) {
		return 0, false
	}
	// Kafka throws an exception for a name that doesn't begin with a number.
	offset, thrown := offsetOf(name)
	if thrown != nil || fileName(offset, extSnapshot) != name {
		d.hasOddSnapshotName = true
		return 0, false
	}
	return offset, true
}

// listSnapshots finds the snapshots (ProducerStateManager.loadSnapshots). If
// several names have the same offset, the one that sorts last is used.
func (l *load) listSnapshots() (*snapshots, error) {
	d := l.dir
	found := &d.snapshots
	if !d.hasOddSnapshotName {
		return found, nil
	}
	var names []string
	for name := range d.files {
		if strings.HasSuffix(name, extSnapshot) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	found = new(snapshots)
	for _, name := range names {
		offset, err := l.offsetOf(name)
		if err != nil {
			return nil, err
		}
		found.put(offset, name)
	}
	return found, nil
}
