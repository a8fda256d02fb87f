package evidence

import "testing"

func TestTheAssignmentTakesTheMetadataAndTheNodeID(t *testing.T) {
	t.Chdir(t.TempDir())
	meta := new(sketchedDisk{node: 1, id: 1}.write(t, "d").Meta().Value)
	kraft := Broker{Mode: KRaft}
	for name, c := range map[string]struct {
		dir  *Dir
		want bool
	}{
		"both":               {&Dir{Broker: kraft, Cluster: &Cluster{}, MetaProperties: meta}, true},
		"no metadata":        {&Dir{Broker: kraft, MetaProperties: meta}, false},
		"no meta.properties": {&Dir{Broker: kraft, Cluster: &Cluster{}}, false},
	} {
		if got := c.dir.knowsAssignment(); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
