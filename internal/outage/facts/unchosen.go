package facts

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
)

// A selection limits what is reported and changed, but never the evidence. This file adds the partitions that the user
// hasn't chosen, as far as the advice about the chosen ones depends on them. They get no problems and no prediction.

// addUnchosen sets LogDir.unchosen.
func (s *Report) addUnchosen(ctx context.Context) {
	if s.Unchosen == 0 {
		return
	}
	chosen := slices.Concat(s.Partitions()...)
	needsCoordinators := slices.ContainsFunc(chosen, (*Replica).dependsOnCoordinator)
	// Any other partition may have the marker of an open transaction.
	needsAll := slices.ContainsFunc(chosen, (*Replica).HasOpenTransaction) || slices.ContainsFunc(chosen, s.dependsOnPowerCut)
	for _, d := range s.Dirs {
		if d.OutsideLogDir {
			continue
		}
		isChosen := map[logdir.PartitionDir]bool{}
		for _, r := range d.Replicas {
			isChosen[r.Name] = true
		}
		s.readEnds(ctx, d, func(name logdir.PartitionDir) bool {
			isNeededCoordinator := needsCoordinators && name.Topic == transactionTopic
			return !isChosen[name] && (needsAll || isNeededCoordinator)
		})
	}
}

func (r *Replica) dependsOnCoordinator() bool {
	return len(r.raisedEpochs) > 0 || r.HasOpenTransaction()
}

// dependsOnPowerCut is false for an intact replica without transactions whose other replicas may be elsewhere.
func (s *Report) dependsOnPowerCut(r *Replica) bool {
	if r.LogDir.Place != situation.Crashed {
		return false
	}
	mayCatchUp := len(s.replicas[r.key()]) > 1
	return r.LostEnd || r.dependsOnCoordinator() || mayCatchUp || s.isOnlyReplica(r)
}

// readEnds adds some partitions to a log dir's unchosen ones, and reads only the ends of their logs. One that can't be read
// is no evidence.
func (s *Report) readEnds(ctx context.Context, d *LogDir, wanted func(logdir.PartitionDir) bool) {
	for _, ref := range d.Evidence.Listing.Partitions {
		if ref.ParsedName.Marker != logdir.NoMarker || !wanted(ref.ParsedName) || ctx.Err() != nil {
			continue
		}
		p, err := ref.Open()
		if err != nil {
			continue
		}
		state, err := d.Evidence.Partition(p, evidence.Known{})
		if err != nil {
			continue
		}
		r := &Replica{Path: p.Path, LogDir: d, Name: p.ParsedName, Partition: p, State: state}
		r.Copies = d.Evidence.Copies(r.Name.Topic, state.TopicID, r.Name.Partition)
		for i := range state.Findings {
			r.Findings = append(r.Findings, &state.Findings[i])
		}
		for _, end := range state.SegmentEnds {
			for _, hole := range end.Holes {
				r.Findings = append(r.Findings, hole.Finding)
			}
		}
		s.classifyEnd(r)
		d.unchosen = append(d.unchosen, r)
	}
}

// knownReplicas returns the chosen and the unchosen replicas that the broker loads.
func (d *LogDir) knownReplicas() []*Replica {
	return slices.DeleteFunc(slices.Concat(d.Replicas, d.unchosen), func(r *Replica) bool { return !r.loadedAsPartition() })
}

// knownPartitions is like Partitions for the knownReplicas of one cluster.
func (s *Report) knownPartitions(cluster string) [][]*Replica {
	all := map[key][]*Replica{}
	for _, d := range s.Dirs {
		if d.clusterID() == cluster {
			for _, r := range d.knownReplicas() {
				all[r.key()] = append(all[r.key()], r)
			}
		}
	}
	return sortedPartitions(all)
}

func (d *LogDir) clusterID() string { return d.Evidence.Listing.ClusterID() }
