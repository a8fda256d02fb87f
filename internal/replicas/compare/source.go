package compare

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/ratelimit"
	"github.com/kafsck/kafsck/internal/replicas/digest"
)

// Set is the partitions at one path: a log dir, a partition directory, or a digest.
// Directories only have the path, the header and the names of a digest file.
type Set struct {
	*digest.File
	dirs  []*logdir.Partition // directories of these names, nil for a digest
	state *evidence.Dir
}

// OpenDigest opens a digest file. The error is digest.ErrNotDigest for other files.
func OpenDigest(path string) (*Set, error) {
	f, err := digest.Open(path)
	if err != nil {
		return nil, err
	}
	f.Dirs = []string{path} // those of other machines have the same names
	return &Set{File: f}, nil
}

// OpenPartition opens a partition directory.
func OpenPartition(p *logdir.Partition) (*Set, error) {
	s, err := newSet(p.Path, logdir.Parent(p.Path), nil)
	if err != nil {
		return nil, err
	}
	return s, s.add(p)
}

// newSet reads the metadata of the log dir that contains the partitions.
func newSet(path, dir string, clusters evidence.Clusters) (*Set, error) {
	state, err := evidence.OpenDir(dir, clusters)
	return &Set{File: &digest.File{Path: path, Header: *digest.HeaderOf(state), Closer: io.NopCloser(nil)}, state: state}, err
}

func (s *Set) add(p *logdir.Partition) error {
	name, err := digest.NameOf(p)
	if err == nil {
		s.Refs, s.dirs = append(s.Refs, digest.Ref{Name: name}), append(s.dirs, p)
	}
	return err
}

// OpenDir opens a log dir with the partitions in use. The error joins everything that
// could not be read, and the set has the rest.
func OpenDir(ctx context.Context, d *logdir.Dir) (*Set, error) {
	clusters, err := evidence.Load(ctx, []string{d.Path})
	s, failed := newSet(d.Path, d.Path, clusters)
	errs := []error{err, failed, d.Unread()}
	for i := range d.Partitions {
		ref := &d.Partitions[i]
		if ref.Dir.Marker != logdir.NoMarker {
			continue
		}
		p, err := ref.Open()
		if err == nil {
			err = s.add(p)
		}
		errs = append(errs, err)
	}
	s.Absent, err = digest.Absent(ctx, s.state, func(n digest.Name) bool {
		return slices.ContainsFunc(s.Refs, func(r digest.Ref) bool { return r.Name == n })
	})
	return s, errors.Join(append(errs, err)...)
}

// load returns the digest of a partition. It reads the whole partition, unless the
// set is a digest.
func (s *Set) load(ctx context.Context, i int, reading ratelimit.Reading) (*digest.Partition, error) {
	if s.dirs == nil {
		return s.Load(s.Refs[i])
	}
	return digest.Of(ctx, s.dirs[i], s.state, reading)
}

// pathOf returns the path of a copy: the directory of the partition, or the digest.
func (s *Set) pathOf(i int) string {
	if s.dirs == nil || i == absent {
		return s.Path
	}
	return s.dirs[i].Path
}
