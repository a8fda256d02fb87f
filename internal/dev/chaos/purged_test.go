package chaos_test

import (
	"bytes"
	"slices"

	"github.com/kafsck/kafsck/internal/dev/chaos"
)

func purgedKinds() []kind {
	return slices.DeleteFunc(slices.Clone(kinds), func(k kind) bool { return !k.Purged })
}

// After DeleteRecords and a power cut, each exact count is what a consumer misses, and the advice is never worse than a
// plain start.
func deletedRecordsStayDeleted(o *operator, k kind) {
	o.CutPower()
	plainEnds := map[*chaos.Replica]int64{}
	losesNothing := true
	for _, p := range o.Partitions {
		for _, r := range p.Replicas {
			_, plainEnds[r] = p.Load(r.Path).Bounds()
			losesNothing = losesNothing && plainEnds[r] == p.End()
		}
	}
	plain := o.Partitions[0] // it has no markers, which count as records although no consumer gets them
	for _, r := range plain.Replicas {
		o.checkLossAtStartup(plain, r)
	}
	if out, _ := o.run(append([]string{"status", "--full"}, o.Dirs()...)...); losesNothing && !bytes.Contains(out, []byte(`"start":"yes"`)) {
		o.Errorf("a plain start loses nothing, but isn't advised:\n%s", out)
	}
	announced := o.announcedLosses(plain)

	left := o.repair(k)
	if o.check(o.judge(left)); left != nil {
		o.Fatal("no way forward: ", left)
	}
	for _, p := range o.Partitions {
		for _, r := range p.Replicas {
			if start, end := p.Load(r.Path).Bounds(); start != p.LogStart || end < plainEnds[r] {
				o.Errorf("%s has the offsets %d to %d, but %d to %d after a plain start", r.Path, start, end, p.LogStart, plainEnds[r])
			}
		}
	}
	served := plain.Intact(plain.Load(plain.Replicas[0].Path))
	var missed []int64
	for offset := plain.LogStart; offset < plain.End(); offset++ {
		if !slices.Contains(served, offset) {
			missed = append(missed, offset)
		}
	}
	if !slices.Equal(announced, missed) {
		o.Errorf("the repair gives up the offsets %v, but a consumer misses %v", announced, missed)
	}
}

// checkLossAtStartup compares the intact records that recovery counts with those that a plain start removes.
func (o *operator) checkLossAtStartup(p *chaos.Partition, r *chaos.Replica) {
	type summary struct {
		IntactAfterDamage struct{ Records int }
		Lost              struct{ FirstOffset *int64 }
	}
	out, _ := o.run("recovery", r.Path)
	told := lines[summary](o, out, "recovery-summary")[0]
	if want := len(r.Stored()) - len(p.Intact(p.Load(r.Path))); told.IntactAfterDamage.Records != want {
		o.Errorf("%s: recovery counts %d intact records, but a consumer misses %d", r.Path, told.IntactAfterDamage.Records, want)
	}
	if first := told.Lost.FirstOffset; first != nil && *first < p.LogStart {
		o.Errorf("%s: recovery counts the deleted offset %d", r.Path, *first)
	}
}

// announcedLosses returns the offsets that a repair would give up.
func (o *operator) announcedLosses(p *chaos.Partition) (offsets []int64) {
	type loss struct {
		Partition   string
		FirstOffset int64
		LastOffset  *int64
	}
	out, _ := o.run(append([]string{"repair", "--accept-loss", p.Name()}, o.Dirs()...)...)
	for _, l := range lines[loss](o, out, "repair-loss") {
		if l.Partition != p.Name() || l.LastOffset == nil {
			continue
		}
		for offset := l.FirstOffset; offset <= *l.LastOffset; offset++ {
			offsets = append(offsets, offset)
		}
	}
	return offsets
}
