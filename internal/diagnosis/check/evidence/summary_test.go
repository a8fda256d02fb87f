package evidence_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// kafsck scrub --digest writes a summary of the metadata as JSON, for use on other machines, so it must not contain a password. Read
// back, it has the same topics and position in the log, the 3 voters and 3 brokers of the captured cluster, and the retention setting.
func TestSummary(t *testing.T) {
	s := storetest.Open(t, filepath.Join(fixture.State(t, "kraft", "a/clean/n1"), "a/clean/n1"))
	c, broker := s.Cluster(s.Dirs()[0]), cluster.Resource{Type: "broker", Name: "1"}
	c.Configs[broker] = map[string]string{"log.retention.ms": "5", "listener.name.a.ssl.key.password": "secret"}
	data, err := json.Marshal(c.Summary())
	var summary evidence.Summary
	if err = errors.Join(err, json.Unmarshal(data, &summary)); err != nil || bytes.Contains(data, []byte("secret")) {
		t.Fatalf("%v: %s", err, data)
	}
	back := summary.Cluster("1.kfd", *c.ClusterID, 1)
	if diff := cmp.Diff(c.Topics, back.Topics); diff != "" {
		t.Error(diff)
	}
	if back.NewerThan(c) || c.NewerThan(back) || len(back.Voters) != 3 || len(back.Brokers) != 3 || back.Configs[broker]["log.retention.ms"] != "5" {
		t.Errorf("%s", data)
	}
}
