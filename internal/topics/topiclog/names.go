package topiclog

import (
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
)

// TopicNames returns the names of topic ids from the partition.metadata files of a
// log directory. Files that can't be read are ignored.
func TopicNames(dir *logdir.Dir) map[statefile.UUID]string {
	names := map[statefile.UUID]string{}
	if dir == nil {
		return names
	}
	for _, ref := range dir.Partitions {
		if ref.Dir.MaybeTruncated() {
			continue
		}
		if p, _ := ref.Open(); p.TopicID().OK() {
			names[p.TopicID().Value] = ref.Dir.Topic
		}
	}
	return names
}
