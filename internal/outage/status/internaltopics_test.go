package status_test

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/finding/effect"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const (
	offsetsDir      = "__consumer_offsets-0"
	inputPartitions = 3
)

// commitBatch is a batch of __consumer_offsets. It commits its own offset for some partitions of the topic "in".
type commitBatch struct {
	offset     int64
	group      string // "" for a marker
	partitions []int32
	producer   int64 // 0 outside of transactions
	aborts     bool
}

func (b commitBatch) encode() batchtest.Batch {
	at := scenes.Written.UnixMilli()
	if b.group == "" {
		return batchtest.Marker(b.offset, at, b.producer, 0, !b.aborts, 0)
	}
	var records []batchtest.Record
	for _, p := range b.partitions {
		key := binary.BigEndian.AppendUint32([]byte("\x00\x01\x00\x01"+b.group+"\x00\x02in"), uint32(p))
		value := append(binary.BigEndian.AppendUint64([]byte{0, 3}, uint64(b.offset)), "\xff\xff\xff\xff\x00\x00"...)
		records = append(records, batchtest.Record{Key: key, Value: binary.BigEndian.AppendUint64(value, uint64(at))})
	}
	batch := batchtest.NewBatch(b.offset, at, records...)
	if b.producer > 0 {
		return batch.WithProducer(b.producer, 0, 0).WithAttributes(batchtest.AttrTransactional)
	}
	return batch
}

// commitLog is a log of such batches.
type commitLog []commitBatch

func (l commitLog) with(b commitBatch) commitLog {
	if len(l) > 0 {
		last := l[len(l)-1]
		b.offset = last.offset + int64(max(1, len(last.partitions)))
	}
	return append(l, b)
}

// randomCommits has groups that stop early, that commit only some partitions, and that use transactions.
func randomCommits(random *rand.Rand) (log commitLog) {
	isOpen := map[int64]bool{}
	for step := range 40 {
		group := random.IntN(8 - step/10)
		b := commitBatch{group: string(rune('a' + group)), partitions: []int32{0, 1, 2}}
		if random.IntN(2) == 0 {
			b.partitions = []int32{random.Int32N(inputPartitions)}
		}
		if group%3 == 0 {
			b.producer = int64(1 + group)
		}
		if isOpen[b.producer] {
			log = log.with(commitBatch{producer: b.producer, aborts: random.IntN(3) == 0})
		}
		log = log.with(b)
		isOpen[b.producer] = b.producer > 0
	}
	for _, producer := range slices.Sorted(maps.Keys(isOpen)) {
		if isOpen[producer] {
			log = log.with(commitBatch{producer: producer})
		}
	}
	return log
}

// replay returns the committed offsets of each group that has a record, with −1 for none.
func (l commitLog) replay() map[string][inputPartitions]int64 {
	offsets := map[string][inputPartitions]int64{}
	apply := func(b commitBatch) {
		committed := offsets[b.group]
		for _, p := range b.partitions {
			committed[p] = max(committed[p], b.offset)
		}
		offsets[b.group] = committed
	}
	pending := map[int64]commitLog{}
	for _, b := range l {
		if _, isKnown := offsets[b.group]; !isKnown && b.group != "" {
			offsets[b.group] = [inputPartitions]int64{-1, -1, -1}
		}
		switch {
		case b.producer == 0:
			apply(b)
		case b.group != "":
			pending[b.producer] = append(pending[b.producer], b)
		default:
			for _, commit := range pending[b.producer] {
				if !b.aborts {
					apply(commit)
				}
			}
			delete(pending, b.producer)
		}
	}
	return offsets
}

func (l commitLog) without(lost commitLog) commitLog {
	return slices.DeleteFunc(slices.Clone(l), lost.has)
}

func (l commitLog) has(b commitBatch) bool {
	return slices.ContainsFunc(l, func(other commitBatch) bool { return other.offset == b.offset })
}

const batchesInSegment = 12

// writeCommits gives a log dir to each of some brokers.
func (s *scene) writeCommits(log commitLog, isClean bool, nodes ...int32) {
	s.Remove("data")
	s.Given = nil
	offsetsID, inputID := cluster.UUID{4}, cluster.UUID{5}
	for _, node := range nodes {
		p := &batchtest.Partition{Topic: "__consumer_offsets", TopicID: offsetsID}
		for batches := range slices.Chunk(log, batchesInSegment) {
			segment := batchtest.NewSegment(batches[0].offset)
			for _, b := range batches {
				segment.Add(b.encode())
			}
			p.Segments = append(p.Segments, segment)
		}
		dir := batchtest.LogDir{NodeID: int(node), ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", DirectoryID: [16]byte{9, byte(node)}, Clean: isClean, Partitions: []*batchtest.Partition{p}}
		s.Given = append(s.Given, strings.TrimSuffix(fmt.Sprint("data", node), "1"))
		s.Must(dir.Write(s.At(s.Given[len(s.Given)-1])))
	}
	on := func(nodes ...int32) *cluster.Partition {
		return &cluster.Partition{Replicas: nodes, ISR: nodes, Leader: nodes[0]}
	}
	records := []cluster.Record{
		cluster.TopicRecord("__consumer_offsets", offsetsID), cluster.PartitionRecord(offsetsID, 0, on(nodes...)), cluster.TopicRecord("in", inputID),
	}
	for number := range int32(inputPartitions) {
		records = append(records, cluster.PartitionRecord(inputID, number, on(9)))
	}
	s.WriteMetadata(21, records...)
}

// batchInFile is where a replica has a batch.
type batchInFile struct {
	path      string
	from, end int
}

func (l commitLog) locate(logDir string, i int) batchInFile {
	first := i / batchesInSegment * batchesInSegment
	at := batchInFile{path: fmt.Sprintf("%s/%s/%020d.log", logDir, offsetsDir, l[first].offset)}
	for _, b := range l[first : i+1] {
		at.from = at.end
		at.end += len(b.encode().Encode())
	}
	return at
}

func (s *scene) overwrite(path string, position int, with string) {
	data := s.Read(path)
	s.Write(path, data[:position]+with+data[position+len(with):])
}

// loseCommits damages a replica, and returns the batches that it no longer has.
func (s *scene) loseCommits(random *rand.Rand, logDir string, log commitLog, fault int) (lost commitLog) {
	lastSegment := (len(log) - 1) / batchesInSegment * batchesInSegment
	switch fault {
	case 0: // a hole
		i := random.IntN(len(log) - 1)
		at := log.locate(logDir, i)
		s.overwrite(at.path, at.from, strings.Repeat("\x00", at.end-at.from))
		return log[i : i+1]
	case 1: // a segment
		i := random.IntN(lastSegment/batchesInSegment) * batchesInSegment
		s.Remove(log.locate(logDir, i).path)
		return log[i : i+batchesInSegment]
	}
	i := lastSegment + random.IntN(len(log)-lastSegment)
	at := log.locate(logDir, i)
	if isTorn := fault == 2; isTorn {
		at.from += 30
	}
	s.Write(at.path, s.Read(at.path)[:at.from])
	return log[i:]
}

func (s *scene) rowOfCommits(depth facts.Depth) *status.DamageRow {
	s.Helper()
	report, err := status.Read(s.Context(), s.Open(), unasked, facts.Options{Depth: depth})
	s.Must(err)
	row := report.Table.ByPlace()[offsetsDir]
	if row == nil {
		s.Fatal("the partition has no row")
	}
	return row
}

// requireNamed compares the groups in a log that has lost some batches with those in the undamaged log.
func requireNamed(t *testing.T, when string, named []string, log, lost commitLog) {
	t.Helper()
	before := log.replay()
	for group, offsets := range log.without(lost).replay() {
		if offsets != before[group] && !slices.Contains(named, group) {
			t.Errorf("%s, group %s goes from %v to %v, but only %q are named", when, group, before[group], offsets, named)
		}
	}
}

func TestEveryGroupThatGoesBackIsNamed(t *testing.T) {
	spared, filled := 0, 0
	for seed := range fixture.Seeds(t, 48) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 3))
			log := randomCommits(random)
			fault, isClean, replicas := int(seed%4), seed/4%2 == 0, 1+seed/8%3/2
			s := newScene(t)
			s.writeCommits(log, isClean, []int32{1, 2}[:replicas]...)
			lacked := s.loseCommits(random, "data", log, fault)
			lost := lacked
			if replicas > 1 {
				var lackedByOther commitLog
				if random.IntN(2) == 0 {
					lackedByOther = s.loseCommits(random, "data2", log, random.IntN(2))
				}
				lost = lacked.without(lacked.without(lackedByOther))
			}
			row := s.rowOfCommits([]facts.Depth{facts.Full, facts.Quick}[seed/24%2])
			if row.Groups == nil {
				if len(lost) > 0 || !row.IsHarmless() {
					t.Fatalf("no groups in %+v", row)
				}
				return
			}
			if row.IfStarted.Outcome != impact.StartupFails {
				requireNamed(t, "after startup", row.Groups.IfStarted, log, lacked)
			}
			if row.AfterRepair.IsOpen() {
				if len(lost) > 0 || row.Groups.AfterRepair != nil {
					t.Errorf("the repair is %s, with the groups %q", row.AfterRepair.Outcome, row.Groups.AfterRepair)
				}
				return
			}
			requireNamed(t, "after the repair", row.Groups.AfterRepair, log, lost)
			if len(lost) == 0 {
				filled++
				if len(row.Groups.AfterRepair) > 0 {
					t.Errorf("the other replica fills the loss, but %q are named", row.Groups.AfterRepair)
				}
				return
			}
			for group, offsets := range log.without(lost).replay() {
				if slices.Min(offsets[:]) < lost[len(lost)-1].offset {
					continue
				}
				spared++
				if slices.Contains(row.Groups.AfterRepair, group) {
					t.Errorf("group %s is named, although it has committed all partitions after the loss", group)
				}
			}
		})
	}
	if spared == 0 || filled == 0 {
		t.Errorf("%d groups have committed after a loss, and %d losses were filled", spared, filled)
	}
}

// fourCommits has one segment, in which the groups a and b commit twice.
func fourCommits() (log commitLog) {
	for _, group := range "abab" {
		log = log.with(commitBatch{group: string(group), partitions: []int32{0, 1, 2}})
	}
	return log
}

func TestWhetherTheCoordinatorLoadsDamagedBytes(t *testing.T) {
	const length, magic, lastOffsetDelta, count, firstRecord = 8, 16, 26, 60, 61
	const committedOffset = firstRecord + 25
	for name, c := range map[string]struct {
		position int
		bytes    string
		load     topiclog.Load
		effect   effect.Kind
		groups   string
	}{
		"a committed offset":     {committedOffset, "\x10", topiclog.LoadsDamaged, effect.DamageIsLoaded, "b"},
		"the length of a record": {firstRecord, "\x02", topiclog.Fails, effect.GroupsStop, "a b"},
		"zeros":                  {0, strings.Repeat("\x00", 80), topiclog.Fails, effect.GroupsStop, "a b"},
		"the magic":              {magic, "\x12", topiclog.Fails, effect.GroupsStop, "a b"},
		"a length past the end":  {length, "\x10", topiclog.LoadsPart, effect.CommitsSkipped, "a b"},
		"a count of zero":        {count, "\x00", topiclog.LoadsDamaged, effect.DamageIsLoaded, "b"},
		"the last offset":        {lastOffsetDelta, "\x12", topiclog.MayFail, effect.GroupsMayStop, "a b"},
	} {
		t.Run(name, func(t *testing.T) {
			// The damage is in b's last commit. A second segment keeps it away from startup.
			log := fourCommits()
			for len(log) <= batchesInSegment {
				log = log.with(commitBatch{group: "a", partitions: []int32{0, 1, 2}})
			}
			s := newScene(t)
			s.writeCommits(log, true, 1)
			at := log.locate("data", 3)
			s.overwrite(at.path, at.from+c.position, c.bytes)
			row := s.rowOfCommits(facts.Full)
			if row.Coordinator != c.load || row.Effect().Kind != c.effect || strings.Join(row.Groups.IfStarted, " ") != c.groups {
				t.Errorf("got %q, effect %d, groups %q", row.Coordinator, row.Effect().Kind, row.Groups.IfStarted)
			}
			if row.IfStarted.BlocksConsumers {
				t.Error("consumers stop")
			}
		})
	}
}

func TestAGroupIsNamedWhicheverBitOfItsOnlyCommitFlips(t *testing.T) {
	log := commitLog{{group: "b", partitions: []int32{0, 1, 2}}}
	for len(log) <= batchesInSegment {
		log = log.with(commitBatch{group: "a", partitions: []int32{0, 1, 2}})
	}
	s := newScene(t)
	s.writeCommits(log, true, 1)
	at := log.locate("data", 0)
	intact := s.Read(at.path)
	const checksum = 17
	for position := checksum; position < at.end; position += 3 {
		s.Write(at.path, intact)
		s.overwrite(at.path, position, string([]byte{intact[position] ^ 4}))
		groups := s.rowOfCommits(facts.Full).Groups
		if others := slices.DeleteFunc(groups.IfStarted, func(name string) bool { return name == "a" }); !slices.Equal(others, []string{"b"}) {
			t.Errorf("position %d: %q", position, others)
		}
	}
}

func TestABundleOnlyCountsTheGroups(t *testing.T) {
	type otherNames struct{ status.Names }
	s := newScene(t)
	log := fourCommits()
	s.writeCommits(log, true, 1)
	last := log.locate("data", len(log)-1)
	s.Write(last.path, s.Read(last.path)[:last.from])
	report := s.status(facts.Options{})
	withheld := report.Screen(otherNames{status.Verbatim}, status.WithoutCommands).Damage[0].Groups
	named := report.Screen(status.Verbatim, status.WithCommands).Damage[0].Groups
	if !slices.Equal(withheld.IfStarted, []string{"", ""}) || strings.Join(withheld.AfterRepair, "") != "" || !slices.Equal(named.IfStarted, []string{"a", "b"}) {
		t.Errorf("the bundle has %q, and the screen %q", *withheld, *named)
	}
}
