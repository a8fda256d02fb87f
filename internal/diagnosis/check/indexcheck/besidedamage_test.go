package indexcheck

import "testing"

func TestAnOffsetEntryBesideDamage(t *testing.T) {
	displaced := End{Displaced: true}
	badEnd := fakeLog{valid, valid, valid, damaged}
	badMiddle := fakeLog{valid, valid, damaged, valid, valid}
	runOffsetRows(t, []indexRow{
		{"past a damaged end", badEnd, pairs{{19, 900}}, displaced, "position-out-of-range", "consumers skip"},
		{"into a damaged end", badEnd, pairs{{19, 300}}, displaced, "offset-mismatch", "into the damage at position 300"},
		{"any offset before the damage", badMiddle, pairs{{15, 200}}, displaced, "offset-mismatch", ""},
		{"an offset in the damage", badEnd, pairs{{39, 300}}, displaced, "?", ""},
		{"an append that begins in the damage", badMiddle, pairs{{39, 200}}, displaced, "?", ""},
		{"inside a batch before the damage", badEnd, pairs{{19, 150}}, displaced, "position-not-a-batch", ""},
		{"a shift after the damage", badMiddle, pairs{{19, 100}, {39, 307}}, displaced, "ok ?", ""},
		{"a right entry disproves the shift", badMiddle, pairs{{39, 307}, {49, 400}}, displaced, "position-not-a-batch ok", ""},
		{"a shift into later damage", fakeLog{valid, damaged, valid, damaged}, pairs{{29, 307}}, displaced, "?", ""},
		{"into later damage without a shift", fakeLog{valid, damaged, valid, valid, damaged}, pairs{{29, 200}, {39, 400}}, displaced, "ok offset-mismatch", ""},
		{"misplaced batches prove nothing", fakeLog{valid, suspect, valid, damaged}, pairs{{29, 300}}, displaced, "?", ""},
		{"they may explain any shift", fakeLog{valid, valid, suspect, damaged}, pairs{{19, 150}}, displaced, "?", ""},
		{"nor does wrong content", fakeLog{valid, unreliable, valid, damaged}, pairs{{29, 300}}, displaced, "?", ""},
		{"not even about an offset before them", fakeLog{valid, valid, suspect, damaged}, pairs{{15, 300}}, rolled, "?", ""},
		{"just past a damaged end", badEnd, pairs{{19, 400}}, displaced, "position-out-of-range", ""},
		{"the last offset before the damage, out of order", badEnd, pairs{{99, 350}, {29, 300}}, displaced, "? offset-mismatch", ""},
		{"an append with a gap, before the damage", fakeLog{valid, valid, afterGap, damaged}, pairs{{25, 100}}, displaced, "?", ""},
		{"an append that begins in damage that moves nothing", badMiddle, pairs{{39, 200}}, rolled, "?", ""},
		{"such damage explains no shift", badMiddle, pairs{{19, 100}, {39, 307}}, rolled, "ok position-not-a-batch", ""},
	})
}

func TestAnOffsetOfTheFirstBatchCannotBeInTheUnreadRestOfTheLog(t *testing.T) {
	x := offsetsOf(t, pairs{{9, 300}}.offsets())
	x.Batch(&Batch{End: 100, LastOffset: 9})
	x.End(&End{Size: 500, LastOffset: 9, Damaged: true})
	if got := statuses(x); got != "offset-mismatch" {
		t.Error(got)
	}
}

func TestATimeEntryBesideDamage(t *testing.T) {
	runTimeRows(t, []indexRow{
		{"an earlier time past a damaged end", fakeLog{valid, valid, damaged}, pairs{{2000, 275}}, rolled, "mismatch", "an earlier batch has 2000"},
		{"a later time", fakeLog{valid, valid, damaged}, pairs{{2001, 275}}, rolled, "?", ""},
		{"an earlier time in the damage", fakeLog{valid, damaged, valid}, pairs{{900, 19}}, rolled, "mismatch", "an earlier batch has 1000"},
		{"after wrong content", fakeLog{unreliable, valid, damaged}, pairs{{900, 29}}, rolled, "?", ""},
		{"without an intact batch", fakeLog{damaged}, pairs{{900, 9}}, rolled, "?", ""},
	})
}

// In the old formats, an entry may repeat the timestamp of an earlier message.
func TestAnOldTimeEntryBesideDamageStaysUnchecked(t *testing.T) {
	x := timesOf(t, pairs{{5, 19}}.times())
	end := feed(x, 1, []int64{5})
	end.Damaged = true
	if x.End(end); statuses(x) != "?" {
		t.Error(statuses(x))
	}
}
