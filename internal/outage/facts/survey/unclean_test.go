package survey

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
)

func TestUncleanSources(t *testing.T) {
	for name, c := range map[string]struct {
		uncleanSources
		isOn, mayBeOn bool
	}{
		"nobody has set it":         {uncleanSources{}, false, false},
		"the output has it on":      {uncleanSources{inLeadersFile: described.On}, true, true},
		"only the files have it on": {uncleanSources{onInFiles: true}, true, true},
		"the output is newer than the files": {
			uncleanSources{inLeadersFile: described.Off, onInFiles: true}, false, false,
		},
		"the output does not show a controller's value": {uncleanSources{onInFiles: true, onController: true}, true, true},
		"a broker's value does not override a controller": {
			uncleanSources{inLeadersFile: described.Off, onInFiles: true, onController: true}, true, true,
		},
		"the topic's value overrides a controller": {
			uncleanSources{inLeadersFile: described.OffForTopic, onInFiles: true, onController: true}, false, false,
		},
		"an old release has it on by default": {uncleanSources{onByDefault: true}, false, true},
		"the output overrides that default": {
			uncleanSources{inLeadersFile: described.Off, onByDefault: true}, false, false,
		},
		"the line with the settings was filtered out": {uncleanSources{summaryMissing: true}, false, true},
	} {
		if isOn, mayBeOn := c.uncleanSources.isOn(), c.uncleanSources.mayBeOn(); isOn != c.isOn || mayBeOn != c.mayBeOn {
			t.Errorf("%s: is on: %v, may be on: %v", name, isOn, mayBeOn)
		}
	}
}

func TestTheFilesOfAnyBrokerTurnUncleanElectionsOn(t *testing.T) {
	off := store.Setting[bool]{Source: store.FromController}
	byBroker := store.Setting[bool]{Value: true, Source: store.FromBroker}
	byController := store.Setting[bool]{Value: true, Source: store.FromController}
	for name, c := range map[string]struct {
		settings []store.Setting[bool]
		want     uncleanSources
	}{
		"off":                        {[]store.Setting[bool]{off}, uncleanSources{}},
		"on for one of two":          {[]store.Setting[bool]{byBroker, off}, uncleanSources{onInFiles: true}},
		"a controller, then another": {[]store.Setting[bool]{byController, byBroker}, uncleanSources{onInFiles: true, onController: true}},
	} {
		var got uncleanSources
		for _, setting := range c.settings {
			got.add(setting)
		}
		if got != c.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestUncleanByDefault(t *testing.T) {
	latest := kafkaversion.LastWithZooKeeper
	for name, c := range map[string]struct {
		release                   kafkaversion.Version
		mode                      evidence.Mode
		recoveryPoints, logStarts bool
		want                      bool
	}{
		"0.10.2 is named":             {kafkaversion.Version{0, 10, 2}, evidence.ZooKeeper, true, true, true},
		"0.11 is named":               {kafkaversion.Version{0, 11}, evidence.ZooKeeper, true, true, false},
		"the checkpoints of 0.10":     {latest, evidence.ZooKeeper, true, false, true},
		"a new disk":                  {latest, evidence.ZooKeeper, false, false, false},
		"KRaft has lost a checkpoint": {latest, evidence.KRaft, true, false, false},
	} {
		if got := uncleanByDefault(c.release, c.mode, c.recoveryPoints, c.logStarts); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestLacksSummary(t *testing.T) {
	for name, c := range map[string]struct {
		mode             evidence.Mode
		topic, any, want bool
	}{
		"the topic has it":            {evidence.KRaft, true, true, false},
		"filtered output":             {evidence.KRaft, false, false, true},
		"the tool of Kafka 0.8.0":     {evidence.ZooKeeper, false, false, false},
		"another topic has a summary": {evidence.ZooKeeper, false, true, true},
	} {
		if got := lacksSummary(c.mode, c.topic, c.any); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestWhyUncleanElectionsMayBeOn(t *testing.T) {
	reasons := func(c *Cluster) string {
		p := drawnPartition(c)
		return flags{"may": p.MayElectUncleanly(), "controller": p.UncleanDespiteOutput(), "no-summary": p.LacksSettings()}.String()
	}
	const key = "unclean.leader.election.enable"
	off := func(s *site) { s.Leaders.Topics["t"].Configs[key] = "false" }
	checkExamples(t, reasons, []example{
		{"nothing turns them on", "a", after(leaders(1, 1)), ""},
		{"the output has them off", "a", after(leaders(1, 1), off), ""},
		{"the output lacks the settings", "a", after(leaders(1, 1), noSummary), "may no-summary"},
		{"--config has them on", "a", after(configure("broker.id=0 zookeeper.connect=h:1 " + key + "=true")), "may"},
		{"the default before Kafka 0.11", "a", after(leaders(1, 1), remove("0/log-start-*")), "may"},
	})
}
