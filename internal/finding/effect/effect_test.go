package effect

import (
	"path/filepath"
	"testing"
)

func TestEveryEffectHasWords(t *testing.T) {
	for kind := None + 1; kind <= FixedAtStartup; kind++ {
		if kind.Label() == "" {
			t.Errorf("the effect %d has no words", kind)
		}
	}
}

func TestOnlyKafkasOwnLogsHaveNoConsumers(t *testing.T) {
	for partition, want := range map[string]Kind{
		"orders-0":                  ConsumersStop,
		"__consumer_offsets-12":     GroupsMayStop,
		"__consumer_offsets-copy-0": ConsumersStop,
		"__cluster_metadata-0":      MetadataAtRisk,
		"__transaction_state-3":     ProducersMayFail,
		".":                         ConsumersStop,
	} {
		got := ReadersOf(filepath.Join(partition, "0.log"))
		if got.AtDamage != want || (got.Name == "consumers") != (want == ConsumersStop) {
			t.Errorf("%s: got %+v, want the effect %d", partition, got, want)
		}
	}
}

func TestRewordNamesTheReadersOfAnInternalLog(t *testing.T) {
	for _, c := range []struct{ partition, aboutTopic, want string }{
		{"orders-0", "consumers may hang", "consumers may hang"},
		{"orders-0", "no consumer reads this part", "no consumer reads this part"},
		{"__consumer_offsets-0", "consumers may hang", "coordinators may hang"},
		{"__cluster_metadata-0", "no consumer reads this part", "nobody reads this part"},
		{"__consumer_offsets-0", "consumers fail; read_committed consumers stop", "coordinators fail; read_committed consumers stop"},
	} {
		if got := ReadersOfPartition(c.partition).Reword(c.aboutTopic); got != c.want {
			t.Errorf("%s: got %q, want %q", c.partition, got, c.want)
		}
	}
}
