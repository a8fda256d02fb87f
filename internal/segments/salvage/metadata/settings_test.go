package metadata

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// Kafka's internal topics get the same configs as from a real controller. An
// invalid value would stop every broker.
func TestSettingsAreKafkas(t *testing.T) {
	result, err := cluster.Read(t.Context(), open(t, fixture.Copy(t, "kafka-4.4.0/closed/"+Directory)).Targets()[0], topiclog.All, func(f finding.Finding) { t.Errorf("%+v", f) })
	if err != nil {
		t.Fatal(err)
	}
	for _, topic := range []string{"__consumer_offsets", "__transaction_state", "__share_group_state"} {
		got := settings(topic, 1)
		if diff := cmp.Diff(result.Configs[cluster.Resource{Type: "topic", Name: topic}], got); diff != "" {
			t.Errorf("%s (-Kafka +kafsck):\n%s", topic, diff)
		}
	}
}

func TestATieredTopicStaysTiered(t *testing.T) {
	logDir := filepath.Join(fixture.Incident(t, "tiered"), "b2")
	if err := os.RemoveAll(filepath.Join(logDir, Directory)); err != nil {
		t.Fatal(err)
	}
	p, err := Rebuild(t.Context(), open(t, logDir), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	result, err := cluster.Read(t.Context(), open(t, p.Written()).Targets()[0], topiclog.All, func(f finding.Finding) { t.Errorf("%+v", f) })
	if err != nil {
		t.Fatal(err)
	}
	for topic, want := range map[string]string{"solo": "true", "__remote_log_metadata": ""} {
		if got := result.Configs[cluster.Resource{Type: "topic", Name: topic}]["remote.storage.enable"]; got != want {
			t.Errorf("%s has remote.storage.enable=%s", topic, got)
		}
	}
}
