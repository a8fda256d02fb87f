//go:build kafka

package aged_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// logDirs returns the value of log.dirs for a node.
func (o operator) logDirs(node int32) string { return strings.Join(o.Dirs(node), ",") }

// Broker 1 is the preferred leader of unclean-0 and may be elected, but it lacks committed
// records. After starts in the order that status prints, it serves all of them.
func TestTheOrderOfStartsLosesNothing(t *testing.T) {
	const topic, controller = "unclean", 7
	o := operator{t, aged.Copy{Life: aged.Elections, Name: "diverged"}.Lay(t)}
	before := o.Partitions[topic+"-0"]
	committed := o.Replica(before.Leader, topic+"-0").Load().Committed()
	order := o.on(o.Dirs(), "status").of("status")[0].StartOrder
	if len(order) == 0 {
		t.Fatal("no order of starts")
	}

	// One of the three controllers is enough to serve the metadata.
	up := oracle.Open(t).ClusterUp(oracle.BrokerOpts{Topics: []string{"none"}}, o.logDirs(controller))
	for _, node := range order {
		up.Join(o.logDirs(node))
		up.Read(topic) // returns once the partition has a leader
	}
	for _, node := range before.Replicas {
		if !slices.Contains(order, node) {
			up.Join(o.logDirs(node))
		}
	}
	up.Move(topic, before.Replicas...)
	if got := up.Read(topic)[topic+"-0"]; got.Digest != chaos.Digest(committed) {
		t.Errorf("after the order %v, a consumer gets %d records, not the %d committed ones", order, got.Records, len(committed))
	}
}

// The same where each broker is a controller too. Broker 2 lags, and the others form the majority.
func TestTheOrderOfStartsOfCombinedNodesLosesNothing(t *testing.T) {
	const topic, lagging = "risky", 2
	o := operator{t, aged.Copy{Life: aged.BusyKRaft, Name: "10-two-down"}.Lay(t)}
	var committed []aged.Record
	var nodes []int32
	for _, r := range o.Replicas[topic+"-0"] {
		if r.Node != lagging {
			committed, nodes = r.Load().Committed(), append(nodes, r.Node)
		}
	}
	status := o.on(o.Dirs(), "status").of("status")[0]
	options := oracle.BrokerOpts{Quorum: true, Topics: []string{topic}}
	for i, node := range o.NodeIDs() {
		if !slices.Contains(status.StartOrder[:status.StartTogether], node) {
			options.Later = append(options.Later, i)
		}
	}

	up := oracle.Open(t).ClusterUp(options, o.logDirs(1), o.logDirs(2), o.logDirs(3)) // returns once the topic has leaders
	for _, i := range options.Later {
		up.StartNode(i)
	}
	up.Move(topic, slices.Insert(nodes, 0, lagging)...)
	if got := up.Read(topic)[topic+"-0"]; got.Digest != chaos.Digest(committed) {
		t.Errorf("after the order %v, a consumer gets %d records, not the %d committed ones", status.StartOrder, got.Records, len(committed))
	}
}

// Broker 3 has led after an unclean election, and has lost the end of its log with its epochs. Once the
// operator has left those offsets empty, the deposed broker 1 doesn't serve its own records there.
func TestADeposedLeaderServesNoGivenUpOffsets(t *testing.T) {
	const topic, controller, deposed, leader = "unclean", 7, 1, 3
	d := newDay(t, aged.Copy{Life: aged.Elections, Name: "unclean"}.Lay(t), topic+"-0")
	d.only = []string{"--topic", topic}
	d.whim = &whim{dice: rand.New(rand.NewPCG(1, 1)), givesUp: true}
	forgetFrom(d.Replica(leader, topic+"-0"), 6, 0)
	d.mend()
	committed := d.Replica(leader, topic+"-0").Load().Committed()
	if len(committed) == 0 || d.told[topic+"-0"] == nil {
		t.Fatalf("%d records are left, and %v are given up", len(committed), d.told)
	}

	up := oracle.Open(t).ClusterUp(oracle.BrokerOpts{Topics: []string{"none"}}, d.logDirs(controller))
	up.Join(d.logDirs(leader))
	up.Read(topic) // returns once the partition has a leader
	up.Join(d.logDirs(deposed))
	up.Move(topic, deposed, leader)
	if got := up.Read(topic)[topic+"-0"]; got.Digest != chaos.Digest(committed) {
		t.Errorf("a consumer gets %d records, not the %d that the repair has left", got.Records, len(committed))
	}
}

// Only broker 1 may lead __consumer_offsets, and its coordinator can't load it. After the
// command that status prints, it serves the offsets that broker 3 has, and no others.
func TestACoordinatorLoadsThePreferredCopy(t *testing.T) {
	o := operator{t, longAway.Lay(t)}
	committed := o.committedOffsets(3)
	if len(committed) == 0 {
		t.Fatal("no group has offsets")
	}
	for group := range o.committedOffsets(1) {
		if committed[group] == nil {
			committed[group] = groupOffsets{} // broker 1 has missed its deletion
		}
	}
	command := o.on(o.Dirs(), "status").of("status")[0].Command
	if !strings.Contains(command, " --prefer ") {
		t.Fatalf("status advises %s", o.short(command))
	}
	o.run(strings.Fields(strings.Replace(command, " OUT ", " "+t.TempDir()+" ", 1))[1:]...)
	if plan := o.on(o.Dirs(), "repair").of("repair-summary")[0]; plan.Unloadable != nil {
		t.Fatalf("the advice goes on: %s", o.short(plan.Unloadable.Command))
	}

	up := oracle.Open(t).BrokerUp(o.logDirs(1), oracle.BrokerOpts{Topics: []string{"__consumer_offsets"}})
	for group, want := range committed {
		if diff := cmp.Diff(want, servedOffsets(t, up.Address, group)); diff != "" {
			t.Errorf("group %s: -committed +served\n%s", group, diff)
		}
	}
}

// groupOffsets are the committed offsets of a group, by partition.
type groupOffsets map[string]int64

// committedOffsets returns the offsets in the files of a node, by group.
func (o operator) committedOffsets(node int32) map[string]groupOffsets {
	o.Helper()
	var out, errs bytes.Buffer
	args := append([]string{"groups", "--format", "json"}, o.Dirs(node)...)
	if exit := cmd.Run(o.RunContext(), args, cmd.Streams{Out: &out, Err: &errs}); exit != 0 && exit != 3 {
		o.Fatalf("groups: exit %d: %s", exit, &errs)
	}
	groups := map[string]groupOffsets{}
	for text := range bytes.Lines(out.Bytes()) {
		if !bytes.Contains(text, []byte(`"type":"group-offset"`)) {
			continue
		}
		var l struct {
			Group, Topic      string
			Partition, Offset int64
		}
		if err := json.Unmarshal(text, &l); err != nil {
			o.Fatal(err)
		}
		if groups[l.Group] == nil {
			groups[l.Group] = groupOffsets{}
		}
		groups[l.Group][fmt.Sprint(l.Topic, "-", l.Partition)] = l.Offset
	}
	return groups
}

// servedOffsets asks the coordinator of a group, as a consumer does that waits for open transactions.
func servedOffsets(t *testing.T, address, group string) groupOffsets {
	t.Helper()
	// Later versions ask for several groups, and identify topics by their ids.
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.MaxVersions(kversion.V2_7_0()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group, request.RequireStable = group, true
	var answer *kmsg.OffsetFetchResponse
	oracle.Wait(t, "the coordinator has loaded group "+group, func() bool {
		answer, err = request.RequestWith(t.Context(), client)
		return err == nil && answer.ErrorCode == 0
	})
	served := groupOffsets{}
	for _, topic := range answer.Topics {
		for _, p := range topic.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				t.Errorf("group %s, %s-%d: %v", group, topic.Topic, p.Partition, err)
			}
			served[fmt.Sprint(topic.Topic, "-", p.Partition)] = p.Offset
		}
	}
	return served
}
