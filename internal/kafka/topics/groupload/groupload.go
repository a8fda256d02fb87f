// Package groupload predicts whether the group coordinator of Kafka 4 loads a partition of
// __consumer_offsets whose records are all intact.
//
// The coordinator requires the tombstones of a group in a fixed order: a member's assignments, then
// the member, the group's target, and the group (GroupMetadataManager.replay). A follower that was
// offline for longer than delete.retention.ms has missed tombstones. It keeps members and groups
// that later records contradict, and fails when it becomes the leader.
package groupload

import (
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

type groupType string

const (
	classic  groupType = "classic"
	consumer groupType = "consumer"
	share    groupType = "share"
	streams  groupType = "streams"
)

// part is what a record says about its group.
type part uint8

const (
	other part = iota // a record whose only requirement is that the group has the right type
	metadata
	member
	targetEpoch
	memberTarget
	memberAssignment
)

const classicGroupRecord = 2

// recordTypes are the records of the groups that aren't classic, by Kafka's numbers.
var recordTypes = map[int16]struct {
	group groupType
	part  part
}{
	3: {consumer, metadata}, 4: {consumer, other}, 5: {consumer, member}, 6: {consumer, targetEpoch},
	7: {consumer, memberTarget}, 8: {consumer, memberAssignment}, 16: {consumer, other},
	10: {share, member}, 11: {share, metadata}, 12: {share, targetEpoch},
	13: {share, memberTarget}, 14: {share, memberAssignment}, 15: {share, other},
	17: {streams, metadata}, 19: {streams, member}, 20: {streams, targetEpoch},
	21: {streams, memberTarget}, 22: {streams, memberAssignment}, 23: {streams, other},
}

// strictReleases let no member take a partition from another, not even with a later epoch (KAFKA-19862). That happens in
// the log of a follower that has fetched a range after its leader had compacted it.
var strictReleases = []kafkaversion.Range{
	{From: kafkaversion.Version{4, 0}, Until: kafkaversion.Version{4, 0, 2}},
	{From: kafkaversion.Version{4, 1}, Until: kafkaversion.Version{4, 1, 2}},
}

// BugError is a failure that later releases don't have. The replay can go on after it, to find out whether they load the rest.
type BugError struct {
	Release, FixedIn kafkaversion.Version
}

func (e *BugError) Error() string {
	return fmt.Sprintf("%v, which Kafka %v refuses because of a bug that %v fixes (KAFKA-19862)", errTakenOver, e.Release, e.FixedIn)
}

// Loader replays the records of one partition. Its zero value is ready, and follows the newest release.
type Loader struct {
	Release kafkaversion.Version

	groups map[string]*group
}

// atTakeover returns the error of the release if a member takes a partition from another, or nil.
func (l *Loader) atTakeover() error {
	for _, strict := range strictReleases {
		if strict.Has(l.Release) {
			return &BugError{Release: l.Release, FixedIn: strict.Until}
		}
	}
	return nil
}

// Replay applies a record, and returns an error if the coordinator fails at it. It ignores a record that could not be
// decoded (r.Err), and types that don't describe a group, such as offset commits.
func (l *Loader) Replay(r *topiclog.Record) error {
	if r.Err != nil {
		return nil
	}
	if l.groups == nil {
		l.groups = map[string]*group{}
	}
	if r.TypeID == classicGroupRecord {
		l.replayClassic(r)
		return nil
	}
	t, ok := recordTypes[r.TypeID]
	if !ok {
		return nil
	}
	name, tombstone := r.Key.Get("groupId").Text(), r.Value == nil
	g := l.groups[name]
	switch {
	case g == nil && tombstone:
		return nil
	case g == nil, g.simple && t.group != share: // a new group, or one that replaces a classic group that only had offsets
		g = newGroup(t.group)
		l.groups[name] = g
	case g.groupType != t.group:
		return fmt.Errorf("group %q is a %s group, but has a record of a %s group", name, g.groupType, t.group)
	}
	var id string
	if v := r.Key.Find("memberId"); v != nil {
		id = v.Text()
	}
	var err error
	if tombstone { // remove fails if the tombstones aren't in the order that the package comment describes
		err = g.remove(t.part, id)
	} else {
		err = g.set(t.part, id, r.Value)
	}
	if errors.Is(err, errTakenOver) {
		err = l.atTakeover()
	}
	if err != nil {
		return fmt.Errorf("group %q: %w", name, err)
	}
	if tombstone && t.part == metadata {
		delete(l.groups, name)
	}
	return nil
}

func (l *Loader) replayClassic(r *topiclog.Record) {
	name := r.Key.Get("group").Text()
	if r.Value == nil {
		delete(l.groups, name)
		return
	}
	simple := r.Value.Get("protocolType").Text() == "" && len(r.Value.Get("members").Items) == 0
	l.groups[name] = &group{groupType: classic, simple: simple}
}
