package store

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

func write(t *testing.T, path, content string) string {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o644)); err != nil {
		t.Fatal(err)
	}
	return path
}

// configOf opens a partition by itself.
func configOf(t *testing.T, path string, o Options) (TopicConfig, *Store) {
	t.Helper()
	s, err := Open(t.Context(), []string{path}, o)
	if err != nil || len(s.PathErrors()) > 0 {
		t.Fatal(path, err)
	}
	return s.Config(s.Targets()[0].Partition), s
}

// Whichever sources have a value, the first in Kafka's order wins.
func TestSettingsComeInKafkasOrder(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed")
	path := filepath.Join(dir, "many-0")
	_, s := configOf(t, path, Options{})
	clusters, err := s.Clusters()
	if err != nil {
		t.Fatal(err)
	}
	order := []Source{FromFlag, FromTopic, FromBroker, FromCluster, FromConfig}
	for present := range 1 << len(order) {
		o, properties := Options{Clusters: clusters}, "node.id=1\nprocess.roles=broker\n"
		configs := clusters[0].Configs
		clear(configs)
		want := Setting[int64]{DefaultIndexInterval, FromDefault, true}
		for i, source := range slices.Backward(order) {
			if present&(1<<i) == 0 {
				continue
			}
			want.Value, want.Source = int64(i), source
			switch value := strconv.Itoa(i); source {
			case FromFlag:
				o.TopicFlags.IndexInterval = new(int64(i))
			case FromTopic:
				configs[cluster.Resource{Type: "topic", Name: "many"}] = map[string]string{"index.interval.bytes": value}
			case FromBroker:
				configs[cluster.Resource{Type: "broker", Name: "1"}] = map[string]string{"log.index.interval.bytes": value}
			case FromCluster:
				configs[cluster.Resource{Type: "broker"}] = map[string]string{"log.index.interval.bytes": value}
			case FromConfig:
				properties += "log.index.interval.bytes=" + value
			}
		}
		o.Config = write(t, filepath.Join(t.TempDir(), "server.properties"), properties)
		if got, _ := configOf(t, path, o); got.IndexInterval != want {
			t.Errorf("sources %05b: %+v, want %+v", present, got.IndexInterval, want)
		}
	}
}

func TestPropertiesMustFit(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed")
	other := filepath.Dir(write(t, filepath.Join(t.TempDir(), "meta.properties"), "version=1\nnode.id=1\ncluster.id=other\n"))
	dirs := func(path string) string { return "\nlog.dirs=" + filepath.ToSlash(path) }
	const hour, week = 3_600_000, 168 * 3_600_000
	for properties, want := range map[string]Setting[int64]{
		"node.id=1" + dirs(dir): {hour, FromConfig, true},
		dirs(dir):               {hour, FromConfig, true},
		"node.id=1" + dirs("/"+filepath.Base(dir)): {hour, FromConfig, true}, // mounted below another directory
		"node.id=1\nlog.retention.minutes=2":       {120_000, FromConfig, true},
		"node.id=1\nlog.retention.ms=-1":           {-1, FromConfig, true},
		"node.id=1\nlog.retention.ms=${env:KEEP}":  {hour, FromConfig, false},
		"node.id=1" + dirs("/nowhere/sample-logs"): {hour, FromConfig, false},
		"":                                     {hour, FromConfig, false},
		"process.roles=controller" + dirs(dir): {week, FromDefault, false},
		"node.id=2" + dirs(dir):                {week, FromDefault, false},
		"node.id=1" + dirs(other):              {week, FromDefault, false},
	} {
		file := write(t, filepath.Join(t.TempDir(), "server.properties"), "log.retention.hours=1\n"+properties)
		if got, _ := configOf(t, filepath.Join(dir, "many-0"), Options{Config: file}); got.RetentionMs != want {
			t.Errorf("%q: %+v, want %+v", properties, got.RetentionMs, want)
		}
	}
	for _, content := range []string{"", "KAFKA_NODE_ID=1\n", "bootstrap.servers=a:1\n", "version=1\nnode.id=1\ncluster.id=x\n", "\x00\x00\x01"} {
		if _, err := Open(t.Context(), []string{dir}, Options{Config: write(t, filepath.Join(t.TempDir(), "x"), content)}); err == nil {
			t.Errorf("%q passes for a broker's configuration", content)
		}
	}
}

// Utils.loadProps of Kafka 2.8.2, 3.9.1 and 4.4.0 reads a byte order mark as a part of
// the first key. A copy may have got its mark later, so that key is in doubt.
func TestByteOrderMarkHidesTheFirstKey(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed")
	lines := []string{"log.retention.hours=1", "node.id=1", "log.dirs=" + filepath.ToSlash(dir), "# log.retention.ms=1", ""}
	for first := range lines {
		for _, mark := range []string{"", "\ufeff"} {
			content := mark + strings.Join(slices.Concat(lines[first:], lines[:first]), "\r\n")
			file := write(t, filepath.Join(t.TempDir(), "server.properties"), content)
			got, s := configOf(t, filepath.Join(dir, "many-0"), Options{Config: file})
			hidden := mark != "" && first == 0
			if want := (Setting[int64]{3_600_000, FromConfig, !hidden}); got.RetentionMs != want {
				t.Errorf("%q: %+v, want %+v", content, got.RetentionMs, want)
			}
			if why := s.Misfit(s.Targets()[0].EnclosingLogDir()); strings.Contains(why, "ignores log.retention.hours") != hidden {
				t.Errorf("%q: the note is %q", content, why)
			}
		}
	}
}

func TestUnknownStaysUnknown(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed")
	path := filepath.Join(dir, "full-index-0")
	if c, _ := configOf(t, path, Options{}); c.RetentionBytes.Known || c.Cleanup.Known || c.IndexInterval != (Setting[int64]{64, FromTopic, true}) {
		t.Errorf("without server.properties: %+v", c)
	}
	if err := os.RemoveAll(filepath.Join(dir, evidence.MetadataDir)); err != nil {
		t.Fatal(err)
	}
	file := write(t, filepath.Join(t.TempDir(), "server.properties"), "node.id=1\nlog.retention.hours=1")
	if c, s := configOf(t, path, Options{Config: file}); c.RetentionMs.Known || !c.BrokerKnown || s.Compaction(s.Targets()[0].Partition).Policy != evidence.PolicyUnknown {
		t.Errorf("without the topic's config: %+v", c)
	}
}

func TestLinkLeadsToThePartitionsSettings(t *testing.T) {
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(filepath.Join(fixture.Copy(t, "kafka-4.4.0/closed"), "full-index-0"), link); err != nil {
		t.Skip(err)
	}
	for _, path := range []string{link, link + "/"} {
		if c, s := configOf(t, path, Options{}); c.IndexInterval.Value != 64 || !s.StartupOptions(s.Targets()[0].Partition).Clean {
			t.Errorf("%s: %+v", path, c)
		}
	}
}

// Kafka 4.4.0 rebuilds an index at its start with a dynamic interval only if a snapshot has it.
func TestAStartKnowsOnlyTheBrokerSettingsInItsSnapshot(t *testing.T) {
	path := filepath.Join(fixture.Copy(t, "kafka-4.4.0/closed"), "__consumer_offsets-0")
	interval := func(value string) configs {
		return configs{{Type: "broker"}: {"log.index.interval.bytes": value, "log.index.size.max.bytes": value}}
	}
	for _, c := range []struct {
		release  kafkaversion.Version
		snapshot configs
		want     int64
	}{{kafkaversion.Version{4, 4}, nil, 4096}, {kafkaversion.Version{4, 1}, interval("700"), 700}, {kafkaversion.Version{4, 0}, interval("700"), 4096}} {
		_, s := configOf(t, path, Options{Version: c.release})
		p := s.Targets()[0].Partition
		metadata := s.Cluster(p.LogDir())
		metadata.Configs, metadata.BrokerConfigs = interval("900"), c.snapshot
		if start, later := s.StartupOptions(p).Interval, s.Config(p).IndexInterval.Value; start != c.want || later != 900 {
			t.Errorf("%+v: %d at the start, then %d", c, start, later)
		}
		if size := s.ConfigForNewFiles(p).MaxIndexSize.Value; size != min(c.want, 900) {
			t.Errorf("%+v: new indexes may have %d bytes", c, size)
		}
	}
}
