package described

import "testing"

func TestSettings(t *testing.T) {
	c := mustRead(t, `Topic: on	PartitionCount: 1	ReplicationFactor: 1	Configs: retention.ms=1,unclean.leader.election.enable=TRUE
Topic: off	PartitionCount: 1	ReplicationFactor: 1	Configs: unclean.leader.election.enable=false,retention.ms=1
Topic: cut	PartitionCount: 1	ReplicationFactor: 1	Configs: unclean.leader.election.enable=
Topic: default	PartitionCount: 1	ReplicationFactor: 1	Configs:
	Topic: omitted	Partition: 0	Leader: 1	Replicas: 1	Isr: 1
`)
	type settings struct{ enabled, named, lacking bool }
	for name, want := range map[string]settings{
		"on":      {enabled: true, named: true},
		"off":     {named: true},
		"cut":     {enabled: true, named: true},
		"default": {},
		"omitted": {lacking: true},
	} {
		got := settings{lacking: c.Topics[name].LacksSettings()}
		got.enabled, got.named = c.Topics[name].UncleanElections()
		if got != want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
