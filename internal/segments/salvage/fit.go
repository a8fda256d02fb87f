package salvage

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// With --for LOGDIR, a salvaged partition is meant to replace a partition in that log dir. The broker only accepts it
// with the right topic id and leader epochs, so this file reads them from the existing partition.

// Fit makes the result match a partition of an existing log dir.
type Fit struct {
	Path    string         // of the existing partition; the result gets its owner
	TopicID statefile.UUID // zero: the result gets none
	// Restart means that the existing topic was deleted and created again, so its leader epochs begin
	// at 0. The copied batches then get epoch 0. With their old epochs, all records could be read, but
	// followers would permanently drop out of sync.
	Restart bool
	// HidesDeleted means that the existing partition is the first replica, and that its checkpoint has the log start offset.
	HidesDeleted bool
	// logStart is what the checkpoint of the log dir has for the existing partition.
	logStart int64
}

// fit matches each job with its partition in the --for log dir, and drops the jobs that have none there.
func (n *session) fit() error {
	targets, err := n.store.OpenFlagPath(n.For)
	if err != nil || len(targets) != 1 || targets[0].LogDir == nil {
		return cmp.Or(err, fmt.Errorf("%s: is not a log dir", n.For))
	}
	// topics lists each topic for which the log dir has at least one matching partition.
	topics := map[string]bool{}
	var absent []logdir.PartitionDir
	for _, job := range n.jobs {
		name, _ := logdir.ParsePartitionDir(job.Name)
		ref, ok := targets[0].LogDir.Ref(name.Topic, name.Partition)
		if !ok || name.Marker != logdir.NoMarker { // a Marker is a suffix such as -stray
			absent = append(absent, name)
			continue
		}
		p, err := ref.Open()
		if err == nil {
			err = job.fitTo(p)
		}
		if err != nil {
			return err
		}
		topics[name.Topic] = true
	}
	for _, name := range absent {
		if topics[name.Topic] {
			n.listener.Note("%s: has no partition %s, so salvage skips it; either it is on another broker, or the topic was created with too few partitions", n.For, name)
		} else {
			n.listener.ReportIfError(fmt.Errorf("%s: has no partition %s, which --for needs; first create the topic in that broker's cluster, with as many partitions as it had. If the topic exists and only this directory is gone, use kafsck repair with --from instead", n.For, name))
		}
	}
	n.jobs = slices.DeleteFunc(n.jobs, func(job *Job) bool { return job.Fit == nil })
	return nil
}

// fitTo sets j.Fit from the existing partition p.
func (j *Job) fitTo(p *logdir.Partition) error {
	config := j.store.Config(p)
	id := p.TopicID().Value
	if config.Topic != nil { // the cluster's metadata log knows the topic
		j.config.IndexInterval = config.IndexInterval
		// A crash can leave partition.metadata empty, but the metadata log has the id too.
		id = cmp.Or(id, config.Topic.ID)
	}
	id = cmp.Or(id, j.topicIDIfMergedInto(p))
	// The id may only stay unknown with ZooKeeper (meta.properties of version 0), because the controller then
	// tells the broker the id, if the topic has one.
	meta := p.LogDir().Meta()
	if zooKeeper := meta.OK() && meta.Value.Version == 0; id == statefile.ZeroUUID && !zooKeeper {
		return fmt.Errorf("%s: has no usable partition.metadata, and no metadata log knows the topic, so its id is unknown", p.Path)
	}
	epoch := leaderepoch.History(p.ValidEpochs()).Latest()
	// sameTopic is false if the topic was deleted and created again since the replica was written.
	sameTopic := func(r Replica) bool {
		if logdir.Same(r.Path, p.Path) {
			return true
		}
		if r.partition == nil || r.partition.TopicID().Value != id {
			return false
		}
		// Without topic ids, a new topic can only be recognised by its lower leader epoch.
		return id != statefile.ZeroUUID || epoch >= leaderepoch.History(r.partition.ValidEpochs()).Latest()
	}
	j.Fit = &Fit{Path: p.Path, TopicID: id, Restart: !slices.ContainsFunc(j.Replicas, sameTopic)}
	j.Fit.logStart = situation.LogStartOf(p).Checkpointed()
	j.Fit.HidesDeleted = logdir.Same(j.Replicas[0].Path, p.Path) && j.Fit.logStart >= j.LogStart
	return nil
}

// topicIDIfMergedInto returns the topic id of any of the job's replicas, if the partition is itself one of them. An interrupted
// move may have left its partition.metadata in another.
func (j *Job) topicIDIfMergedInto(p *logdir.Partition) (id statefile.UUID) {
	if !slices.ContainsFunc(j.Replicas, func(r Replica) bool { return logdir.Same(r.Path, p.Path) }) {
		return id
	}
	for _, r := range j.Replicas {
		if r.partition != nil {
			id = cmp.Or(id, r.partition.TopicID().Value)
		}
	}
	return id
}
