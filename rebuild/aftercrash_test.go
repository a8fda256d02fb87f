package rebuild_test

import (
	"testing"

	"github.com/kafsck/kafsck/rebuild"
)

func TestWhenALogOnlyLacksItsUnflushedEnd(t *testing.T) {
	cut := func(segment, bytes int) func(broker) {
		return func(b broker) {
			log := read(b, b.file(segment, ".log"))
			b.write(b.file(segment, ".log"), log[:len(log)-bytes])
		}
	}
	const batch = 70
	for _, c := range []struct {
		name    string
		crashed bool
		change  func(broker)
		segment int
		want    bool
	}{
		{"a torn batch", true, cut(1, 1), 1, true},
		{"a lost batch", true, cut(1, batch), 1, true},
		{"an intact log", true, cut(1, 0), 1, false},
		{"a clean shutdown", false, cut(1, 1), 1, false},
		{"an older segment", true, cut(0, 1), 0, false},
		{"a wrong offset before a lost batch", true, func(b broker) { b.write(b.file(1, ".log"), logWithOffsets(3, 3)) }, 1, false},
	} {
		b := draw(t, "aaa|aaa")
		c.change(b)
		if c.crashed {
			b.crash()
		}
		plan := b.plans(rebuild.Options{})[c.segment]
		if plan.LostEnd != c.want || c.want && plan.Err != nil {
			t.Errorf("%s: LostEnd is %v, and the error %v", c.name, plan.LostEnd, plan.Err)
		}
		if plan.Damage != nil && plan.Damage.IncompleteCopy {
			t.Errorf("%s: a broker's own log is called an incomplete copy", c.name)
		}
	}
}

func TestWhichIndexesAreLeftToRecovery(t *testing.T) {
	leftToRecovery := func(x rebuild.Index) bool { return x.LeftToRecovery }
	for _, c := range []struct {
		name         string
		crashed      bool
		maxIndexSize int
		want         string
	}{
		{"after a crash", true, 24, "0.index"},
		{"it is too large for startup", true, 23, ""},
		{"after a clean shutdown", false, 24, ""},
	} {
		b := draw(t, "a")
		b.spoil(b.file(0, ".index")) // 24 bytes
		if c.crashed {
			b.crash()
		}
		plans := b.plans(rebuild.Options{MaxIndexSize: c.maxIndexSize})
		if got := filesThat(plans, leftToRecovery); got != c.want || filesThat(plans, areDamaged) != "0.index" {
			t.Errorf("%s: %q of the damaged %q are left to recovery, want %q", c.name, got, filesThat(plans, areDamaged), c.want)
		}
	}
}
