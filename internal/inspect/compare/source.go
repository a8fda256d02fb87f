package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file opens the paths given to kafsck compare. A path is either a digest file that was made on a broker, or a
// directory, whose digests are computed here.

// set is the partitions at one path: a log dir, a partition directory, or a digest.
// For a directory, File only has the path, the header and the partition names, and load computes the checksums.
type set struct {
	*digest.File
	dirs []*logdir.Partition // the directory of each partition in File.Refs; nil for a digest
}

// openSets opens the targets of a store, and reports those that can't be read: the
// digest of one broker may be damaged, and the others must still be compared.
func openSets(ctx context.Context, s *store.Store, failed func(error)) (sets []*set) {
	for _, t := range s.Targets() {
		one, err := openSet(ctx, s, t)
		if err != nil {
			failed(err)
		}
		if one != nil {
			sets = append(sets, one)
		}
	}
	return sets
}

func closeSets(sets []*set) {
	for _, s := range sets {
		_ = s.Close()
	}
}

// openSet opens one path. If some partitions can't be read, it returns their errors, and a set with the others.
func openSet(ctx context.Context, s *store.Store, t *logdir.Target) (*set, error) {
	if t.File != nil {
		f, err := digest.Open(s.FS(), t.Path)
		if errors.Is(err, digest.ErrNotDigest) {
			err = fmt.Errorf("%s: compare takes log dirs, partition directories and digests (the .kfd files that kafsck scrub writes)", t.Path)
		}
		if err != nil {
			return nil, err
		}
		f.Dirs = []string{t.Path} // name the digest file in messages, because all brokers may use the same log dir path
		return &set{File: f}, nil
	}
	// The header describes the broker. A partition outside of any log dir gets the header of an empty one.
	header, err := digest.HeaderOf(cmp.Or(t.EnclosingLogDir(), new(logdir.Dir)))
	if err != nil {
		return nil, err
	}
	opened := &set{File: &digest.File{Path: t.Path, Header: *header, Closer: io.NopCloser(nil)}}
	present := make(map[digest.Name]bool)
	add := func(p *logdir.Partition, err error) error {
		name, unread := digest.NameOf(p)
		if err = cmp.Or(err, unread); err == nil {
			opened.Refs = append(opened.Refs, digest.Ref{Name: name})
			opened.dirs = append(opened.dirs, p)
			present[name] = true
		}
		return err
	}
	if t.LogDir == nil {
		return opened, add(t.Partition, nil)
	}
	// Collect the errors of the log dir's own files that can't be read (Unread).
	_, err = s.OwnMetadata(t.LogDir) // reads the log dir's copy of the cluster metadata
	errs := []error{err, t.LogDir.Unread(), s.DirEvidence(t.LogDir).Unread()}
	for _, ref := range t.LogDir.Partitions {
		if ref.ParsedName.Marker == logdir.NoMarker { // not a -delete, -stray or -future directory
			errs = append(errs, add(ref.Follow()))
		}
	}
	opened.Absent = digest.Absent(ctx, s, t.LogDir, present)
	return opened, errors.Join(errs...)
}

// load returns the digest of a partition. Unless the set is a digest, it reads the whole partition, and also returns its faults.
func (s *set) load(ctx context.Context, from *store.Store, i int) (d *digest.Partition, faults []finding.Finding, err error) {
	if s.dirs == nil {
		d, err = s.Load(s.Refs[i])
		return d, nil, err
	}
	d, faults, err = digest.Of(ctx, from, s.dirs[i])
	return d, append(faults, assess.In(from).MissingIn(s.dirs[i], offsets.All)...), err
}

// pathOf returns the path of partition i: its directory, or the digest file. i is the constant absent if the set
// lacks a partition that is assigned to its broker, and the result is then the path of the set.
func (s *set) pathOf(i int) string {
	if s.dirs == nil || i == absent {
		return s.Path
	}
	return s.dirs[i].Path
}
