//go:build kafka

package cluster_test

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

var update = flag.Bool("update", false, "write publicconfigs.txt again")

// A config is public if the latest release or the last one with ZooKeeper shows it, and neither hides it.
func TestPublicConfigsAreKafkas(t *testing.T) {
	if oracle.KafkaVersion() != oracle.DefaultKafkaVersion {
		t.Skip("the list is that of the default release")
	}
	configs := slices.Concat(oracle.Open(t).Configs(), oracle.Earlier(t, "3.9.1").Configs())
	var lines []string
	for _, c := range configs {
		if !slices.Contains(configs, oracle.Config{Resource: c.Resource, Name: c.Name, Sensitive: true}) {
			lines = append(lines, c.Resource+" "+c.Name+"\n")
		}
	}
	slices.Sort(lines)
	want := strings.Join(slices.Compact(lines), "")
	if *update {
		if err := os.WriteFile("publicconfigs.txt", []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile("publicconfigs.txt")
	if diff := cmp.Diff(want, string(got)); err != nil || diff != "" {
		t.Errorf("run this test with -update: %v\n%s", err, diff)
	}
}

func TestBrokersHideTheSameConfigs(t *testing.T) {
	kafka := oracle.Open(t)
	var names []string
	for _, c := range append(kafka.Configs(), oracle.Config{Resource: "broker", Name: "account.key"}) {
		if c.Resource != "broker" && c.Resource != "dynamic-broker" {
			continue
		}
		for _, prefix := range []string{"", "listener.name.internal.", "listener.name.internal.plain.", "rsm.config."} {
			names = append(names, prefix+c.Name)
		}
	}
	for i, want := range kafka.HidesBrokerConfigs(names) {
		if got := cluster.Sensitive(cluster.Resource{Type: "broker"}, names[i]); got != want {
			t.Errorf("%s is hidden: %v, in Kafka: %v", names[i], got, want)
		}
	}
}
