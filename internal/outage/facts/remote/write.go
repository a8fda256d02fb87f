// Package remote lets brokers on separate machines take part in one repair. For each stopped broker, kafsck
// writes a digest: a small file with checksums of its partitions, and an inventory of their intact offsets.
// The operator copies these files between the machines, so kafsck opens no connection.
package remote

import (
	"context"
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
)

// Written describes a new digest.
type Written struct {
	Type       string `json:"type"` // digest
	File       string `json:"file"`
	BrokerID   int32  `json:"brokerId"`
	Partitions int    `json:"partitions"`
	Bytes      int64  `json:"bytes"` // of the file
}

// Write reads the log dirs of one stopped broker, and writes their digest to a path. An existing file is only replaced
// if it is a digest. failed gets the errors of partitions that are left out.
func Write(ctx context.Context, s *store.Store, path string, failed func(error)) (_ *Written, err error) {
	if len(s.PathErrors()) > 0 {
		return nil, errors.New("no digest was written, because it must cover all log dirs of the broker. Fix the error above, and run this command again")
	}
	var sources []string
	for _, t := range s.Targets() {
		if t.LogDir == nil {
			return nil, fmt.Errorf("%s: isn't a log dir. A digest describes a whole broker, so pass all of its log dirs (log.dirs in server.properties)", t.Path)
		}
		sources = append(sources, s.FS().UnpackedPath(t.Path))
	}
	header, err := digest.HeaderOf(s.Dirs()...)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: each broker needs its own digest", err)
	case !header.Stopped:
		return nil, errors.New("the broker is running, so its replicas are changing: stop it first")
	}
	// The file has a temporary name until set.Commit, and set.Discard cleans up after a failure.
	set, file, err := place.NewFile(path, place.FileOptions{Sources: sources, Replace: digest.Is(path)})
	if errors.Is(err, place.ErrThere) {
		return nil, fmt.Errorf("%w, and isn't a digest; choose another name for --digest", err)
	}
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, set.Discard()) }()
	if header.Inventory, err = survey.Inventory(ctx, s); err != nil {
		return nil, err
	}
	partitions := sums(ctx, s, header, failed)
	if err := digest.Write(file, header, partitions); err != nil {
		return nil, err
	}
	return &Written{"digest", path, header.BrokerID, len(partitions), file.Size()}, set.Commit(ctx.Err)
}

// sums returns the checksums of each partition, which the compare command needs. It also adds the
// partitions that the broker should have, but lacks, to the header.
func sums(ctx context.Context, s *store.Store, header *digest.Header, failed func(error)) (partitions []*digest.Partition) {
	found := make(map[digest.Name]bool)
	for p, err := range s.Partitions() {
		var d *digest.Partition
		// Skip -delete, -future and -stray directories.
		if p.ParsedName.Marker != logdir.NoMarker || ctx.Err() != nil {
			continue
		} else if err == nil {
			d, _, err = digest.Of(ctx, s, p)
		}
		if err != nil {
			failed(err)
			continue
		}
		partitions = append(partitions, d)
		found[d.Name] = true
	}
	for _, d := range s.Dirs() {
		header.Absent = append(header.Absent, digest.Absent(ctx, s, d, found)...)
	}
	return partitions
}
