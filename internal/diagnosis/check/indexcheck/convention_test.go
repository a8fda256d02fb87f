package indexcheck

import "testing"

func TestConventionReverts(t *testing.T) {
	type entry struct {
		batch  Batch
		offset int64
	}
	several := Batch{Magic: 2, FirstOffset: 10, LastOffset: 11}
	first := entry{several, 10}
	last := entry{several, 11}
	for _, c := range []struct {
		name    string
		entries []entry
		want    bool
	}{
		{"Kafka 1.1", []entry{first, first}, false},
		{"Kafka 2.0", []entry{last, last}, false},
		{"an upgrade", []entry{first, last}, false},
		{"a first offset after a last one", []entry{last, first, last}, true},
		{"a batch of one record shows nothing", []entry{{Batch{Magic: 2, FirstOffset: 9, LastOffset: 9}, 9}, first}, false},
		{"compaction kept only the first record", []entry{last, {Batch{Magic: 2, FirstOffset: 12, LastOffset: 13, AllowsAnyOffset: true}, 12}}, false},
		{"an old format", []entry{last, {Batch{Magic: 1, FirstOffset: 12, LastOffset: 13}, 12}}, false},
	} {
		var convention Convention
		for _, e := range c.entries {
			convention.observe(&e.batch, e.offset)
		}
		if convention.Reverts != c.want {
			t.Errorf("%s: reverts: %t", c.name, convention.Reverts)
		}
	}
}
