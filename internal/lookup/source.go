package lookup

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store"
)

// Source is a partition directory or a file to search. The partitions of a log dir are only listed when At searches
// them, because there may be thousands.
type Source struct {
	Path string

	named  *logdir.Target // nil for a partition of a log dir
	member logdir.PartitionRef
}

// Sources returns what there is to search at the paths of a store. A log dir stands for the partitions that the
// store's filter selects.
func Sources(s *store.Store) (sources []Source) {
	for _, t := range s.Targets() {
		if t.LogDir == nil {
			sources = append(sources, Source{Path: t.Path, named: t})
			continue
		}
		for _, ref := range s.Filter().Select(t.LogDir.Partitions) {
			sources = append(sources, Source{Path: ref.Path, member: ref})
		}
	}
	return preferServed(sources)
}

// preferServed leaves out the directories that end in -delete, -future or -stray, unless the user has named them or
// there are no others.
func preferServed(sources []Source) (served []Source) {
	for _, source := range sources {
		if source.named != nil || source.member.ParsedName.Marker == logdir.NoMarker {
			served = append(served, source)
		}
	}
	if len(served) == 0 {
		return sources
	}
	return served
}

// open returns a partition directory, or a .log that can be searched.
func (s Source) open() (*logdir.Target, error) {
	switch in := s.named; {
	case in == nil:
		listing, err := s.member.Follow()
		return &logdir.Target{Path: listing.Path, Partition: listing}, err
	case in.File == nil:
		return in, nil
	case in.File.ParsedName.Kind.IsIndex():
		return nil, fmt.Errorf("%s: lookup needs the .log of this index, and that file isn't in the same directory", s.Path)
	case in.File.ParsedName.Kind != logdir.KindLog || !in.File.ParsedName.HasOffset:
		return nil, fmt.Errorf("%s: lookup needs a partition directory or a .log named by its base offset", s.Path)
	default:
		return in, nil
	}
}
