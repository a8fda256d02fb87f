package metadata

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// held returns replicas from specs such as "node:epoch:end", with a minus before
// one that doesn't load.
func held(t *testing.T, specs ...string) []*Replica {
	t.Helper()
	var list []*Replica
	for _, spec := range specs {
		r := &Replica{Loads: spec[0] != '-'}
		if !r.Loads {
			spec = spec[1:]
		}
		if _, err := fmt.Sscanf(spec, "%d:%d:%d", &r.Node, &r.Epoch, &r.LogEnd); err != nil {
			t.Fatal(err)
		}
		r.LogDir = UUID{0: 9, 15: byte(r.Node)}
		list = append(list, r)
	}
	return list
}

// Replicas with all records lead, and the others follow.
func TestFresh(t *testing.T) {
	for _, c := range []struct {
		number                   int32
		replicas                 []string
		leader, epoch            int32
		inSync, order, truncated []int32
	}{
		{0, []string{"1:3:100", "2:3:100"}, 1, 4, []int32{1, 2}, []int32{1, 2}, nil},
		{1, []string{"1:3:100", "2:3:100"}, 2, 4, []int32{1, 2}, []int32{2, 1}, nil},
		{0, []string{"1:3:90", "2:3:100"}, 2, 4, []int32{2}, []int32{1, 2}, nil},
		{0, []string{"1:2:120", "2:3:100", "5:3:100"}, 2, 4, []int32{2, 5}, []int32{1, 2, 5}, []int32{1}},
		{0, []string{"1:2:100", "2:3:100"}, 2, 4, []int32{2}, []int32{1, 2}, []int32{1}},
		{0, []string{"1:2:90", "2:3:100"}, 2, 4, []int32{2}, []int32{1, 2}, nil},
		{0, []string{"1:-1:100", "2:3:100"}, 2, 4, []int32{2}, []int32{1, 2}, nil},
		{0, []string{"-1:7:900", "2:-1:0"}, 2, 8, []int32{2}, []int32{1, 2}, []int32{1}},
		{0, []string{"-1:-1:0"}, 1, 0, []int32{1}, []int32{1}, nil},
	} {
		replicas := held(t, c.replicas...)
		p := Partition{Number: c.number, Partition: stateFromLogs(c.number, replicas), GivenReplicas: replicas}
		var truncated []int32
		for _, r := range p.Truncated() {
			truncated = append(truncated, r.Node)
		}
		got := []any{p.Leader, p.LeaderEpoch, p.ISR, p.Replicas, truncated}
		if diff := cmp.Diff([]any{c.leader, c.epoch, c.inSync, c.order, c.truncated}, got); diff != "" {
			t.Errorf("%v:\n%s", c.replicas, diff)
		}
		for i, node := range p.Replicas {
			if p.Directories[i] != (UUID{0: 9, 15: byte(node)}) {
				t.Errorf("%v: log dirs %v of %v", c.replicas, p.Directories, p.Replicas)
			}
		}
	}
}

// The state in a copy is kept, unless a replica that could lead lacks records of
// another one.
func TestRevised(t *testing.T) {
	dir := func(node byte) UUID { return UUID{0: 9, 15: node} }
	known := func(leader int32, isr, elr []int32) *cluster.Partition {
		return &cluster.Partition{
			Leader: leader, LeaderEpoch: 5, PartitionEpoch: 8, Replicas: []int32{1, 2, 3}, ISR: isr, ELR: elr,
			Directories: []UUID{dir(1), dir(2), dir(3)},
		}
	}
	for name, c := range map[string]struct {
		known    *cluster.Partition
		replicas []string
		inSync   []int32 // nil: the state is kept
		epoch    int32
	}{
		"equal replicas":                      {known(1, []int32{1, 2, 3}, nil), []string{"1:5:10", "2:5:10", "3:5:10"}, nil, 0},
		"one in sync, others behind":          {known(1, []int32{1}, nil), []string{"1:5:10", "2:5:9", "3:4:8"}, nil, 0},
		"after a clean stop":                  {known(-1, nil, []int32{2}), []string{"1:5:9", "2:5:10"}, nil, 0},
		"killed, one in sync is shorter":      {known(1, []int32{1, 2}, nil), []string{"1:5:10", "2:5:9"}, []int32{1}, 6},
		"the one in sync has lost its end":    {known(1, []int32{1}, nil), []string{"1:5:7", "2:5:10"}, []int32{2}, 6},
		"the one in sync is not at hand":      {known(3, []int32{3}, nil), []string{"1:5:7", "2:5:10"}, nil, 0},
		"an old copy":                         {known(3, []int32{3}, nil), []string{"1:7:20", "2:7:20"}, []int32{1, 2}, 8},
		"nothing at hand":                     {known(3, []int32{3}, nil), nil, nil, 0},
		"a directory that the copy took away": {known(1, []int32{1}, nil), []string{"1:5:10", "4:5:12"}, nil, 0},
	} {
		got := correctedState(c.known, held(t, c.replicas...))
		if c.inSync == nil {
			if got != c.known {
				t.Errorf("%s: changed to %+v", name, got)
			}
			continue
		}
		if diff := cmp.Diff([]any{c.inSync, c.inSync[0], c.epoch, int32(9)}, []any{got.ISR, got.Leader, got.LeaderEpoch, got.PartitionEpoch}); diff != "" {
			t.Errorf("%s:\n%s", name, diff)
		}
	}
	// A replica on a new disk: its broker can't find the old log dir.
	moved := known(1, []int32{1, 2}, nil)
	moved.Directories[0] = UUID{7}
	got := correctedState(moved, held(t, "1:5:10", "2:5:10"))
	if diff := cmp.Diff([]any{[]int32{1, 2}, int32(1), []UUID{dir(1), dir(2), dir(3)}}, []any{got.ISR, got.Leader, got.Directories}); diff != "" {
		t.Error(diff)
	}
}

func TestNewest(t *testing.T) {
	log := func(epoch int32, offset int64, damaged bool, known ...byte) *Copy {
		im := &cluster.Image{Topics: map[UUID]*cluster.Topic{}}
		for _, id := range known {
			im.Topics[UUID{id}] = &cluster.Topic{}
		}
		c := &Copy{Result: &cluster.Result{Image: im, LastEpoch: epoch, LastOffset: offset}}
		if damaged {
			c.Damage = []finding.Finding{{}}
		}
		return c
	}
	held := map[UUID]int{{1}: 4, {2}: 4, {3}: 1}
	for name, c := range map[string]struct {
		copies []*Copy
		want   int // −1: none
	}{
		"none":                                   {nil, -1},
		"the highest offset":                     {[]*Copy{log(2, 50, false, 1), log(2, 90, false, 1), log(2, 70, false, 1)}, 1},
		"the highest epoch":                      {[]*Copy{log(3, 50, false, 1), log(2, 90, false, 1)}, 0},
		"not a damaged one":                      {[]*Copy{log(3, 50, true, 1), log(2, 90, false, 1)}, 1},
		"a damaged one alone":                    {[]*Copy{log(3, 50, true, 1)}, 0},
		"not one that is too old for a topic":    {[]*Copy{log(3, 50, true, 1, 2), log(2, 90, false, 1)}, 0},
		"not an older damaged one with more":     {[]*Copy{log(2, 50, true, 1, 2), log(2, 90, false, 1)}, 1},
		"not a log that was begun anew":          {[]*Copy{log(9, 900, false), log(2, 90, false, 1, 2)}, 1},
		"nor one that has new topics":            {[]*Copy{log(9, 900, false, 3), log(2, 90, false, 1, 2)}, 1},
		"a log that was begun anew, of no use":   {[]*Copy{log(9, 900, false, 7)}, -1},
		"the newest, though it knows less again": {[]*Copy{log(4, 900, false, 1, 2), log(2, 90, false, 1, 2, 3)}, 0},
	} {
		best := chooseBase(c.copies, held)
		got := -1
		for i := range c.copies {
			if best == c.copies[i] {
				got = i
			}
		}
		if got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
	if empty := log(1, 5, false); chooseBase([]*Copy{empty}, nil) != empty {
		t.Error("a cluster without topics has no copy")
	}
}

// A quorum of three after a clean stop: the newest copy is kept, except for the
// producer ids. Without copies, the log dirs contain the same topics.
func TestPlanOfQuorum(t *testing.T) {
	root := filepath.Join(fixture.State(t, "kraft"), "a", "clean")
	paths := []string{filepath.Join(root, "n1"), filepath.Join(root, "n2"), filepath.Join(root, "n3")}
	p := planOf(t, paths)
	if p.BaseCopy == nil || len(p.Copies) != 3 || p.ClusterID == "" || !slices.Equal(p.Controllers(), []int32{1, 2, 3}) {
		t.Fatalf("%+v", p)
	}
	was := p.BaseCopy.Result
	got := written(t, p)
	if got.NextProducerID < was.NextProducerID+1_000_000 || got.LastEpoch != was.LastEpoch+1 || got.LastOffset != was.LastOffset+1 {
		t.Errorf("%+v", got)
	}
	same := cmp.Options{
		cmpopts.IgnoreUnexported(cluster.Image{}), cmpopts.IgnoreFields(cluster.Image{}, "NextProducerID", "LeaderID", "LeaderEpoch"), cmpopts.EquateEmpty(),
	}
	if diff := cmp.Diff(was.Image, got.Image, same); diff != "" {
		t.Errorf("-copy +written:\n%s", diff)
	}

	for _, path := range paths {
		if err := os.RemoveAll(filepath.Join(path, Directory)); err != nil {
			t.Fatal(err)
		}
	}
	rebuilt := planOf(t, paths)
	if rebuilt.BaseCopy != nil || len(rebuilt.Missing()) == 0 {
		t.Fatalf("%+v", rebuilt)
	}
	got = written(t, rebuilt)
	if got.LastEpoch != 1 || got.Features["metadata.version"] != 21 {
		t.Errorf("%+v", got)
	}
	for id, topic := range was.Topics {
		again := got.Topics[id]
		if again == nil || again.Name != topic.Name || len(again.Partitions) != len(topic.Partitions) {
			t.Errorf("%s: %+v", topic.Name, again)
			continue
		}
		if len(got.Configs[cluster.Resource{Type: "topic", Name: topic.Name}]) < 2 {
			t.Errorf("%s has no settings", topic.Name)
		}
		for number, state := range topic.Partitions {
			replicas := slices.Sorted(slices.Values(state.Replicas))
			now := again.Partitions[number]
			awaitsElection := now.Leader < 0 && len(now.ISR) > 0
			if !slices.Equal(slices.Sorted(slices.Values(now.Replicas)), replicas) || !awaitsElection {
				t.Errorf("%s-%d: %+v, was %+v", topic.Name, number, now, state)
			}
		}
	}
}

func TestWhichLeadersTheNewLogNames(t *testing.T) {
	const leader = 2
	active := map[int32]*cluster.Broker{leader: {}}
	fenced := map[int32]*cluster.Broker{leader: {Fenced: true}}
	withELR := map[string]int16{kafkaversion.EligibleLeaderReplicas: 1}
	for _, c := range []struct {
		name string
		copy *cluster.Image
		want int32
	}{
		{"no copy", nil, -1},
		{"the copy doesn't know the broker", &cluster.Image{}, -1},
		{"the broker is fenced", &cluster.Image{Brokers: fenced}, -1},
		{"the broker is active", &cluster.Image{Brokers: active}, leader},
		{"it is fenced, with eligible leader replicas", &cluster.Image{Brokers: fenced, Features: withELR}, leader},
	} {
		p := new(NewMetadata)
		if c.copy != nil {
			p.BaseCopy = &Copy{Result: &cluster.Result{Image: c.copy}}
		}
		if got := p.recorded(cluster.Partition{Leader: leader, ISR: []int32{leader, 3}}); got.Leader != c.want {
			t.Errorf("%s: the leader is %d, want %d", c.name, got.Leader, c.want)
		}
	}
}

func open(t *testing.T, paths ...string) *store.Store {
	t.Helper()
	s, err := store.Open(t.Context(), paths, store.Options{})
	if err != nil || s.PathErrors() != nil {
		t.Fatal(paths, err)
	}
	return s
}

func planOf(t *testing.T, paths []string) *NewMetadata {
	t.Helper()
	p, err := Rebuild(t.Context(), open(t, paths...), "")
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// written writes a plan into a new directory and loads it.
func written(t *testing.T, p *NewMetadata) *cluster.Result {
	t.Helper()
	root := t.TempDir()
	out, err := place.Open(root, place.Options{})
	if err == nil {
		defer out.Close()
		err = out.Write(nil, func(set *place.Set) error { return p.Write(t.Context(), set) })
	}
	if err != nil {
		t.Fatal(err)
	}
	result, err := cluster.Read(t.Context(), open(t, filepath.Join(root, p.Name())).Targets()[0], topiclog.All, func(f finding.Finding) { t.Errorf("%+v", f) })
	if err != nil {
		t.Fatal(err)
	}
	return result
}
