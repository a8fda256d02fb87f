package salvage

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/salvage/rescue"
	"github.com/kafsck/kafsck/internal/statefile"
)

// addReplicas adds to each partition its replicas from --from.
func addReplicas(jobs []Job, from []string) error {
	for _, path := range from {
		target, err := logdir.Open(path)
		if err != nil {
			return err
		}
		found := false
		for i := range jobs {
			replicas, err := replicasIn(target, jobs[i].Name, len(jobs) == 1)
			if err != nil {
				return err
			}
			found = found || len(replicas) > 0
			jobs[i].Replicas = append(jobs[i].Replicas, replicas...)
		}
		if !found {
			return fmt.Errorf("%s: has no replica of the partitions to salvage", path)
		}
	}
	for i := range jobs {
		if err := sameTopic(&jobs[i]); err != nil {
			return err
		}
	}
	return nil
}

// replicasIn finds the replica of a partition. only means that there is no
// other partition: then a directory or a file may have any name.
func replicasIn(target *logdir.Target, name string, only bool) ([]Replica, error) {
	switch {
	case target.File != nil:
		if only || partitionOf(target.Path) == name {
			return []Replica{{Path: target.Path, files: []logdir.Entry{*target.File}}}, nil
		}
	case target.Partition != nil:
		if p := target.Partition; only || baseName(p.Path) == name {
			return replicasOf(p), nil
		}
	default:
		for _, ref := range target.Dir.Partitions {
			if baseName(ref.Path) == name {
				p, err := ref.Open()
				return replicasOf(p), err
			}
		}
	}
	return nil, nil
}

// madeUp reports whether an earlier salvage generated this topic id for a
// partition, because the original id was unknown; p may be nil.
func madeUp(p *logdir.Partition, id statefile.UUID) bool {
	return p != nil && id == rescue.TopicID(p.Dir.Topic)
}

// sameTopic refuses replicas of different topics with the same name.
func sameTopic(job *Job) error {
	var known statefile.UUID
	var from string
	for i := range job.Replicas {
		p := job.Replicas[i].partition
		id := evidence.TopicID(p)
		if id == statefile.ZeroUUID || madeUp(p, id) {
			continue
		}
		if from != "" && id != known {
			return fmt.Errorf("%s and %s: the topic ids %s and %s differ: these aren't replicas of one partition", from, p.Metadata.Path, known, id)
		}
		known, from = id, p.Metadata.Path
	}
	return nil
}
