package store

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
)

// The metadata log gives the topic an index.interval.bytes of 64, and server.properties a retention of one hour.
func TestSettingsInTheLeadersFile(t *testing.T) {
	const hour, otherID = 3_600_000, "TopicId: MkU3OEVBNTcwNTJENDM2Qg "
	interval := func(c TopicConfig) Setting[int64] { return c.IndexInterval }
	retention := func(c TopicConfig) Setting[int64] { return c.RetentionMs }
	size := func(c TopicConfig) Setting[int64] { return c.RetentionBytes }
	tombstones := func(c TopicConfig) Setting[int64] { return c.DeleteRetentionMs }
	for _, c := range []struct {
		name, id, configs string
		zooKeeper         bool
		setting           func(TopicConfig) Setting[int64]
		want              Setting[int64]
	}{
		{"they improve a guess", "", "retention.ms=-1", true, retention, Setting[int64]{-1, FromLeaders, false}},
		{"they may lack the cluster's default", "", "flush.ms=1", true, retention, Setting[int64]{hour, FromConfig, false}},
		{"they prove no limit of size", "", "retention.bytes=5", true, size, Setting[int64]{5, FromLeaders, false}},
		{"they are another topic's", otherID, "retention.ms=-1", true, retention, Setting[int64]{hour, FromConfig, false}},
		{"the metadata log comes first", "", "index.interval.bytes=99", false, interval, Setting[int64]{64, FromTopic, true}},
		{"they add to the metadata log", "", "delete.retention.ms=5", false, tombstones, Setting[int64]{5, FromLeaders, true}},
		{"they replace no known retention", "", "retention.ms=5", false, retention, Setting[int64]{hour, FromConfig, true}},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := fixture.Copy(t, "kafka-4.4.0/closed")
			if c.zooKeeper {
				if err := os.RemoveAll(filepath.Join(dir, evidence.MetadataDir)); err != nil {
					t.Fatal(err)
				}
			}
			leaders, err := described.Read(strings.NewReader("Topic: full-index " + c.id + "PartitionCount: 1 ReplicationFactor: 1 Configs: " + c.configs +
				"\nTopic: full-index Partition: 0 Leader: 1 Replicas: 1 Isr: 1\n"))
			if err != nil {
				t.Fatal(err)
			}
			file := write(t, filepath.Join(t.TempDir(), "server.properties"), "node.id=1\nlog.retention.hours=1")
			config, _ := configOf(t, filepath.Join(dir, "full-index-0"), Options{Config: file, Leaders: leaders})
			if got := c.setting(config); got != c.want {
				t.Errorf("%+v, want %+v", got, c.want)
			}
		})
	}
}
