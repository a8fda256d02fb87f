package status

// This file adds to the row of an internal topic what applications will see, because a number of its records tells nobody that.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/effect"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
)

// GroupsAtRisk are the groups that may go back to older offsets, if the broker starts now and after the repair. A list is nil if it
// isn't known. In a bundle, which has nothing from the keys of records, each name is "".
type GroupsAtRisk struct {
	IfStarted   []string `json:"ifStarted"`
	AfterRepair []string `json:"afterRepair"`
}

func (g *GroupsAtRisk) withoutNames() *GroupsAtRisk {
	if g == nil {
		return nil
	}
	withheld := GroupsAtRisk{slices.Clone(g.IfStarted), slices.Clone(g.AfterRepair)}
	clear(withheld.IfStarted)
	clear(withheld.AfterRepair)
	return &withheld
}

// internalTopic returns None unless the row is about a directory that Kafka itself loads.
func (row *DamageRow) internalTopic() topics.Topic {
	if row.Partition == nil {
		return topics.None
	}
	if name, isPartition := logdir.ParsePartitionDir(*row.Partition); !isPartition || name.Marker != logdir.NoMarker {
		return topics.None
	}
	return topics.ForDirectory(*row.Partition)
}

// worstLoad returns "" if no coordinator gets to see the replicas as they are.
func (row *DamageRow) worstLoad() (load topiclog.Load) {
	if row.IfStarted.Outcome == impact.StartupFails || row.IfStarted.Outcome == impact.Fetches {
		return ""
	}
	for _, r := range row.replicas {
		load = load.Worse(r.Load)
	}
	return load
}

// nameGroups sets the Groups of the rows.
func (d Damage) nameGroups(plan *repair.Plan) {
	for _, row := range d {
		if row.internalTopic() != topics.ConsumerOffsets {
			continue
		}
		reach := row.reachOfLoss()
		if reach.IfStarted == repair.NothingMissing {
			continue
		}
		row.Groups = &GroupsAtRisk{IfStarted: plan.GroupsAtRisk(*row.Partition, reach.IfStarted)}
		if !row.AfterRepair.IsOpen() {
			row.Groups.AfterRepair = plan.GroupsAtRisk(*row.Partition, reach.AfterRepair)
		}
	}
}

// reachOfLoss adds what the figures leave out: a torn end that is left to startup, and what the coordinator doesn't get to.
func (row *DamageRow) reachOfLoss() repair.Reach {
	reach := repair.Reach{IfStarted: repair.NothingMissing, AfterRepair: repair.NothingMissing}
	if row.reach != nil {
		reach = *row.reach
	}
	switch {
	case row.AfterRepair.Outcome == impact.CutsEnd:
		return repair.Reach{IfStarted: repair.ToLogEnd, AfterRepair: repair.ToLogEnd}
	case row.reach != nil && row.Coordinator.MayMissIntactRecords():
		reach.IfStarted = repair.ToLogEnd
	}
	return reach
}

// GroupRisk sums up the rows of __consumer_offsets at one moment.
type GroupRisk struct {
	// Partitions counts those that may lack records.
	Partitions int
	Groups     []string
	// IsPartial means that the groups of some of those partitions weren't read.
	IsPartial bool
}

func (r *GroupRisk) add(groups []string) {
	r.Partitions++
	r.Groups = append(r.Groups, groups...)
	r.IsPartial = r.IsPartial || groups == nil
}

// GroupRisks returns the groups that may go back if the broker starts now, and those that may even after the repair.
func (d Damage) GroupRisks() (ifStarted, afterRepair GroupRisk) {
	for _, row := range d {
		if row.Groups == nil {
			continue
		}
		ifStarted.add(row.Groups.IfStarted)
		if row.AfterRepair.CostsRecords() {
			afterRepair.add(row.Groups.AfterRepair)
		}
	}
	return ifStarted, afterRepair
}

// effectOnCoordinator returns effect.None if the coordinator loads every record that is left, and none that is damaged.
func (row *DamageRow) effectOnCoordinator() effect.Kind {
	topic := row.internalTopic()
	ofLoad := row.Coordinator.Effect(topic)
	failsOnlyAsLeader := ofLoad == effect.GroupsStop && row.IfStarted.Outcome == impact.Stays
	waitsForStableOffsets := ofLoad != effect.GroupsStop && row.Code == finding.TransactionAbandoned && topic == topics.ConsumerOffsets
	if failsOnlyAsLeader || waitsForStableOffsets {
		return effect.GroupsMayStop
	}
	return ofLoad
}

// onlyLacksState reports whether a coordinator loads all records that are left. The Figures then say everything, because no
// consumer reads the partition.
func (row *DamageRow) onlyLacksState() bool {
	return row.Coordinator == topiclog.Loads && row.IfStarted.CostsRecords() && row.IfStarted.Harm == ""
}
