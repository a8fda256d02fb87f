//go:build kafka

package aged_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

const (
	purgingGroup = "purger"
	firstLog     = "00000000000000000000.log"
)

// purgingBroker is a broker whose group has read all records of some topics, and has then deleted them.
type purgingBroker struct {
	*testing.T
	up           *oracle.Cluster
	home, logDir string
}

func TestAGroupGetsAllNewRecordsOfAPurgedLog(t *testing.T) {
	const backedUp, purgedTo, added = 80, 240, 100
	topics := []string{"torn", "restored", "zeroed"}
	b := purgingBroker{T: t, home: chaos.TempDir(t)}
	b.logDir = filepath.Join(b.home, "data")
	b.up = oracle.Open(t).ClusterUp(oracle.BrokerOpts{Format: true}, b.logDir)
	placement := oracle.Placement{}
	logStarts := map[string]int64{}
	for _, topic := range topics {
		placement[topic] = []int32{1}
		logStarts[topic] = purgedTo
	}
	b.up.CreateOn(placement, map[string]string{"retention.ms": "-1"})
	oracle.Wait(t, "a leader for each topic", func() bool { return b.up.Leaderless() == nil })
	backup := filepath.Join(b.home, "backup")
	b.produce(backedUp, topics...)
	b.must(fixture.CopyTree(backup, filepath.Join(b.logDir, "restored-0")))
	b.produce(backedUp, topics...)
	b.produce(backedUp, topics...)
	for _, topic := range topics {
		oracle.Wait(t, "the group's commit", func() bool {
			return oracle.Commit(t.Context(), b.up.Address(), purgingGroup+topic, topic, "", purgedTo) == nil
		})
	}
	b.up.DeleteRecords(logStarts)
	b.up.StopNode(0)

	// The checkpoints have reached the disk before a power cut, but only half of the log has.
	torn := filepath.Join(b.logDir, "torn-0", firstLog)
	b.must(os.Remove(filepath.Join(b.logDir, raw.CleanMarker)))
	b.must(os.Truncate(torn, int64(len(raw.Read(torn))/2)))
	if repairs := b.followStatus(); repairs != nil {
		t.Errorf("a plain start loses nothing, but status advises %v", repairs)
	}
	b.must(os.RemoveAll(filepath.Join(b.logDir, "restored-0")))
	b.must(fixture.CopyTree(filepath.Join(b.logDir, "restored-0"), backup))
	if repairs := b.followStatus(); len(repairs) == 0 || !strings.Contains(repairs[0], "--ignore-log-start restored-0") {
		t.Errorf("for a restored backup, status advises %v", repairs)
	}

	b.up.StartNode(0)
	b.produce(added, "torn", "restored")
	served := b.up.Read("torn", "restored")
	for topic, old := range map[string]int64{"torn": 0, "restored": backedUp} {
		if log := served[topic+"-0"]; log.Records != old+added || log.EndOffset != purgedTo+added {
			t.Errorf("%s: the broker serves %d records, up to offset %d", topic, log.Records, log.EndOffset)
		}
		if got := b.consumeUpTo(topic, purgedTo+added); got != added {
			t.Errorf("%s: the group got %d of %d new records", topic, got, added)
		}
	}

	// No consumer reads the first batch of this log, but the broker does before it appends.
	b.up.StopNode(0)
	zeroed := filepath.Join(b.logDir, "zeroed-0", firstLog)
	content := raw.Read(zeroed)
	clear(content[:512])
	b.must(os.WriteFile(zeroed, content, 0o644))
	if said := b.kafsck("sanity-check", filepath.Dir(zeroed)); !strings.Contains(said, `"writes-refused"`) {
		t.Errorf("sanity-check doesn't predict refused writes:\n%s", said)
	}
	b.up.LaunchNode(0)
	oracle.Wait(t, "a leader for each topic", func() bool { return b.up.Leaderless() == nil })
	if err := b.tryToProduce("zeroed"); !errors.Is(err, kerr.CorruptMessage) {
		t.Errorf("the broker answers a write with %v", err)
	}
}

func (b purgingBroker) must(err error) {
	if b.Helper(); err != nil {
		b.Fatal(err)
	}
}

// produce writes records in batches of 10.
func (b purgingBroker) produce(count int, topics ...string) {
	var list []oracle.Produce
	for _, topic := range topics {
		list = append(list, slices.Repeat([]oracle.Produce{{Topic: topic, Count: 10, Codec: "none"}}, count/10)...)
	}
	b.up.Produce(list...)
}

func (b purgingBroker) kafsck(args ...string) string {
	var out bytes.Buffer
	cmd.Run(b.Context(), append(args, "--format", "json"), cmd.Streams{Out: &out, Err: io.Discard})
	return out.String()
}

// followStatus runs the commands that status advises until it says yes, and returns them.
func (b purgingBroker) followStatus() (repairs []string) {
	const mostRepairs = 4
	for round := range mostRepairs {
		lines := strings.Split(strings.TrimSpace(b.kafsck("status", b.logDir)), "\n")
		var status struct{ Start, Reason, Command string }
		b.must(json.Unmarshal([]byte(lines[len(lines)-1]), &status))
		if status.Start == "yes" {
			return repairs
		}
		if !strings.Contains(status.Command, "--apply") {
			b.Fatalf("no way forward after %v: %+v", repairs, status)
		}
		repairs = append(repairs, status.Command)
		command := strings.Replace(status.Command, "OUT", filepath.Join(b.home, fmt.Sprint("kept", round)), 1)
		b.kafsck(strings.Fields(command)[1:]...)
	}
	b.Fatalf("status never says yes: %v", repairs)
	return nil
}

// consumeUpTo counts the records that the topic's group gets from its committed offset to the end of the log.
func (b purgingBroker) consumeUpTo(topic string, end int64) (records int) {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.up.Address()), kgo.ConsumerGroup(purgingGroup+topic), kgo.ConsumeTopics(topic),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	b.must(err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(b.Context(), oracle.Patience)
	defer cancel()
	for next := int64(0); next < end; {
		fetches := client.PollFetches(ctx)
		b.must(fetches.Err())
		for _, record := range fetches.Records() {
			records++
			next = record.Offset + 1
		}
	}
	return records
}

// tryToProduce returns the broker's answer to one record.
func (b purgingBroker) tryToProduce(topic string) (err error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(b.up.Address()), kgo.DisableIdempotentWrite(), kgo.RecordRetries(1))
	b.must(err)
	defer client.Close()
	oracle.Wait(b.T, "the leader's answer", func() bool {
		err = client.ProduceSync(b.Context(), &kgo.Record{Topic: topic, Value: []byte("new")}).FirstErr()
		return err == nil || errors.Is(err, kerr.CorruptMessage) || !kerr.IsRetriable(err)
	})
	return err
}
