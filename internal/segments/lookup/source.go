package lookup

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Sources returns the partition directories and files to search. It leaves out the directories that end in -delete, -future or
// -stray, unless the user has named them or there are no others.
func Sources(s *store.Store) []store.Input {
	all := s.Inputs()
	served := slices.DeleteFunc(slices.Clone(all), func(in store.Input) bool { return in.Marker() != logdir.NoMarker })
	if len(served) == 0 {
		return all
	}
	return served
}

// openSource returns a partition directory, or a .log that can be searched.
func openSource(s store.Input) (*logdir.Target, error) {
	switch in, err := s.Open(); {
	case in.File == nil:
		return in, err
	case in.File.ParsedName.Kind.IsIndex():
		return nil, fmt.Errorf("%s: lookup needs the .log of this index, and that file isn't in the same directory", s.Path)
	case in.File.ParsedName.Kind != logdir.KindLog || !in.File.ParsedName.HasOffset:
		return nil, fmt.Errorf("%s: lookup needs a partition directory or a .log named by its base offset", s.Path)
	default:
		return in, nil
	}
}
