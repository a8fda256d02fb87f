package described

import "testing"

func TestSettings(t *testing.T) {
	c := mustRead(t, `Topic: on	PartitionCount: 1	ReplicationFactor: 1	Configs: retention.ms=1,unclean.leader.election.enable=TRUE
Topic: off	PartitionCount: 1	ReplicationFactor: 1	Configs: unclean.leader.election.enable=false,retention.ms=1
Topic: cut	PartitionCount: 1	ReplicationFactor: 1	Configs: unclean.leader.election.enable=
Topic: default	PartitionCount: 1	ReplicationFactor: 1	Configs:
	Topic: omitted	Partition: 0	Leader: 1	Replicas: 1	Isr: 1
`)
	type settings struct {
		unclean Switch
		lacking bool
	}
	for name, want := range map[string]settings{
		"on":      {unclean: On},
		"off":     {unclean: OffForTopic},
		"cut":     {unclean: On},
		"default": {unclean: Unset},
		"omitted": {unclean: Unset, lacking: true},
	} {
		if got := (settings{c.UncleanElections(name), c.Topics[name].LacksSettings()}); got != want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// A topic without a summary doesn't show that the broker lacks the setting.
func TestASettingThatEveryTopicHasMayBeInherited(t *testing.T) {
	c := mustRead(t, `Topic: on	PartitionCount: 1	ReplicationFactor: 1	Configs: unclean.leader.election.enable=true
Topic: off	PartitionCount: 1	ReplicationFactor: 1	Configs: unclean.leader.election.enable=false
	Topic: omitted	Partition: 0	Leader: 1	Replicas: 1	Isr: 1
`)
	if got := c.UncleanElections("off"); got != Off {
		t.Errorf("got %v", got)
	}
}
