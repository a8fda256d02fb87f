package rebuild_test

import (
	"errors"
	"testing"

	"github.com/kafsck/kafsck/rebuild"
)

func TestAnEmptiedLogKeepsItsIndexes(t *testing.T) {
	for _, c := range []struct {
		name, drawing string
		segment       int
		prepare       func(broker)
	}{
		{"the only log", "aaa", 0, func(broker) {}},
		{"the first log", "aaa|aaa|aaa", 0, func(broker) {}},
		{"a log in the middle", "aaa|aaa|aaa", 1, func(broker) {}},
		{"the newest log", "aaa|aaa|aaa", 2, func(broker) {}},
		{"a partly purged log", "aaa|aaa", 0, func(b broker) { b.startLogAt(2) }},
		{"a compacted log", "a.aa|aaa", 0, func(b broker) { b.compactedTo(4) }},
		{"a log whose .index has no entry", "aaa|aaa", 1, func(b broker) { b.write(b.file(1, ".index"), nil) }},
		{"a log without indexes", "aaa|aaa", 1, func(b broker) { b.remove("*03.*index") }},
	} {
		for _, o := range []rebuild.Options{{}, {Prefix: true}, {OnlyDamaged: true}} {
			b := draw(t, c.drawing)
			b.write(b.file(c.segment, ".log"), nil)
			c.prepare(b)
			o.InPlace = true
			plan := b.plans(o)[c.segment]
			isRefused := errors.Is(plan.Err, rebuild.ErrDamaged)
			if plan.Files != nil || len(plan.Lost) != 1 || plan.Spared != o.OnlyDamaged || isRefused == o.OnlyDamaged {
				t.Errorf("%s, %s: %+v", c.name, describe(o), plan)
			}
		}
	}
}

func TestALogThatIsEmptyForAReasonGetsEmptyIndexes(t *testing.T) {
	for _, c := range []struct {
		reason, drawing string
		prepare         func(broker)
	}{
		{"a roll", "aaa|", func(broker) {}},
		{"a purge", "aaa|aaa|aaa", func(b broker) { b.startLogAt(6) }},
		{"compaction", "aaa|...|aaa", func(b broker) { b.compactedTo(6) }},
		{"a power cut", "aaa|aaa", broker.crash},
	} {
		b := draw(t, c.drawing)
		b.write(b.file(1, ".log"), nil)
		b.write(b.file(1, ".index"), []byte("garbage"))
		c.prepare(b)
		b.mustRebuild(rebuild.Options{InPlace: true})
		if index := read(t, b.file(1, ".index")); len(index) > 0 {
			t.Errorf("%s: the .index is %q", c.reason, index)
		}
	}
}

func TestADamagedIndexOfAnEmptiedLogIsRefused(t *testing.T) {
	b := draw(t, "aaa|aaa")
	b.write(b.file(0, ".log"), nil)
	b.write(b.file(0, ".index"), []byte("garbage"))
	if plan := b.plans(rebuild.Options{OnlyDamaged: true})[0]; !errors.Is(plan.Err, rebuild.ErrDamaged) {
		t.Errorf("got %+v", plan)
	}
}
