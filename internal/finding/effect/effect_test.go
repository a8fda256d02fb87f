package effect

import "testing"

func TestEveryEffectHasWords(t *testing.T) {
	for kind := None + 1; kind <= FixedAtStartup; kind++ {
		if kind.Label() == "" {
			t.Errorf("the effect %d has no words", kind)
		}
	}
}

func TestOnlyKafkasOwnLogsHaveNoConsumers(t *testing.T) {
	for partition, want := range map[string]Kind{
		"orders-0":                     ConsumersStop,
		"__consumer_offsets-12":        GroupsMayStop,
		"__consumer_offsets-copy-0":    ConsumersStop,
		"__cluster_metadata-0":         MetadataAtRisk,
		"__transaction_state-3":        ProducersMayFail,
		"__cluster_metadata-0.a-stray": ConsumersStop,
		"__transaction_state-3.tgz":    ProducersMayFail,
		".":                            ConsumersStop,
	} {
		got := ReadersOf(partition)
		if got.AtDamage != want || (got.Name == "consumers") != (want == ConsumersStop) {
			t.Errorf("%s: got %+v, want the effect %d", partition, got, want)
		}
	}
}
