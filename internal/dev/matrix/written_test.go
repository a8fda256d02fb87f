//go:build kafka && linux

package matrix

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

// brokersVariable chooses among the repairedBrokers: "all", or names with commas between them.
const brokersVariable = "KAFSCK_BROKERS"

var repairedBrokers = append(slices.Clone(brokers), broker{"3.6-kraft", "3.6.2", false}, broker{"3.6-zookeeper", "3.6.2", true})

func chosenBrokers(t *testing.T) (chosen []broker) {
	names := cmp.Or(os.Getenv(brokersVariable), "3.9-kraft")
	if names == "all" {
		return repairedBrokers
	}
	for name := range strings.SplitSeq(names, ",") {
		i := slices.IndexFunc(repairedBrokers, func(b broker) bool { return b.name == name })
		if i < 0 {
			t.Fatalf("%s: no broker is called %q", brokersVariable, name)
		}
		chosen = append(chosen, repairedBrokers[i])
	}
	return chosen
}

// A real broker must work with everything that repair and salvage write, in ordinary, compacted
// and internal topics, both before and after its cleaner has gone through them.
func TestBrokersWorkWithWhatKafsckWrites(t *testing.T) {
	for _, b := range chosenBrokers(t) {
		t.Run(b.name, func(t *testing.T) {
			j := b.install(t)
			home := j.newHome(t)
			s := &story{T: t, jvm: j, home: home, partitions: partitionsIn(t, home+"/data")}
			s.start("the first startup", s.fill)
			s.repair()
			s.salvage()
			s.start("after the repair", func(w *workload) {
				s.requireSetbacksWereNamed(w)
				s.requireWorking(w)
				s.awaitCleaner(w)
			})
			s.start("after the cleaning", func(w *workload) {
				s.requireWorking(w)
				s.awaitRetention(w)
			})
			s.requireHangAtEmptyPlaceholder()
		})
	}
}

// story is the life of one broker in that test.
type story struct {
	*testing.T
	jvm        *jvm
	home       string
	partitions []*partition
	names      int
	plainID    [16]byte
	// groups existed at the first startup, and offsetCounts says how many offsets each had then. status has named the groups in atRisk.
	groups       map[int][]*group
	offsetCounts map[string]int
	atRisk       []string
}

// start starts the broker, lets clients use it, and shuts it down.
func (s *story) start(when string, use func(*workload)) {
	s.Log(when)
	count := fmt.Sprint(len(artefacts))
	outcome := s.jvm.run(s.T, s.home, func(ctx context.Context, address string) {
		ctx, cancel := context.WithTimeout(ctx, oracle.Patience)
		defer cancel()
		w := &workload{t: s.T, ctx: ctx, address: address, names: &s.names, plainID: s.plainID, groups: map[int][]*group{}}
		w.client = w.connect()
		defer w.client.Close()
		defer func() {
			if s.Failed() {
				s.Log(complaints(s.T, s.home))
			}
		}()
		use(w)
	}, "offsets.topic.num.partitions="+count, "transaction.state.log.num.partitions="+count,
		"log.retention.check.interval.ms=200", "log.initial.task.delay.ms=200",
		"log.cleaner.min.compaction.lag.ms=86400000", "log.cleaner.min.cleanable.ratio=0", "broker.session.timeout.ms=30000")
	if outcome != "runs" {
		s.Fatalf("%s, the broker %s:\n%s", when, outcome, complaints(s.T, s.home))
	}
}

func (s *story) writeEverywhere(w *workload) {
	for number := range artefacts {
		w.write(number)
	}
}

// fill gives every partition a first segment with several batches, and at least two more segments.
func (s *story) fill(w *workload) {
	count := int32(len(artefacts))
	s.plainID = createTopic(w.ctx, s.T, w.client, plainTopic, "delete", count)
	w.plainID = s.plainID
	createTopic(w.ctx, s.T, w.client, compactedTopic, "compact", count)
	for range 4 {
		s.writeEverywhere(w)
	}
	for number, a := range artefacts {
		if a.marker {
			w.transact(number, kgo.TryCommit, kgo.TryAbort, kgo.TryCommit)
		}
	}
	w.deleteFirstRecord()
	w.configure("segment.ms", "1")
	for slices.ContainsFunc(s.partitions, func(p *partition) bool { return len(p.files("*.log")) < 3 }) {
		s.writeEverywhere(w)
	}
	for _, p := range s.partitions {
		p.scan()
		p.original = p.segments
		p.end = p.lastBatch(len(p.segments) - 1).Offset // the consumer stops at that record
	}
	for p, records := range w.consume(s.partitions) {
		p.records = records
		p.end++
	}
	s.groups = w.groups
	s.offsetCounts = w.committedPartitions(s.groups)
}

// repair damages the log dir, and lets one run of repair write its artefacts.
func (s *story) repair() {
	for _, p := range s.partitions {
		if !p.artefact().salvaged {
			p.artefact().damage(p)
		}
	}
	logStarts := s.home + "/data/log-start-offset-checkpoint"
	content, err := os.ReadFile(logStarts)
	check(s.T, err)
	check(s.T, os.WriteFile(logStarts, append(content, "garbage\n"...), 0o644))

	s.noteGroupsAtRisk()
	if decisions := s.jvm.repair(s.T, s.home); decisions != nil {
		s.Fatalf("repair leaves the decisions %v", decisions)
	}
	if f := s.jvm.forecast(s.T, s.home, "--full"); f.start != "yes" {
		s.Fatalf("after the repair, status says %v", f)
	}
	// Only a cluster gets the step leave-elr, which does this.
	check(s.T, os.Truncate(s.home+"/data/.kafka_cleanshutdown", 0))
}

// noteGroupsAtRisk asks status which groups may go back after the repair.
func (s *story) noteGroupsAtRisk() {
	stdout, _ := kafsck(s.T, append([]string{"status", "-f", "json", "--full"}, s.jvm.flags(s.home)...)...)
	for line := range bytes.Lines(stdout) {
		var object struct {
			Damage []struct {
				GroupsAtRisk struct{ AfterRepair []string }
			}
		}
		check(s.T, json.Unmarshal(line, &object))
		for _, row := range object.Damage {
			s.atRisk = append(s.atRisk, row.GroupsAtRisk.AfterRepair...)
		}
	}
}

// requireSetbacksWereNamed checks the groups for which the broker has fewer offsets than before the damage. Only a group
// that has lost all its records may be left out, and a lost marker takes none of them.
func (s *story) requireSetbacksWereNamed(w *workload) {
	now := w.committedPartitions(s.groups)
	confirmed := 0
	for number, a := range artefacts {
		for _, g := range s.groups[number] {
			hasRecords := now[g.name] > 0 || a.marker
			if a.salvaged || a.givenUpEarlier || !hasRecords || now[g.name] == s.offsetCounts[g.name] {
				continue
			}
			confirmed++
			if !slices.Contains(s.atRisk, g.name) {
				s.Errorf("with the %s, group %s has %d of its %d offsets, but status hasn't named it", a.name, g.name, now[g.name], s.offsetCounts[g.name])
			}
		}
	}
	if confirmed == 0 {
		s.Error("no group has gone back")
	}
	s.Logf("%d groups with records have gone back, and status has named %d of all %d", confirmed, len(s.atRisk), len(now))
}

// salvage damages the remaining partitions, and replaces them by what salvage makes of them.
func (s *story) salvage() {
	for _, p := range s.partitions {
		if p.artefact().salvaged {
			p.artefact().damage(p)
			out := scratch(s.T) + "/out"
			kafsck(s.T, "salvage", "--for", s.home+"/data", "--out-dir", out, p.dir)
			check(s.T, os.RemoveAll(p.dir))
			check(s.T, os.Rename(filepath.Join(out, p.String()), p.dir))
			handOver(s.T, p.dir)
		}
		if !p.hasArtefact() {
			s.Errorf("%s lacks its %s", p, p.artefact().name)
		}
		if p.topic == plainTopic {
			tomorrow := time.Now().Add(24 * time.Hour)
			for _, log := range p.files("*.log") {
				check(s.T, os.Chtimes(log, tomorrow, tomorrow))
			}
		}
	}
}

// requireWorking commits a transaction and an offset in every partition, and reads all records
// that the damage has spared.
func (s *story) requireWorking(w *workload) {
	for number := range artefacts {
		w.write(number)
		w.transact(number, kgo.TryCommit)
	}
	const placeholderRecord = `"\x00\x00\x00\x00"=""`
	for p, got := range w.consume(s.partitions) {
		maps.DeleteFunc(got, func(offset int64, record string) bool {
			return offset >= p.end || p.topic == transactionTopic && record == placeholderRecord
		})
		if !maps.Equal(got, p.records) {
			s.Errorf("%s with its %s: a consumer gets\n%v, want\n%v", p, p.artefact().name, got, p.records)
		}
		if p.topic == plainTopic || p.topic == compactedTopic {
			s.requireLookupsByTime(w, p)
		}
	}
}

// requireLookupsByTime seeks to the time of each batch that the damage has spared.
func (s *story) requireLookupsByTime(w *workload, p *partition) {
	for _, b := range slices.Concat(p.original...) {
		if _, spared := p.records[b.LastOffset()]; !spared {
			continue
		}
		if found := w.offsetAt(p, b.MaxTimestamp); found < 0 || found > b.LastOffset() {
			s.Errorf("%s with its %s: the time of offset %d leads to offset %d", p, p.artefact().name, b.LastOffset(), found)
		}
	}
}

// awaitRetention lets the records from before the repair expire, and waits until their closed segments are gone. The
// dates of the files are in the future, so a segment without a timestamp would stop retention.
func (s *story) awaitRetention(w *workload) {
	w.configureTopics([]string{plainTopic}, "retention.ms", "1")
	w.must("retention gets through", func() error {
		for _, p := range s.partitions {
			if p.topic == plainTopic && raw.BaseOf(p.files("*.log")[0]) < p.end {
				return fmt.Errorf("it hasn't passed the %s of %s", p.artefact().name, p)
			}
		}
		return nil
	})
}

// awaitCleaner lets the cleaner work, and waits until it has passed all artefacts.
func (s *story) awaitCleaner(w *workload) {
	w.configure("min.compaction.lag.ms", "0")
	w.must("the cleaner gets through", func() error {
		for _, p := range s.partitions {
			if p.topic != plainTopic && raw.Noted(p.dir, raw.CleanerOffsets) <= p.end {
				return fmt.Errorf("it hasn't passed the %s of %s", p.artefact().name, p)
			}
		}
		return nil
	})
	w.configure("min.compaction.lag.ms", "86400000")
}

// requireHangAtEmptyPlaceholder shows that the clients of this test would notice a hanging coordinator, and
// that status reports an empty placeholder at the end of a closed segment for exactly the releases that hang.
func (s *story) requireHangAtEmptyPlaceholder() {
	p := s.partitions[slices.IndexFunc(s.partitions, func(p *partition) bool { return p.topic == transactionTopic })]
	p.scan()
	p.endFirstSegmentWithEmptyPlaceholder()
	for _, index := range p.files("*index") {
		check(s.T, os.Remove(index))
	}
	reported := slices.Contains(s.jvm.forecast(s.T, s.home, "--quick").codes, "coordinator-hangs")
	s.start(fmt.Sprint("with an empty placeholder; status predicts a hang: ", reported), func(w *workload) {
		id := w.nameFor(p.number)
		if !reported {
			w.must("a producer gets its id", func() error { return w.initProducer(id) })
			return
		}
		w.must("a group commits", func() error { return w.commitOffset(w.newGroup(p.number)) })
		// Counting the broker's answers, unlike seconds, gives it more time on a busy machine.
		const enoughRefusals = 25
		w.client = w.connect(kgo.RequestRetries(0))
		defer w.client.Close()
		refusals := 0
		w.must("the coordinator keeps saying that it is loading", func() error {
			err := w.initProducer(id)
			if err == nil {
				s.Fatal("the coordinator has loaded the partition")
			}
			if errors.Is(err, kerr.CoordinatorLoadInProgress) {
				refusals++
			}
			if refusals < enoughRefusals {
				return err
			}
			return nil
		})
	})
}
