package store

import (
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// kafsck's advice includes commands for Kafka's own tools, whose options differ between releases.
// This file estimates the release from the log dirs, so that the user can run those commands.

// Tools returns the builder of Kafka's commands for the release that the user named, or else
// for the oldest one that can have written the log dirs.
func (s *Store) Tools() advice.Tools {
	s.toolsOnce.Do(func() { s.tools.Oldest = s.oldestRelease() })
	return s.tools
}

// oldestRelease returns the release that the user named, or else the oldest one that can have written all the
// log dirs. It returns the zero Version if the log dirs don't show that.
func (s *Store) oldestRelease() (oldest kafkaversion.Version) {
	if named := s.Version(); named != (kafkaversion.Version{}) {
		return named
	}
	for _, d := range s.Dirs() {
		shown := oldestWriter(d)
		if oldest.Before(shown[:]...) {
			oldest = shown
		}
	}
	return oldest
}

// oldestWriter estimates the oldest release that can have written a log dir, or returns the zero Version if it has no
// valid meta.properties. KRaft counts as the newest release, because the suggested commands are the same for all
// releases with KRaft. With ZooKeeper, meta.properties exists since 0.9, has a cluster id since 2.4, and partitions
// have topic ids since 2.8.
func oldestWriter(d *logdir.Dir) kafkaversion.Version {
	meta := d.Meta()
	switch {
	case !meta.OK():
		return kafkaversion.Version{}
	case meta.Value.Version > 0: // formatted for KRaft
		return kafkaversion.Latest
	case hasTopicIDs(d):
		return kafkaversion.Version{2, 8}
	case meta.Value.ClusterID == nil:
		return kafkaversion.Version{0, 9}
	case len(d.Partitions) == 0: // without partitions, the lack of topic ids is no sign of a release before 2.8
		return kafkaversion.Version{2, 8}
	}
	return kafkaversion.Version{2, 4}
}

func hasTopicIDs(d *logdir.Dir) bool {
	for _, ref := range d.Partitions {
		if _, err := d.FS().Stat(filepath.Join(ref.Path, logdir.KindPartitionMetadata.String())); err == nil {
			return true
		}
	}
	return false
}
