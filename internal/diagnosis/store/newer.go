package store

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// A Kafka release that is newer than kafsck may write formats that look like damage, and repairing
// them would destroy data. This file detects such a release from the feature levels in the KRaft
// metadata log, such as metadata.version. kafsck then refuses to write, and reports what may be a
// new format as unsupported rather than damaged.

// ErrNewer means that nothing was written, because the files may have formats that kafsck
// doesn't know.
var ErrNewer = errors.New("kafsck could destroy files in formats that it doesn't know. Use a newer kafsck, or accept that risk with --allow-newer")

// newerCopy is a copy of a metadata log with a feature that no known release has.
type newerCopy struct {
	path      string
	clusterID string // "" if it is unknown
	fromFlag  bool   // the user named it with --metadata, so it counts for every log dir
	feature   kafkaversion.Feature
}

func (c *newerCopy) String() string {
	return fmt.Sprintf("%s: %s is newer than Kafka %s, the last release that this kafsck knows", c.path, c.feature, kafkaversion.Latest.Name())
}

// findNewer returns the metadata logs that show a Kafka release newer than kafsck. It checks every
// copy, not only the most recent one.
func (s *Store) findNewer() (found []newerCopy) {
	add := func(c newerCopy, features []kafkaversion.Feature) {
		if i := slices.IndexFunc(features, kafkaversion.Feature.Newer); i >= 0 {
			c.feature = features[i]
			found = append(found, c)
		}
	}
	for _, d := range s.dirsWithMetadata() {
		if ref, ok := d.Ref(logdir.MetadataTopic, 0); ok {
			add(newerCopy{path: d.Path, clusterID: d.ClusterID()}, s.featuresIn(d, ref))
		}
	}
	// These copies are already replayed: the caller has supplied them, or they come from other machines.
	for _, c := range slices.Concat(s.options.Clusters, s.remoteClusters) {
		other := newerCopy{path: c.Path, fromFlag: c.Named}
		if c.ClusterID != nil {
			other.clusterID = *c.ClusterID
		}
		add(other, c.FinalFeatures())
	}
	return found
}

// featuresIn returns the feature levels in a log dir's metadata log. Every command calls it, so it only replays the log
// if the run will do so anyway. Otherwise it reads just the feature records. It also does that after an incomplete
// replay, which may have skipped a snapshot in a newer format. Errors are reported when the metadata log is checked.
func (s *Store) featuresIn(d *logdir.Dir, metadataLog logdir.PartitionRef) []kafkaversion.Feature {
	if s.willReplay() {
		// The replay is enough if the copy has no damage, and doesn't end within a metadata transaction.
		if c, _ := s.OwnMetadata(d); c != nil && c.Undamaged && c.OpenTransaction == nil {
			// These are the highest levels during the replay, even if a later record has lowered them.
			return c.ReplayedFeatures()
		}
	}
	p, _ := metadataLog.Open()
	return cluster.ReadFeatures(s.ctx, p)
}

// willReplay reports whether the run will replay the metadata logs of its log dirs anyway. The command announces that
// with Replays, but no replay is expected if the caller has supplied the result (Clusters), or if the targets are only
// single files, which seldom need the metadata.
func (s *Store) willReplay() bool {
	hasPartitions := slices.ContainsFunc(s.targets, func(t *logdir.Target) bool { return t.File == nil })
	return s.options.Replays && s.options.Clusters == nil && hasPartitions
}

// MayWrite must be called before anything that changes a broker's files, or makes files to replace
// them. It refuses if a cluster is newer than kafsck, unless Options.AllowNewer is set.
func (s *Store) MayWrite() error {
	if newer := s.cache.Load().newer(); len(newer) > 0 && !s.options.AllowNewer {
		return fmt.Errorf("%s was written by a newer Kafka (%s), and %w", newer[0].path, newer[0].feature, ErrNewer)
	}
	return nil
}

// MarkUnsupported reports whether a fault may as well be a format of a newer Kafka, and then
// changes the finding to say so. With Options.AllowNewer, a fault stays a fault.
func (s *Store) MarkUnsupported(f *finding.Finding) bool {
	// MayWrite returns nil if no cluster is newer, or if the user has allowed that.
	if f.Severity == finding.Info || s.MayWrite() == nil {
		return false
	}
	newer := s.newerAround(f.File)
	switch {
	case newer == nil:
		return false
	case f.Code == finding.Unsupported:
		return true
	case !evidence.MayBeNewer(s.fs, f): // no new format could explain this kind of fault
		return false
	}
	f.Recode(finding.Unsupported)
	f.Detail = finding.Detail{Count: f.Detail.Count}
	f.Internal = finding.Internal{}
	f.Message = fmt.Sprintf("this may be a format of %s, which kafsck doesn't know: %s", newer.feature, f.Message)
	return true
}

// newerAround returns the copy that shows the cluster of a file to be newer, or nil. The
// file is in a log dir, in one of its partitions, or in its cache of remote indexes.
func (s *Store) newerAround(file string) *newerCopy {
	parent := logdir.Parent(file)
	_, inPartition := logdir.ParsePartitionDir(filepath.Base(parent))
	inSubfolder := inPartition || filepath.Base(parent) == logdir.RemoteIndexCacheDir
	if inSubfolder && s.fs.ListLogDir(parent).MetaProperties == nil {
		parent = logdir.Parent(parent)
	}
	id := s.fs.ListLogDir(parent).ClusterID()
	for _, c := range s.cache.Load().newer() {
		// If a cluster id is unknown, assume the same cluster for paths that the user named in one command.
		// Don't assume that for log dirs that a search has found, which may belong to several clusters.
		idUnknown := id == "" || c.clusterID == ""
		together := !s.foundBySearch && idUnknown
		byUser := c.fromFlag || together
		sameCluster := id != "" && id == c.clusterID
		if byUser || sameCluster || logdir.Same(c.path, parent) {
			return &c
		}
	}
	return nil
}

// newerKafkaNotes names each newer cluster once.
func (s *Store) newerKafkaNotes() (notes []string) {
	seen := make(map[string]bool)
	for _, c := range s.cache.Load().newer() {
		if !seen[c.clusterID] {
			notes = append(notes, c.String())
		}
		seen[c.clusterID] = true
	}
	return notes
}
