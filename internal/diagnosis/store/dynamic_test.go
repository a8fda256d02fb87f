package store

import (
	"strings"
	"testing"
)

func settings(text string) map[string]string {
	values := map[string]string{}
	for pair := range strings.FieldsSeq(text) {
		key, value, _ := strings.Cut(pair, "=")
		values[key] = value
	}
	return values
}

// A broker validates its dynamic settings together, and applies none if one is wrong, so retention.ms is then only a guess. A row has
// the dynamic settings of the broker and of the cluster, and further lines of server.properties, which always sets an unlimited
// retention (-1). The test of internal/inspect/usage with a real broker has these kinds too.
func TestDynamicRetention(t *testing.T) {
	applied := Setting[int64]{5, FromCluster, true}    // the cluster's value is certain
	refusable := Setting[int64]{5, FromCluster, false} // the cluster's value is a guess
	ignored := Setting[int64]{-1, FromConfig, true}    // the static value stays
	for _, c := range []struct {
		broker, cluster, static string
		want                    Setting[int64]
	}{
		// A dynamic retention in hours or minutes is ignored. One of 0 ms is wrong, and so is one that isn't a number.
		{"", "log.retention.ms=5", "", applied},
		{"log.retention.hours=1", "log.retention.minutes=1 retention.ms=1", "", ignored},
		{"", "log.retention.ms=0", "", Setting[int64]{-1, FromConfig, false}},
		{"log.retention.ms=5", "log.retention.ms=0", "", Setting[int64]{5, FromBroker, false}},
		{"log.retention.bytes=many", "log.retention.ms=5", "", refusable},

		// A thread pool may at most double or halve. The default of num.io.threads is 8.
		{"num.io.threads=16", "log.retention.ms=5", "", applied},
		{"num.io.threads=17", "log.retention.ms=5", "", refusable},
		{"num.io.threads=17", "log.retention.ms=5", "num.io.threads=12", applied},
		{"num.io.threads=17", "", "", ignored},
		{"num.io.threads=4", "log.retention.ms=5", "", applied},
		{"num.io.threads=3", "log.retention.ms=5", "", refusable},

		// The local retention must not exceed the total one. -1 means no limit, and -2 means the same as the total.
		{"", "log.retention.ms=5", "log.local.retention.ms=6", refusable},
		{"", "log.retention.ms=5 log.local.retention.ms=4", "", applied},
		{"", "log.retention.ms=5", "log.local.retention.ms=5", applied},
		{"", "log.retention.ms=5", "log.local.retention.ms=-1", refusable},
		{"log.retention.bytes=5", "log.retention.ms=5", "log.local.retention.bytes=6", refusable},
		{"log.retention.bytes=-1", "log.retention.ms=5", "log.local.retention.bytes=6", applied},
		{"log.local.retention.bytes=-2", "log.retention.ms=5", "", applied},
		{"log.local.retention.bytes=4", "log.retention.ms=5", "log.retention.bytes=3", refusable},
	} {
		var got TopicConfig
		got.resolve(layers{
			{FromBroker, settings(c.broker), true, true},
			{FromCluster, settings(c.cluster), true, true},
			{FromConfig, settings("log.retention.hours=-1 " + c.static), true, true},
		})
		if got.RetentionMs != c.want {
			t.Errorf("%+v: got %+v", c, got.RetentionMs)
		}
	}
}
